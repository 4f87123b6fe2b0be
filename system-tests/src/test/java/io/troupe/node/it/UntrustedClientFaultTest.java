package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static io.troupe.node.it.RawProtocolClient.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Slow tests of untrusted clients and quotas: many writers, restarts, suspension, expired
 * capabilities and clock skew.
 */
@RequiresMount
@Timeout(900)
@LongTest
@StartsEarly
final class UntrustedClientFaultTest {
  private static final long MIB = 1 << 20;

  @TempDir Path dir;

  @Test
  void sixteenWritersOnFourMountsGetTheirQuotaAndNoMore() throws IOException {
    try (MultiTenantClusterFixture multiTenantClusterFixture = new MultiTenantClusterFixture(dir)) {
      Path key = multiTenantClusterFixture.key("team", "--volume home");
      int quotaMib = TestSizeSelector.of(100, 400);
      multiTenantClusterFixture.output(
          "has", "quota set home --user 0 --bytes " + quotaMib + "MiB --files 500");
      for (int i = 0; i < 4; i++) {
        multiTenantClusterFixture.mount(i < 2 ? key : dir.resolve("operator.pem"));
      }
      String each =
          "for m in 0 1 2 3; do for w in 0 1 2 3; do (d=m$m/w$m$w; %s) & done; done; wait";

      // dd prints a message in pieces, which would mix with those of the other writers.
      String fill = "mkdir $d; echo \"$(dd if=/dev/zero of=$d/f bs=1M count=1000 2>&1)\"";
      String output = ShellRunner.run(dir, each.formatted(fill));
      ShellRunner.run(
          dir, each.formatted("for i in $(seq 100); do true 2>/dev/null >$d/$i || break; done"));

      assertThat(output.lines().filter(line -> line.startsWith("dd:")))
          .hasSize(16)
          .allMatch(line -> line.matches("dd: error writing .*: Disk quota exceeded"));
      assertThat(Long.parseLong(ShellRunner.run(dir, "cat m0/w*/f | wc -c").strip()))
          .isEqualTo((quotaMib - 1) * MIB);
      assertThat(ShellRunner.run(dir, "find m3/ -uid 0 | wc -l")).isEqualTo("500\n");
    }
  }

  @Test
  void suspendedClientKeepsFilesAndLosesOnlyContendedLock() throws Exception {
    try (MultiTenantClusterFixture multiTenantClusterFixture =
        new MultiTenantClusterFixture(dir, OWN_PROCESS)) {
      Path key = multiTenantClusterFixture.key("team", "--volume home:/a");
      Path one = multiTenantClusterFixture.mount(key);
      TroupeProcess sleeper = multiTenantClusterFixture.lastMounted();
      Path other = multiTenantClusterFixture.mount(key);
      try (FileChannel file = create(one.resolve("open"));
          FileChannel uncontended = create(one.resolve("unwanted"));
          FileChannel unlinked = create(one.resolve("unlinked"))) {
        assertThat(uncontended.lock().isValid()).isTrue();
        Files.delete(other.resolve("unlinked"));
        assertThat(file.lock().isValid()).isTrue();
        assertThat(file.write(ByteBuffer.wrap(new byte[] {1}))).isOne();
        file.force(true);

        assertThat(dir.resolve("head/peers")).content().isNotBlank().doesNotContain("gone");
        multiTenantClusterFixture.head.kill();
        multiTenantClusterFixture.cluster.startHead(
            TEST_JVM, "is running", "-Dtroupe.mrc.lock-grace=15s");
        assertThat(file.write(ByteBuffer.wrap(new byte[] {2}))).isOne();
        file.force(true);
        assertThat(isLocked(other.resolve("open"))).isTrue();

        sleeper.freeze();
        TestConditionPoller.holds(
            "it is given up",
            MultiTenantClusterFixture.LIMIT,
            () -> !isLocked(other.resolve("open")));
        sleeper.resume();

        assertThatIOException().isThrownBy(() -> file.write(ByteBuffer.wrap(new byte[] {3})));
        assertThatIOException().isThrownBy(() -> file.force(true));
        for (FileChannel kept : List.of(uncontended, unlinked)) {
          assertThat(kept.write(ByteBuffer.wrap(new byte[] {3}))).isOne();
          kept.force(true);
        }
        assertThat(isLocked(other.resolve("unwanted"))).isTrue();
      } catch (IOException e) {
        throw new AssertionError(
            "mount:\n" + sleeper.output() + "\nOSD:\n" + multiTenantClusterFixture.osd.output(), e);
      }

      assertThat(Files.readAllBytes(other.resolve("open"))).containsExactly(1, 2);
    }
  }

  private static FileChannel create(Path path) throws IOException {
    return FileChannel.open(
        path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  private static boolean isLocked(Path path) throws IOException {
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
      return file.tryLock() == null;
    }
  }

  @Test
  void accessEndsWithinAMinuteOfLosingPermission() throws IOException {
    try (MultiTenantClusterFixture multiTenantClusterFixture = new MultiTenantClusterFixture(dir);
        RawProtocolClient client =
            new RawProtocolClient(
                multiTenantClusterFixture.cluster.head(),
                multiTenantClusterFixture.key("team", "--volume home --squash-root"))) {
      FileId hello = multiTenantClusterFixture.file("/a/hello");
      byte[] capability = client.capability(hello, PermissionBits.READ).orThrow();
      client.presentCapability(hello, capability).orThrow();
      client.transfer(ObjectRequest.Kind.READ, hello, 1, new byte[1]).orThrow();

      get(
          multiTenantClusterFixture.home.setAttributes(
              "/a/hello", AttributeChange.NONE.withMode(0600)));

      TestConditionPoller.holds(
          "it is out",
          Duration.ofMinutes(1),
          () ->
              client.transfer(ObjectRequest.Kind.READ, hello, 1, new byte[1])
                  instanceof Result.Failed<?>);
      assertThat(
              Stream.of(
                      client.presentCapability(hello, capability),
                      client.capability(hello, PermissionBits.READ))
                  .map(RawProtocolClient::errno))
          .containsOnly(Errno.EACCES);
      MultiTenantClusterFixture.assertLoggedOnce(
          multiTenantClusterFixture.osd, "client team has presented a capability that has expired");
    }
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.FAKETIME)
  void osdWithClockSkewRejectsCapabilities() throws IOException {
    try (MultiTenantClusterFixture multiTenantClusterFixture = new MultiTenantClusterFixture(dir)) {
      Path key = multiTenantClusterFixture.key("team", "--volume home:/a");
      multiTenantClusterFixture.osd.terminate();
      try (TroupeProcess late =
              TroupeProcess.startWith(
                  TroupeProcess.clockOffset("+1h"),
                  "is running",
                  List.of(
                      "node",
                      "--roles",
                      "osd",
                      "--port",
                      "0",
                      "--data",
                      dir.resolve("osd").toString(),
                      "--seed",
                      multiTenantClusterFixture.cluster.head(),
                      "-Dtroupe.tls.local-nodes=" + dir.resolve("late")));
          TroupeClient client = multiTenantClusterFixture.cluster.connect(key);
          TroupeFile hello = get(get(client.openVolume("home")).open("/hello"))) {
        assertThatThrownBy(() -> get(hello.read(ByteBuffer.allocate(1), 0)))
            .hasMessageContaining("EACCES")
            .hasMessageContaining("clock");
        MultiTenantClusterFixture.assertLoggedOnce(
            late,
            "client team has presented a capability that has expired, or its MRC's clock is behind"
                + " this OSD's clock");
      }
    }
  }
}
