package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A mount by an ordinary user without a locale, behind a stateful firewall with NAT.
 *
 * <pre>
 *   laptop 198.51.100.2 --- 198.51.100.1 router 192.0.2.2 --- 192.0.2.1 node
 * </pre>
 *
 * All three are private network namespaces. They end with the test's PID and mount namespaces, as
 * do its processes and mounts.
 */
@LongTest
@RequiresMount
@RequiresTestPrerequisite({
  TestPrerequisite.FUSERMOUNT,
  TestPrerequisite.IPROUTE,
  TestPrerequisite.NFTABLES
})
final class FirewalledMountTest {
  private static final String UNSHARE = "unshare --net --pid --mount-proc --kill-child";
  private static final long LIMIT_SECONDS = 400;

  private static final String FIREWALL =
      """
      table ip router {
        chain forwarded {
          type filter hook forward priority 0; policy drop;
          iifname "lan" accept
          ct state established,related accept
        }
        chain incoming {
          type filter hook input priority 0; policy drop;
        }
        chain translated {
          type nat hook postrouting priority 100;
          oifname "wan" masquerade fully-random
        }
      }
      """;

  private static final String AS_ROOT =
      """
      set -eu
      export PATH="$PATH:/usr/sbin:/sbin" XDG_CONFIG_HOME="$PWD/config"
      export TROUPE_CACHE=no TROUPE_JAVA_OPTS=-XX:TieredStopAtLevel=1
      for private in /run /dev/shm dev; do mount -n -t tmpfs private $private; done
      mknod -m 666 dev/fuse c 10 229
      mount --bind dev/fuse /dev/fuse

      ip netns attach node $$
      ip netns add router
      ip netns add laptop
      ip -n router link add wan type veth peer name eth0 netns node
      ip -n router link add lan type veth peer name eth0 netns laptop
      configure() {
        ip -n $1 address add $3/24 dev $2
        ip -n $1 link set $2 up
        ip -n $1 link set lo up
      }
      configure node eth0 192.0.2.1
      configure router wan 192.0.2.2
      configure router lan 198.51.100.1
      configure laptop eth0 198.51.100.2
      ip -n laptop route add default via 198.51.100.1
      ip netns exec router sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
      ip netns exec router nft -f firewall.nft

      trap 'cat node.log home/mount.log' EXIT
      bin/troupe node --roles dir,mrc,osd --host 192.0.2.1 --data data >node.log 2>&1 &
      until grep -qs '^Stop with' node.log; do kill -0 $!; sleep 0.1; done
      bin/troupe mkvol work --uid 65534 --gid 65533 --node 192.0.2.1
      bin/troupe client create laptop "$@" --out home/key.pem --node 192.0.2.1
      chown -R 65534:65533 home
      ip netns exec laptop setpriv --reuid 65534 --regid 65533 --clear-groups \\
          env -i -C home PATH=/usr/bin:/bin HOME="$PWD/home" TROUPE_CACHE=no \\
          TROUPE_JAVA_HOME="$TROUPE_JAVA_HOME" TROUPE_JAVA_OPTS=$TROUPE_JAVA_OPTS sh ../user.sh
      """;

  private static final String AS_USER =
      """
      set -eu
      attach() {
        : >mount.log
        ../bin/troupe mount work Büro --node 192.0.2.1 --key key.pem >mount.log 2>&1 &
        until grep -q '^Stop with' mount.log; do kill -0 $!; sleep 0.1; done
      }
      detach() {
        kill $!
        wait $! || :
        [ -z "$(ls Büro)" ]
      }
      mkdir Büro
      head -c 5000000 /dev/urandom >large

      attach
      mkdir Büro/Größe
      echo small >Büro/Größe/日本語
      dd if=large of=Büro/données bs=1M conv=fsync
      detach

      attach # with empty caches
      cmp large Büro/données
      [ "$(ls Büro/Größe)" = 日本語 ]
      echo "read $(cat Büro/Größe/日本語) of $(stat -c %u Büro/données)"
      detach
      """;

  @TempDir Path dir;

  @ParameterizedTest(name = "client create {0}")
  @ValueSource(strings = {"--volume work", "--trusted"})
  void writesAndReadsWithOutgoingFlowsOnly(String keyOptions) throws IOException {
    assumeTrue(!TroupeProcess.JAR.isEmpty(), "needs the packaged jar");
    install();
    assumeTrue(
        ShellRunner.attempt(dir, "PATH=$PATH:/usr/sbin:/sbin " + UNSHARE + " nft -f firewall.nft")
                .status()
            == 0,
        "needs namespaces and a kernel with NAT");

    String output =
        ShellRunner.run(
            dir,
            "exec env TROUPE_JAVA_HOME='%s' %s sh root.sh %s"
                .formatted(System.getProperty("java.home"), UNSHARE, keyOptions),
            LIMIT_SECONDS);

    assertThat(output.lines()).contains("read small of 65534");
  }

  /** The user may not be able to read the checkout. */
  private void install() throws IOException {
    Files.writeString(dir.resolve("firewall.nft"), FIREWALL);
    Files.writeString(dir.resolve("root.sh"), PrivateMountNamespace.DETACH_OTHER_TESTS + AS_ROOT);
    Files.writeString(dir.resolve("user.sh"), AS_USER);
    ShellRunner.run(
        dir,
        "mkdir bin lib dev home && cp '%s' bin && cp '%s' lib && chmod -R a+rX ."
            .formatted(Path.of("../bin/troupe").toAbsolutePath(), TroupeProcess.JAR));
  }
}
