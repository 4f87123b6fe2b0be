package io.troupe.mrc.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.EntityProbes;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.sharding.ShardedEntityIds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the File entity against a scripted Volume and scripted OSDs. */
final class FileEntityTest {
  private static final Duration TIMEOUT = EntityProbes.FILE_TIMEOUT;
  private static final OsdId FIRST = new OsdId(new UUID(7, 1));
  private static final OsdId SECOND = new OsdId(new UUID(7, 2));
  private static final ReplicaLocation REPLICA =
      new ReplicaLocation(new StripingPolicy(4096, 2), List.of(FIRST, SECOND));
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;
  private static int files;

  private EntityProbes entityProbes;

  private FileId file;
  private ActorRef<FileCommand> entity;
  private TestProbe<Result<AttributesAndLayout>> answers;

  private TestProbe<SessionEvent> session;

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir);
  }

  @BeforeEach
  void spawn() {
    entityProbes = new EntityProbes(node);

    file = new FileId(new VolumeId(new UUID(3, 3)), 100 + ++files);
    entity = entityProbes.startFile(file, entityProbes.volume.ref());
    answers = node.probe();

    session = node.probe();
  }

  // ---- requests and replies

  private Attributes attributes(long size, int epoch) {
    FileTime t = FileTime.EPOCH;
    return new Attributes(
        file.inode(), FileType.REGULAR.bits() | 0644, 1, 0, 0, 0, size, epoch, t, t, t);
  }

  private Result<AttributesAndLayout> described(long size, int epoch) {
    return Result.ok(
        new AttributesAndLayout(
            attributes(size, epoch),
            Optional.of(new ReplicaLocationList(1, List.of(REPLICA))),
            Optional.empty()));
  }

  private Result<AttributesAndLayout> withPendingTruncate(long size, int epoch, long cut) {
    return Result.ok(
        new AttributesAndLayout(
            attributes(size, epoch),
            Optional.of(new ReplicaLocationList(1, List.of(REPLICA))),
            Optional.of(new PendingTruncate(epoch, cut))));
  }

  /** A committed truncate of a file that no other client has open. */
  private Result<AttributesAndLayout> unsharedPendingTruncate(long size, int epoch, long cut) {
    return withPendingTruncate(size, epoch, cut).map(d -> d.withNoOtherOpener(true));
  }

  private void describe(Result<AttributesAndLayout> answer) {
    VolumeCommand.Describe d = entityProbes.expectVolumeCommand(VolumeCommand.Describe.class);
    assertThat(d.inode()).isEqualTo(file.inode());
    d.replyTo().tell(answer);
  }

  private void begin(long size, Result<AttributesAndLayout> answer) {
    VolumeCommand.Once once = entityProbes.expectVolumeCommand(VolumeCommand.Once.class);
    VolumeCommand.BeginTruncate b = (VolumeCommand.BeginTruncate) once.command();
    assertThat(once.attempt()).isEqualTo(attempt);
    assertThat(b.inode()).isEqualTo(file.inode());
    assertThat(b.sizeBytes()).isEqualTo(size);
    b.replyTo().tell(answer);
  }

  private void end(int epoch, long size) {
    VolumeCommand.EndTruncate e = entityProbes.expectVolumeCommand(VolumeCommand.EndTruncate.class);
    assertThat(e.truncateEpoch()).isEqualTo(epoch);
    e.replyTo().tell(Result.ok(attributes(size, epoch)));
  }

  /** Expects the truncate at both OSDs, and sends their replies. */
  private void expectOsdTruncates(int epoch, long size, Result<Done> first, Result<Done> second) {
    Map<String, Result<Done>> ids = new HashMap<>();
    ids.put(ShardedEntityIds.replica(FIRST, FIRST.node(), file), first);
    ids.put(ShardedEntityIds.replica(SECOND, SECOND.node(), file), second);
    for (int i = 0; i < 2; i++) {
      ShardingEnvelope<ReplicaCommand> e = entityProbes.expectReplicaCommand();
      Result<Done> answer = ids.remove(e.entityId());
      assertThat(answer).as("%s is asked once", e.entityId()).isNotNull();
      assertThat(e.message())
          .isInstanceOfSatisfying(
              ReplicaCommand.Truncate.class,
              t -> {
                assertThat(t.truncateEpoch()).isEqualTo(epoch);
                assertThat(t.sizeBytes()).isEqualTo(size);
                assertThat(t.location()).isEqualTo(REPLICA);
                t.replyTo().tell(answer);
              });
    }
  }

  private Result<AttributesAndLayout> answer() {
    return answers.receiveMessage(MrcNodeFixture.TIMEOUT);
  }

  private void failsWith(Errno errno) {
    assertThat(answer())
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  private void requestDescription() {
    entity.tell(new FileCommand.FinishCut(answers.ref()));
  }

  /** Verifies that a new request causes the Volume's next message. */
  private void expectNoOtherVolumeCommand() {
    requestDescription();
    describe(Result.failed(Errno.EIO));
    failsWith(Errno.EIO);
  }

  // ---- migrations

  /** Reports a migration, and confirms it when the entity checks that the report is current. */
  private void moved(
      OsdId to,
      TestProbe<Result<FileLocationUpdateAck>> osd,
      Result<FileLocationUpdateAck> commit) {
    entity.tell(new FileCommand.Moved(FIRST, osd.ref()));
    describe(described(0, 0));
    ReplicaCommand.Move asked = (ReplicaCommand.Move) entityProbes.expectReplicaCommand().message();
    assertThat(asked.to()).isEmpty();
    asked.replyTo().tell(Result.ok(new FileMigrationProgress(Optional.of(to), true, 0, List.of())));
    VolumeCommand.Relocate r = entityProbes.expectVolumeCommand(VolumeCommand.Relocate.class);
    assertThat(r)
        .isEqualTo(new VolumeCommand.Relocate(file.inode(), 1, FIRST, to, r.replyTo(), List.of()));
    r.replyTo().tell(commit);
    osd.expectMessage(MrcNodeFixture.TIMEOUT, commit);
  }

  @Test
  void sourceOsdMayDropRedirectAfterLastClose() {
    OsdId third = OsdId.ofSet(3);
    TestProbe<Result<FileLocationUpdateAck>> osd = node.probe();
    moved(third, osd, Result.ok(new FileLocationUpdateAck(true)));
    moved(third, osd, Result.ok(new FileLocationUpdateAck(false)));
  }

  @Test
  void refusedWriteIsReportedAndLosesNoRequest() {
    moved(OsdId.ofSet(3), node.probe(), Result.failed(Errno.ENOENT));

    requestDescription();

    VolumeCommand next =
        entityProbes.volume.awaitAssert(
            MrcNodeFixture.TIMEOUT,
            () -> {
              node.advanceTime(Duration.ofMillis(10));
              return entityProbes.volume.receiveMessage(Duration.ofMillis(20));
            });
    assertThat(next).isInstanceOf(VolumeCommand.Describe.class);
  }

  @Test
  void staleMigrationNoticeIsIgnored() {
    TestProbe<Result<FileLocationUpdateAck>> osd = node.probe();
    entity.tell(new FileCommand.Moved(FIRST, osd.ref()));
    describe(described(0, 0));
    ReplicaCommand.Move asked = (ReplicaCommand.Move) entityProbes.expectReplicaCommand().message();
    asked
        .replyTo()
        .tell(Result.ok(new FileMigrationProgress(Optional.empty(), false, 0, List.of())));

    assertThat(osd.receiveMessage(MrcNodeFixture.TIMEOUT)).isInstanceOf(Result.Failed.class);
    expectNoOtherVolumeCommand();
  }

  @Test
  void pendingRequestsAreAnsweredBeforeStop() {
    truncate(1);
    requestDescription();
    entity.tell(new FileEntity.Stop());

    describe(Result.failed(Errno.EIO));
    failsWith(Errno.EIO);
    describe(described(10, 0));

    assertThat(answer()).isEqualTo(described(10, 0));
    answers.expectTerminated(entity, MrcNodeFixture.TIMEOUT);
  }

  // ---- truncates

  private final RequestAttemptContext attempt =
      VolumeCommandFixtures.attempt(new OperationId(new UUID(9, 9), 0, 1), false);

  private void truncate(long size) {
    entity.tell(
        new FileCommand.Truncate(
            attempt,
            size,
            Optional.of(session.ref()),
            0,
            answers.ref(),
            Optional.empty(),
            0,
            true));
  }

  /** Answers the probes that all OSDs get before the truncate is committed. */
  private void answerProbes() {
    describe(described(10, 0));
    expectOsdTruncates(0, 0, DONE, DONE);
  }

  @Test
  void truncateIsCommittedThenAppliedThenCleared() {
    truncate(100);
    answerProbes();
    begin(100, withPendingTruncate(100, 1, 100));
    expectOsdTruncates(1, 100, DONE, DONE);

    assertThat(answer()).isEqualTo(described(100, 1));
    end(1, 100);
  }

  /** The Volume would otherwise truncate to the old size, and discard everything written since. */
  @Test
  void truncateFirstClearsStalePendingMarker() {
    truncate(100);
    describe(withPendingTruncate(700, 1, 0));
    expectOsdTruncates(1, 0, DONE, DONE);
    end(1, 700);
    begin(100, withPendingTruncate(100, 2, 100));
    expectOsdTruncates(2, 100, DONE, DONE);

    assertThat(answer()).isEqualTo(described(100, 2));
    end(2, 100);
  }

  @Test
  void truncateSupersedesPendingOneThatOsdRefuses() {
    truncate(100);
    describe(withPendingTruncate(700, 1, 0));
    expectOsdTruncates(1, 0, DONE, Result.failed(Errno.ENOSPC, "disk"));
    expectOsdTruncates(0, 0, DONE, DONE);
    begin(100, withPendingTruncate(100, 2, 0));
    expectOsdTruncates(2, 0, DONE, DONE);

    assertThat(answer()).isEqualTo(described(100, 2));
    end(2, 100);
  }

  @Test
  void truncateWaitsForUnconfirmedPendingOne() {
    truncate(100);
    describe(withPendingTruncate(700, 1, 0));
    expectOsdTruncates(1, 0, DONE, Result.failed(Errno.EBUSY, "away"));

    failsWith(Errno.EAGAIN);
    expectNoOtherVolumeCommand();
  }

  @Test
  void refusedTruncateDiscardsNoData() {
    truncate(-1);
    answerProbes();
    begin(-1, Result.failed(Errno.EINVAL));
    failsWith(Errno.EINVAL);

    entityProbes.replicas.expectNoMessage(Duration.ofMillis(20));
  }

  @Test
  void nothingIsCommittedWhileOsdIsUnreachable() {
    truncate(100);
    describe(described(10, 0));
    entityProbes.expectReplicaCommand();
    entityProbes.expectReplicaCommand();

    node.advanceTime(TIMEOUT);

    failsWith(Errno.EAGAIN);
    expectNoOtherVolumeCommand();
  }

  @Test
  void truncateCommittedBeforeOsdOutageSucceeds() {
    RequestAttemptContext again = VolumeCommandFixtures.attempt(attempt.operation(), true);
    for (boolean wasCommitted : new boolean[] {false, true}) {
      entity.tell(
          new FileCommand.Truncate(
              again, 100, Optional.empty(), 0, answers.ref(), Optional.empty(), 0, true));
      describe(described(10, 0));
      expectOsdTruncates(0, 0, DONE, Result.failed(Errno.EBUSY, "away"));
      VolumeCommand.Once once = entityProbes.expectVolumeCommand(VolumeCommand.Once.class);
      VolumeCommand.BeginTruncate b = (VolumeCommand.BeginTruncate) once.command();
      assertThat(b.repeats()).isTrue();
      b.replyTo()
          .tell(
              wasCommitted
                  ? unsharedPendingTruncate(100, 1, 10)
                  : Result.failed(Errno.EAGAIN, "not begun"));
      if (wasCommitted) {
        expectOsdTruncates(1, 10, DONE, Result.failed(Errno.EBUSY, "away"));
        assertThat(answer()).isEqualTo(unsharedPendingTruncate(100, 1, 10));
      } else {
        failsWith(Errno.EAGAIN);
      }
    }
  }

  @Test
  void committedTruncateDoesNotWaitForHungDisk() {
    truncate(100);
    answerProbes();
    begin(100, unsharedPendingTruncate(100, 1, 100));
    entityProbes.expectReplicaCommand();
    entityProbes.expectReplicaCommand();

    node.advanceTime(TIMEOUT.dividedBy(2));

    assertThat(answer()).isEqualTo(unsharedPendingTruncate(100, 1, 100));
  }

  @Test
  void busyOrDeposedOsdMakesClientRetry() {
    truncate(100);
    describe(described(10, 0));
    expectOsdTruncates(0, 0, DONE, Result.failed(Errno.EBUSY, "not served here"));
    failsWith(Errno.EAGAIN);

    entity.tell(new FileCommand.FinishCut(answers.ref()));
    describe(withPendingTruncate(700, 1, 0));
    expectOsdTruncates(1, 0, Result.failed(Errno.EBUSY, "not served here"), DONE);
    failsWith(Errno.EAGAIN);
  }

  @Test
  void committedTruncateSucceedsAndIsAppliedLater() {
    truncate(100);
    answerProbes();
    begin(100, unsharedPendingTruncate(100, 1, 100));
    expectOsdTruncates(1, 100, DONE, Result.failed(Errno.ENOSPC, "disk"));
    assertThat(answer()).isEqualTo(unsharedPendingTruncate(100, 1, 100));

    for (int i = 0; i < 2; i++) {
      node.awaitHandled(entity); // the entity schedules the retry after the failed attempt
      node.advanceTime(Duration.ofSeconds(1));
      describe(withPendingTruncate(100, 1, 100));
      expectOsdTruncates(1, 100, i == 0 ? Result.failed(Errno.ENOSPC, "disk") : DONE, DONE);
    }
    end(1, 100);
  }

  @Test
  void pendingTruncateOfSharedFileIsNotAcknowledgedButIsAppliedLater() {
    truncate(100);
    answerProbes();
    begin(100, withPendingTruncate(100, 1, 100));
    expectOsdTruncates(1, 100, DONE, Result.failed(Errno.ENOSPC, "disk"));
    failsWith(Errno.EAGAIN);

    node.awaitHandled(entity);
    node.advanceTime(Duration.ofSeconds(1));
    describe(withPendingTruncate(100, 1, 100));
    expectOsdTruncates(1, 100, DONE, DONE);
    end(1, 100);
  }

  @Test
  void pendingTruncateIsCompletedOnRequest() {
    entity.tell(new FileCommand.FinishCut(answers.ref()));
    describe(withPendingTruncate(700, 1, 0));
    expectOsdTruncates(1, 0, DONE, Result.failed(Errno.EIO, "disk"));
    failsWith(Errno.EIO);

    entity.tell(new FileCommand.FinishCut(answers.ref()));
    describe(withPendingTruncate(700, 1, 0));
    expectOsdTruncates(1, 0, DONE, DONE);
    end(1, 700);
    assertThat(answer()).isEqualTo(described(700, 1));
  }

  @Test
  void oneCompletionAnswersAllWaitersBeforeNextTruncate() {
    for (int i = 0; i < 3; i++) {
      entity.tell(new FileCommand.FinishCut(answers.ref()));
    }
    truncate(100);
    entity.tell(new FileCommand.FinishCut(answers.ref()));

    describe(withPendingTruncate(700, 1, 0));
    expectOsdTruncates(1, 0, DONE, Result.failed(Errno.EIO, "disk"));
    for (int i = 0; i < 4; i++) {
      failsWith(Errno.EIO);
    }

    answerProbes();
    begin(100, described(100, 2));
    assertThat(answer()).isEqualTo(described(100, 2));
  }

  @Test
  void aVolumeThatDoesNotAnswerFailsTheRequest() {
    requestDescription();
    entityProbes.expectVolumeCommand(VolumeCommand.Describe.class);

    node.advanceTime(TIMEOUT);

    failsWith(Errno.EIO);
  }

  @Test
  void requestsBeyondQueueLimitAreRefused() {
    requestDescription();
    VolumeCommand.Describe first = entityProbes.expectVolumeCommand(VolumeCommand.Describe.class);
    for (int i = 0; i < 1_024; i++) {
      requestDescription();
    }

    truncate(0);

    failsWith(Errno.EAGAIN);
    first.replyTo().tell(described(10, 0));
    assertThat(answers.receiveSeveralMessages(1_025, MrcNodeFixture.TIMEOUT))
        .containsOnly(described(10, 0));
  }

  // ---- during a write

  private VolumeCommand.EndTruncate unansweredWrite() {
    requestDescription();
    describe(withPendingTruncate(700, 1, 0));
    expectOsdTruncates(1, 0, DONE, DONE);
    assertThat(answer()).isEqualTo(described(700, 1));
    return entityProbes.expectVolumeCommand(VolumeCommand.EndTruncate.class);
  }

  @Test
  void locksDoNotWaitForAWrite() {
    VolumeCommand.EndTruncate write = unansweredWrite();
    PublishedLocks locks = new PublishedLocks(new HashSet<>(), Set.of());

    entity.tell(new LockUpdate(locks, locks.nextVersion(), Map.of(), 0, Optional.empty(), false));

    node.awaitHandled(entity);
    assertThat(locks.isCurrent()).isTrue();
    write.replyTo().tell(Result.ok(attributes(700, 1)));
  }

  @Test
  void requestsDuringAWriteAreRefusedBeforeTheStashOverflows() {
    VolumeCommand.EndTruncate write = unansweredWrite();
    int excess = 4_096;
    for (int i = 0; i < FileCore.MAX_WAITING + excess; i++) {
      requestDescription();
    }
    for (int i = 0; i < excess; i++) {
      failsWith(Errno.EAGAIN);
    }

    write.replyTo().tell(Result.ok(attributes(700, 1)));
    describe(described(700, 1));

    assertThat(answers.receiveSeveralMessages(FileCore.MAX_WAITING, MrcNodeFixture.TIMEOUT))
        .containsOnly(described(700, 1));
    expectNoOtherVolumeCommand();
  }
}
