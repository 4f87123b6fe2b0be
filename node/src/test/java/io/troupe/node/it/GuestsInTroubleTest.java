package io.troupe.node.it;

import static io.troupe.node.it.NodeHost.OWN_PROCESS;
import static io.troupe.node.it.NodeHost.TEST_JVM;
import static io.troupe.node.it.RawGuest.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.access.Rights;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.testkit.Eventually;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.Prerequisite;
import io.troupe.testkit.Requires;
import io.troupe.testkit.TestLength;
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
final class GuestsInTroubleTest {
  private static final long MIB = 1 << 20;

  @TempDir Path dir;

  @Test
  void sixteenWritersOnFourMountsGetTheirQuotaAndNoMore() throws IOException {
    try (Teams teams = new Teams(dir)) {
      Path key = teams.key("team", "--volume home");
      int quotaMib = TestLength.of(100, 400);
      teams.output("has", "quota set home --user 0 --bytes " + quotaMib + "MiB --files 500");
      for (int i = 0; i < 4; i++) {
        teams.mount(i < 2 ? key : dir.resolve("operator.pem"));
      }
      String each =
          "for m in 0 1 2 3; do for w in 0 1 2 3; do (d=m$m/w$m$w; %s) & done; done; wait";

      // dd prints a message in pieces, which would mix with those of the other writers.
      String fill = "mkdir $d; echo \"$(dd if=/dev/zero of=$d/f bs=1M count=1000 2>&1)\"";
      String said = Shell.run(dir, each.formatted(fill));
      Shell.run(
          dir, each.formatted("for i in $(seq 100); do true 2>/dev/null >$d/$i || break; done"));

      assertThat(said.lines().filter(line -> line.startsWith("dd:")))
          .hasSize(16)
          .allMatch(line -> line.matches("dd: error writing .*: Disk quota exceeded"));
      assertThat(Long.parseLong(Shell.run(dir, "cat m0/w*/f | wc -c").strip()))
          .isEqualTo((quotaMib - 1) * MIB);
      assertThat(Shell.run(dir, "find m3/ -uid 0 | wc -l")).isEqualTo("500\n");
    }
  }

  @Test
  void aSleepingGuestKeepsItsFilesAndLosesOnlyTheLockThatIsWanted() throws Exception {
    try (Teams teams = new Teams(dir, OWN_PROCESS)) {
      Path key = teams.key("team", "--volume home:/a");
      Path one = teams.mount(key);
      TroupeProcess sleeper = teams.lastMounted();
      Path other = teams.mount(key);
      try (FileChannel file = create(one.resolve("open"));
          FileChannel unwanted = create(one.resolve("unwanted"));
          FileChannel unlinked = create(one.resolve("unlinked"))) {
        assertThat(unwanted.lock().isValid()).isTrue();
        Files.delete(other.resolve("unlinked"));
        assertThat(file.lock().isValid()).isTrue();
        assertThat(file.write(ByteBuffer.wrap(new byte[] {1}))).isOne();
        file.force(true);

        teams.head.kill();
        teams.cluster.startHead(TEST_JVM, "is running", "-Dtroupe.mrc.lock-grace=15s");
        assertThat(file.write(ByteBuffer.wrap(new byte[] {2}))).isOne();
        file.force(true);
        assertThat(isLocked(other.resolve("open"))).isTrue();

        sleeper.stop();
        Eventually.holds("it is given up", Teams.LIMIT, () -> !isLocked(other.resolve("open")));
        sleeper.goOn();

        assertThatIOException().isThrownBy(() -> file.write(ByteBuffer.wrap(new byte[] {3})));
        assertThatIOException().isThrownBy(() -> file.force(true));
        for (FileChannel kept : List.of(unwanted, unlinked)) {
          assertThat(kept.write(ByteBuffer.wrap(new byte[] {3}))).isOne();
          kept.force(true);
        }
        assertThat(isLocked(other.resolve("unwanted"))).isTrue();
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
  void whoHasLostItsRightsIsOutWithinAMinute() throws IOException {
    try (Teams teams = new Teams(dir);
        RawGuest guest =
            new RawGuest(teams.cluster.head(), teams.key("team", "--volume home --squash-root"))) {
      FileId hello = teams.file("/a/hello");
      byte[] capability = guest.capability(hello, Rights.READ).orThrow();
      guest.show(hello, capability).orThrow();
      guest.transfer(ObjectRequest.Kind.READ, hello, 1, new byte[1]).orThrow();

      get(teams.home.setAttributes("/a/hello", AttributeChange.NONE.withMode(0600)));

      Eventually.holds(
          "it is out",
          Duration.ofMinutes(1),
          () ->
              guest.transfer(ObjectRequest.Kind.READ, hello, 1, new byte[1])
                  instanceof Result.Failed<?>);
      assertThat(
              Stream.of(guest.show(hello, capability), guest.capability(hello, Rights.READ))
                  .map(RawGuest::errno))
          .containsOnly(Errno.EACCES);
      Teams.saysOnce(teams.osd, "client team has presented a capability that has expired");
    }
  }

  @Test
  @Requires(Prerequisite.FAKETIME)
  void anOsdWhoseClockIsAnHourOffServesNoGuest() throws IOException {
    try (Teams teams = new Teams(dir)) {
      Path key = teams.key("team", "--volume home:/a");
      teams.osd.terminate();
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
                      teams.cluster.head(),
                      "-Dtroupe.tls.local-nodes=" + dir.resolve("late")));
          TroupeClient guest = teams.cluster.connect(key);
          TroupeFile hello = get(get(guest.openVolume("home")).open("/hello"))) {
        assertThatThrownBy(() -> get(hello.read(ByteBuffer.allocate(1), 0)))
            .hasMessageContaining("EACCES")
            .hasMessageContaining("clock");
        Teams.saysOnce(
            late,
            "client team has presented a capability that has expired, or the clock of its MRC is behind this one");
      }
    }
  }
}
