package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.testkit.FreePortFinder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The README's first command, run by a user without privileges. The user works in a private mount
 * namespace with a world-writable {@code /dev/fuse}, as distributions ship it.
 */
@RequiresMount
final class OrdinaryUserTest {
  private static final String JAR = System.getProperty("troupe.test.jar", "");
  private static final String OWNER = "65534:65533";

  private static final String AS_ROOT =
      """
      set -eu
      mount -t tmpfs devices dev
      mknod -m 666 dev/fuse c 10 229
      mount --bind dev/fuse /dev/fuse
      exec setpriv --reuid 65534 --regid 65533 --clear-groups sh user.sh
      """;

  private static final String AS_USER =
      """
      set -eu
      umask 022
      export XDG_DATA_HOME="$PWD/home/data" XDG_CONFIG_HOME="$PWD/home/config"
      export TROUPE_CACHE=no TROUPE_JAVA_OPTS="-XX:TieredStopAtLevel=1"
      mkdir home/mnt
      bin/troupe up --mount home/mnt --port "$PORT" \\
          -Dtroupe.stream.directory="$PWD/home" >home/log 2>&1 &
      up=$!
      trap 'kill $up; wait $up || :; cat home/log' EXIT
      until grep -qs '^Stop with' home/log; do kill -0 $up; sleep 0.1; done

      echo hello >home/mnt/file
      stat -c 'root %u:%g' home/mnt
      echo "read $(cat home/mnt/file)"
      bin/troupe mkvol second --node "127.0.0.1:$PORT"
      bin/troupe mkvol third --uid 7 --node "127.0.0.1:$PORT"
      stat -c 'data %a' home/data/troupe
      stat -c 'shared memory %a' home/troupe-aeron-*
      echo checked

      wait $up
      """;

  @TempDir Path dir;

  @Test
  void ownsTheVolumesAndKeepsOtherUsersOutOfTheData() throws IOException {
    assumeTrue(!JAR.isEmpty(), "needs the packaged jar");
    assumeTrue(
        ShellRunner.attempt(dir, "command -v fusermount3 && unshare -m setpriv true").status() == 0,
        "needs the packages fuse3 and util-linux, and mount namespaces");
    install();
    int port = FreePortFinder.find();

    try (TroupeProcess user =
        TroupeProcess.start(
            "checked",
            "env -C %s PORT=%d TROUPE_JAVA_HOME=%s unshare -m sh root.sh"
                .formatted(dir, port, System.getProperty("java.home")))) {
      assertThat(user.output().lines())
          .contains("root " + OWNER, "read hello", "data 700", "shared memory 700");
      assertThat(rootOwners(port))
          .containsExactly("home " + OWNER, "second " + OWNER, "third 7:65533");
    }
  }

  /** The user may not be able to read the checkout. */
  private void install() throws IOException {
    Files.writeString(dir.resolve("root.sh"), PrivateMountNamespace.DETACH_OTHER_TESTS + AS_ROOT);
    Files.writeString(dir.resolve("user.sh"), AS_USER);
    ShellRunner.run(
        dir,
        "mkdir bin lib dev home && cp '%s' bin && cp '%s' lib && chmod -R a+rX . && chown %s home"
            .formatted(Path.of("../bin/troupe").toAbsolutePath(), JAR, OWNER));
  }

  /** Root gets the key of another user's node from its data directory, and may use a host name. */
  private List<String> rootOwners(int port) {
    try (TroupeClient client =
        TroupeClient.connect(
            "localhost:" + port,
            ConfigFactory.parseFile(dir.resolve("home/data/troupe/access.conf").toFile()))) {
      return client.volumes().toCompletableFuture().join().stream()
          .map(v -> v.name() + " " + v.policy().rootUid() + ":" + v.policy().rootGid())
          .sorted()
          .toList();
    }
  }
}
