package io.troupe.mrc.volume;

import static io.troupe.mrc.volume.BlockingVolumeClient.ROOT;
import static io.troupe.mrc.volume.BlockingVolumeClient.assertFailed;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.VolumeCommandFixtures;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a change takes effect once when a client retries after a lost reply. */
final class ExactlyOnceRetryTest {
  private static final Instant NOW = VolumeEntityFixture.NOW;
  private static final UUID CLIENT = new UUID(9, 9);

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;

  @AutoClose private VolumeEntityFixture volume;

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir, "");
    node.online(VolumeEntityFixture.OSD);
  }

  @BeforeEach
  void spawn() {
    volume =
        VolumeEntityFixture.serving(
            node, VolumeEntityFixture.settings(80, MetadataDurability.ALWAYS));
  }

  private static VolumeCommand once(int slot, long number, VolumeCommand.Repeatable change) {
    return new VolumeCommand.Once(
        VolumeCommandFixtures.attempt(new OperationId(CLIENT, slot, number), false), change);
  }

  /** Marks the request as a retry. */
  private static <T> Function<ActorRef<Result<T>>, VolumeCommand> asRetry(
      Function<ActorRef<Result<T>>, VolumeCommand> first) {
    return r -> {
      VolumeCommand.Once once = (VolumeCommand.Once) first.apply(r);
      return new VolumeCommand.Once(
          VolumeCommandFixtures.attempt(once.attempt().operation(), true), once.command());
    };
  }

  private static Function<ActorRef<Result<Attributes>>, VolumeCommand> makeDirectory(
      int slot, long number, String name) {
    return r ->
        once(
            slot,
            number,
            new VolumeCommand.MakeDirectory(ROOT, Name.of(name), 0755, Caller.ROOT, r));
  }

  private static Function<ActorRef<Result<Done>>, VolumeCommand> unlink(
      int slot, long number, String name) {
    return r -> once(slot, number, new VolumeCommand.Unlink(ROOT, Name.of(name), r));
  }

  private static Function<ActorRef<Result<Done>>, VolumeCommand> rename(
      int slot, long number, String from, String to) {
    return r ->
        once(
            slot,
            number,
            new VolumeCommand.Rename(
                ROOT, Name.of(from), ROOT, Name.of(to), RenameMode.REPLACE, r));
  }

  private static Function<ActorRef<Result<CreateFileReply>>, VolumeCommand> create(
      int slot, long number, String name, TestProbe<SessionEvent> opener) {
    return r ->
        once(
            slot,
            number,
            new VolumeCommand.CreateFile(
                ROOT, Name.of(name), 0644, Caller.ROOT, true, Optional.of(opener.ref()), r));
  }

  @Test
  void retryGetsTheFirstReply() {
    Attributes made = volume.askOk(makeDirectory(0, 1, "d"));

    assertThat(volume.<Attributes>askOk(makeDirectory(0, 1, "d"))).isEqualTo(made);

    volume.<Attributes>assertRefused(Errno.EEXIST, makeDirectory(0, 2, "d"));
    volume.<Attributes>assertRefused(Errno.EEXIST, makeDirectory(1, 1, "d"));
  }

  @Test
  void expiredRequestIsNotApplied() {
    TestProbe<SessionEvent> session = node.probe();
    long a = volume.file("a");
    long until = ChronoUnit.MICROS.between(Instant.EPOCH, NOW);

    this.<Attributes>assertExpired(until - 1, makeDirectory(0, 1, "d"));
    this.<Done>assertExpired(until - 1, unlink(0, 2, "a"));
    this.<Done>assertExpired(until - 1, rename(0, 3, "a", "b"));
    this.<CreateFileReply>assertExpired(until - 1, create(0, 4, "c", session));
    this.<AttributesAndLayout>assertExpired(
        until - 1, r -> once(0, 5, new VolumeCommand.OpenFile(a, session.ref(), r, true)));
    this.<AttributesAndLayout>assertExpired(
        until - 1,
        r -> once(0, 6, VolumeCommandFixtures.beginTruncate(a, 7, Optional.empty(), 0, r)));

    assertThat(volume.attributes(a).orThrow().sizeBytes()).isZero();
    assertFailed(Errno.ENOENT, volume.lookup("c"));
    volume.askOk(withDeadline(until, unlink(0, 7, "a"))); // in time, and nobody has it open
    assertFailed(Errno.ENOENT, volume.attributes(a));
  }

  private static <T> Function<ActorRef<Result<T>>, VolumeCommand> withDeadline(
      long micros, Function<ActorRef<Result<T>>, VolumeCommand> change) {
    return r -> {
      VolumeCommand.Once once = (VolumeCommand.Once) change.apply(r);
      return new VolumeCommand.Once(
          VolumeCommandFixtures.attempt(once.attempt().operation(), false, 0, micros),
          once.command());
    };
  }

  private <T> void assertExpired(long micros, Function<ActorRef<Result<T>>, VolumeCommand> change) {
    volume.assertRefused(Errno.EAGAIN, withDeadline(micros, change));
  }

  @Test
  void nonIdempotentChangeIsAppliedOnce() {
    volume.file("a");
    long b = volume.file("b");
    volume.askOk(unlink(0, 1, "a"));
    long again = volume.file("a"); // another client's file

    volume.askOk(unlink(0, 1, "a"));

    assertThat(volume.lookup("a").orThrow().inode()).isEqualTo(again);
    volume.askOk(rename(0, 2, "b", "c"));
    volume.askOk(rename(0, 2, "b", "c"));
    assertThat(volume.lookup("c").orThrow().inode()).isEqualTo(b);
  }

  @Test
  void outcomeSurvivesRestart() {
    Attributes made = volume.askOk(makeDirectory(0, 1, "d"));
    volume.askOk(rename(1, 1, "d", "e"));

    volume.restart(NOW);

    assertThat(volume.<Attributes>askOk(makeDirectory(0, 1, "d")).inode()).isEqualTo(made.inode());
    volume.askOk(rename(1, 1, "d", "e"));
    assertFailed(Errno.ENOENT, volume.lookup("d"));
  }

  @Test
  void concurrentAttemptsAreMerged() {
    volume.restartWithoutLease(NOW);
    TestProbe<SessionEvent> opener = node.probe();
    TestProbe<Result<CreateFileReply>> first = node.probe();
    TestProbe<Result<CreateFileReply>> second = node.probe();
    volume.tell(create(0, 1, "f", opener).apply(first.ref()));
    volume.tell(create(0, 1, "f", opener).apply(second.ref()));

    volume.grantLease();

    CreateFileReply created = first.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow();
    assertThat(created.created()).isTrue();
    assertThat(second.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow()).isEqualTo(created);
  }

  @Test
  void theOpenOfACreateIsCountedOnce() {
    TestProbe<SessionEvent> opener = node.probe();
    long inode =
        volume.<CreateFileReply>askOk(create(0, 1, "f", opener)).file().attributes().inode();
    assertThat(volume.<CreateFileReply>askOk(create(0, 1, "f", opener)).created()).isTrue();

    volume.<Done>askOk(
        r -> new VolumeCommand.CloseFiles(incarnation(), 1, List.of(inode), opener.ref(), r));
    volume.askOk(unlink(0, 2, "f"));

    volume.<Attributes>assertRefused(Errno.ENOENT, r -> new VolumeCommand.GetAttributes(inode, r));
    volume.probes().file.expectNoMessage(Duration.ZERO);
  }

  @Test
  void anOpenIsCountedOnce() {
    TestProbe<SessionEvent> session = node.probe();
    long inode = volume.file("f");
    for (int i = 0; i < 2; i++) {
      volume.<AttributesAndLayout>askOk(
          r -> once(3, 1, new VolumeCommand.OpenFile(inode, session.ref(), r, true)));
    }

    volume.<Done>askOk(
        r -> new VolumeCommand.CloseFiles(incarnation(), 1, List.of(inode), session.ref(), r));
    volume.askOk(unlink(0, 1, "f"));

    volume.<Attributes>assertRefused(Errno.ENOENT, r -> new VolumeCommand.GetAttributes(inode, r));
    volume.probes().file.expectNoMessage(Duration.ZERO);
  }

  /** A restarted Volume has lost all open counts, so it counts this open. */
  @Test
  void theOpenOfACreateCountsAfterARestart() {
    TestProbe<SessionEvent> opener = node.probe();
    long inode =
        volume.<CreateFileReply>askOk(create(0, 1, "f", opener)).file().attributes().inode();

    volume.restart(NOW);
    volume.<CreateFileReply>askOk(create(0, 1, "f", opener));
    volume.askOk(unlink(0, 2, "f"));

    volume.<Attributes>askOk(r -> new VolumeCommand.GetAttributes(inode, r));
  }

  /** The client has seen the failure, and may have acted on it. */
  @Test
  void delayedAttemptCannotSucceedAfterRetryFailed() {
    volume.assertRefused(Errno.ENOENT, asRetry(unlink(0, 1, "f")));
    long file = volume.file("f");

    volume.assertRefused(Errno.ENOENT, unlink(0, 1, "f"));
    volume.restart(NOW);
    volume.assertRefused(Errno.ENOENT, unlink(0, 1, "f"));

    assertThat(volume.lookup("f").orThrow().inode()).isEqualTo(file);
  }

  /** Opening an existing file changes nothing, but recreating it after its removal would. */
  @Test
  void delayedAttemptChangesNothingAfterNoOpRetry() {
    volume.file("f");
    Function<ActorRef<Result<CreateFileReply>>, VolumeCommand> open =
        r ->
            once(
                0,
                1,
                new VolumeCommand.CreateFile(
                    ROOT, Name.of("f"), 0644, Caller.ROOT, false, Optional.empty(), r));
    assertThat(volume.<CreateFileReply>askOk(asRetry(open)).created()).isFalse();
    volume.askOk(unlink(1, 1, "f"));

    volume.assertRefused(Errno.ENOENT, open);

    assertFailed(Errno.ENOENT, volume.lookup("f"));
  }

  /** Otherwise every missing name would cost a commit. */
  @Test
  void failureOfFirstAttemptIsNotStored() {
    volume.assertRefused(Errno.ENOENT, unlink(0, 1, "f"));
    volume.file("f");

    volume.askOk(unlink(0, 1, "f"));

    assertFailed(Errno.ENOENT, volume.lookup("f"));
  }

  @Test
  void retriedTruncateIsAppliedOnce() {
    long file = volume.file("f");
    Function<ActorRef<Result<AttributesAndLayout>>, VolumeCommand> truncate =
        r -> once(0, 1, VolumeCommandFixtures.beginTruncate(file, 0, Optional.empty(), 0, r));
    volume.askOk(truncate);
    volume.<Attributes>askOk(r -> new VolumeCommand.EndTruncate(file, 1, r));
    volume.<Attributes>askOk(
        r ->
            VolumeCommandFixtures.reportSize(
                file, 1, 10, new FileTime(NOW.getEpochSecond(), 0), false, r));

    AttributesAndLayout described = volume.askOk(asRetry(truncate));

    assertThat(described.pendingCut()).isEmpty();
    assertThat(described.attributes().sizeBytes()).isEqualTo(10);
  }

  @Test
  void repeatOnlyTruncateReturnsEarlierOutcome() {
    long file = volume.file("f");
    Function<ActorRef<Result<AttributesAndLayout>>, VolumeCommand> truncate =
        r -> once(0, 1, VolumeCommandFixtures.beginTruncate(file, 7, Optional.empty(), 0, r));
    Function<ActorRef<Result<AttributesAndLayout>>, VolumeCommand> repeat =
        asRetry(
            r ->
                once(
                    0,
                    1,
                    new VolumeCommand.BeginTruncate(
                        file, 7, Optional.empty(), 0, r, true, Optional.empty(), 0, 0)));

    volume.assertRefused(Errno.EAGAIN, repeat);
    assertThat(volume.attributes(file).orThrow().sizeBytes()).isZero();
    volume.askOk(truncate);

    assertThat(volume.askOk(repeat).attributes().sizeBytes()).isEqualTo(7);
  }

  @Test
  void supersededAttemptIsRefused() {
    volume.file("f");
    volume.askOk(makeDirectory(0, 2, "d"));

    volume.assertRefused(Errno.EIO, unlink(0, 1, "f"));

    assertThat(volume.lookup("f")).isInstanceOf(Result.Ok.class);
  }

  @Test
  void retryReportsThatCreatedInodeWasRemoved() {
    volume.<Attributes>askOk(makeDirectory(0, 1, "d"));
    volume.<Done>askOk(r -> once(1, 1, new VolumeCommand.RemoveDirectory(ROOT, Name.of("d"), r)));

    Result<Attributes> answer = volume.ask(makeDirectory(0, 1, "d"));

    assertFailed(Errno.ENOENT, answer);
    assertThat(answer.toString()).contains("was applied");
  }

  @Test
  void oldOutcomesExpire() {
    volume.file("f");
    volume.askOk(unlink(0, 1, "f"));

    volume.restart(NOW.plus(Duration.ofDays(1)));
    volume.askOk(unlink(0, 1, "f"));
    volume.restart(NOW.plus(Duration.ofDays(3)));
    volume.<Attributes>askOk(makeDirectory(5, 1, "d")); // runs after the sweep

    volume.assertRefused(Errno.ENOENT, unlink(0, 1, "f"));
  }

  @Test
  void expiredLeaseMakesClientRetry() {
    volume.restartWithoutLease(NOW);
    volume.grantLease(NOW.plusSeconds(-60).plus(VolumeEntityFixture.LEASE));

    volume.<Attributes>assertRefused(Errno.EAGAIN, makeDirectory(0, 1, "d"));
  }

  private PartitionServerIncarnation incarnation() {
    return volume.askOk(VolumeCommand.GetIncarnation::new);
  }
}
