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
import io.troupe.actors.id.MasterEpoch;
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
import io.troupe.sharding.Entities;
import io.troupe.sharding.ShardedEntityIds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final OsdId FIRST = new OsdId(new UUID(7, 1));
  private static final OsdId SECOND = new OsdId(new UUID(7, 2));
  private static final ReplicaLocation REPLICA =
      new ReplicaLocation(new StripingPolicy(4096, 2), List.of(FIRST, SECOND));
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;
  private static int files;

  private EntityProbes entityProbes;
  private Entities entities;
  private FileId file;
  private ActorRef<FileCommand> entity;
  private TestProbe<Result<AttributesAndLayout>> answers;
  private TestProbe<Result<Done>> closes;
  private TestProbe<SessionEvent> session;

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir);
  }

  @BeforeEach
  void spawn() {
    entityProbes = new EntityProbes(node);
    entities = entityProbes.entities();
    file = new FileId(new VolumeId(new UUID(3, 3)), 100 + ++files);
    entity = entity();
    answers = node.probe();
    closes = node.probe();
    session = node.probe();
  }

  private ActorRef<FileCommand> entity() {
    return node.kit().spawn(FileEntity.create(file, entities, TIMEOUT, () -> new MasterEpoch(1)));
  }

  private void restart() {
    node.kill(entity);
    entity = entity();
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

  private void requestOpen(TestProbe<SessionEvent> opener) {
    entity.tell(new FileCommand.Open(opener.ref(), Optional.empty(), answers.ref()));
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

  private void opened(TestProbe<SessionEvent> opener) {
    requestOpen(opener);
    describe(described(10, 0));
    assertThat(answer()).isEqualTo(described(10, 0));
  }

  private void close(TestProbe<SessionEvent> holder) {
    entity.tell(new FileCommand.Close(holder.ref(), closes.ref()));
    closes.expectMessage(MrcNodeFixture.TIMEOUT, DONE);
  }

  private void reportOpens(int opens) {
    entity.tell(new FileCommand.Reopened(session.ref(), opens, closes.ref()));
    closes.expectMessage(MrcNodeFixture.TIMEOUT, DONE);
  }

  private void unlinked() {
    entity.tell(new FileCommand.Unlinked());
  }

  /** Expects the entity to release the inode and stop. */
  private void released() {
    VolumeCommand.ReleaseOrphan r =
        entityProbes.expectVolumeCommand(VolumeCommand.ReleaseOrphan.class);
    assertThat(r.inode()).isEqualTo(file.inode());
    r.replyTo().tell(DONE);
    closes.expectTerminated(entity, MrcNodeFixture.TIMEOUT);
  }

  /**
   * Verifies that no release was sent, by checking that a new request is the Volume's next message.
   */
  private void notReleased() {
    TestProbe<SessionEvent> other = node.probe();
    requestOpen(other);
    describe(Result.failed(Errno.EIO));
    failsWith(Errno.EIO);
  }

  // ---- open counts

  @Test
  void anUnlinkedFileThatNobodyHoldsIsReleased() {
    unlinked();
    released();
  }

  @Test
  void anUnlinkedFileIsReleasedAtTheLastClose() {
    TestProbe<SessionEvent> other = node.probe();
    opened(session);
    opened(session);
    opened(other);
    unlinked();
    notReleased();

    close(session);
    notReleased();
    close(other);
    notReleased();
    close(session);

    released();
  }

  @Test
  void aFileWithANameIsNotReleasedAtTheLastClose() {
    opened(session);
    close(session);

    notReleased();
  }

  /** Reports a migration, and confirms it when the entity checks that the report is current. */
  private void moved(OsdId to, TestProbe<Result<FileLocationUpdateAck>> osd) {
    entity.tell(new FileCommand.Moved(FIRST, osd.ref()));
    describe(described(0, 0));
    ReplicaCommand.Move asked = (ReplicaCommand.Move) entityProbes.expectReplicaCommand().message();
    assertThat(asked.to()).isEmpty();
    asked.replyTo().tell(Result.ok(new FileMigrationProgress(Optional.of(to), true, 0)));
    VolumeCommand.Relocate r = entityProbes.expectVolumeCommand(VolumeCommand.Relocate.class);
    assertThat(r).isEqualTo(new VolumeCommand.Relocate(file.inode(), 1, FIRST, to, r.replyTo()));
    r.replyTo().tell(Result.ok(new FileLocationUpdateAck(false)));
  }

  @Test
  void sourceOsdMayDropRedirectAfterLastClose() {
    OsdId third = OsdId.ofSet(3);
    TestProbe<Result<FileLocationUpdateAck>> osd = node.probe();
    opened(session);

    moved(third, osd);
    osd.expectMessage(MrcNodeFixture.TIMEOUT, Result.ok(new FileLocationUpdateAck(true)));
    close(session);
    moved(third, osd);

    osd.expectMessage(MrcNodeFixture.TIMEOUT, Result.ok(new FileLocationUpdateAck(false)));
  }

  @Test
  void staleMigrationNoticeIsIgnored() {
    TestProbe<Result<FileLocationUpdateAck>> osd = node.probe();
    entity.tell(new FileCommand.Moved(FIRST, osd.ref()));
    describe(described(0, 0));
    ReplicaCommand.Move asked = (ReplicaCommand.Move) entityProbes.expectReplicaCommand().message();
    asked.replyTo().tell(Result.ok(new FileMigrationProgress(Optional.empty(), false, 0)));

    assertThat(osd.receiveMessage(MrcNodeFixture.TIMEOUT)).isInstanceOf(Result.Failed.class);
    notReleased();
  }

  @Test
  void extraCloseDoesNotAffectOtherSessions() {
    TestProbe<SessionEvent> other = node.probe();
    opened(other);
    close(session);
    unlinked();
    close(session);

    notReleased();
    close(other);
    released();
  }

  @Test
  void retriedOpenCountsOnce() {
    Optional<OperationId> operation = Optional.of(attempt.operation());
    for (int i = 0; i < 2; i++) {
      entity.tell(new FileCommand.Open(session.ref(), operation, answers.ref()));
      describe(described(10, 0));
      assertThat(answer()).isEqualTo(described(10, 0));
    }
    unlinked();
    notReleased();

    close(session);

    released();
  }

  @Test
  void retriedOpenCountsAfterFailedAttempt() {
    Optional<OperationId> operation = Optional.of(attempt.operation());
    for (int i = 0; i < 2; i++) {
      entity.tell(new FileCommand.Open(session.ref(), operation, answers.ref()));
    }
    describe(Result.failed(Errno.EAGAIN, "the disk hangs"));
    failsWith(Errno.EAGAIN);
    describe(described(10, 0));
    assertThat(answer()).isEqualTo(described(10, 0));

    unlinked();
    notReleased();

    close(session);
    released();
  }

  @Test
  void repeatedOpenReportCountsOnce() {
    opened(session);
    reportOpens(2);
    reportOpens(2);
    reportOpens(1);
    unlinked();
    close(session);
    notReleased();

    close(session);

    released();
  }

  @Test
  void sessionEndReleasesReportedOpens() {
    reportOpens(3);
    unlinked();
    notReleased();

    session.stop();

    released();
  }

  @Test
  void reportedOpenOfUnlinkedFileSurvivesCrash() {
    unlinked();
    entityProbes
        .expectVolumeCommand(VolumeCommand.ReleaseOrphan.class)
        .replyTo()
        .tell(Result.failed(Errno.EAGAIN, "not yet"));
    reportOpens(1);
    notReleased();

    restart();

    unlinked();
    notReleased();
    close(session);
    released();
  }

  @Test
  void failedOpenIsNotCounted() {
    requestOpen(session);
    describe(Result.failed(Errno.EIO, "no luck"));
    failsWith(Errno.EIO);

    unlinked();

    released();
  }

  @Test
  void anOpenThatFailsAfterTheUnlinkReleases() {
    requestOpen(session);
    unlinked();
    describe(Result.failed(Errno.ENOENT));
    failsWith(Errno.ENOENT);

    released();
  }

  @Test
  void openInProgressHoldsTheFile() {
    requestOpen(session);
    VolumeCommand.Describe d = entityProbes.expectVolumeCommand(VolumeCommand.Describe.class);
    unlinked();
    d.replyTo().tell(described(10, 0));
    assertThat(answer()).isEqualTo(described(10, 0));
    notReleased();

    close(session);

    released();
  }

  @Test
  void sessionEndReleasesItsOpens() {
    TestProbe<SessionEvent> other = node.probe();
    opened(session);
    opened(session);
    opened(other);
    unlinked();
    notReleased();

    session.stop();
    close(other);

    released();
  }

  @Test
  void failedReleaseIsRetriedOnNextUnlinkNotice() {
    unlinked();
    entityProbes
        .expectVolumeCommand(VolumeCommand.ReleaseOrphan.class)
        .replyTo()
        .tell(Result.failed(Errno.EIO, "no luck"));

    unlinked();

    released();
  }

  // ---- restarts

  @Test
  void opensOfUnlinkedFileSurviveCrash() {
    TestProbe<SessionEvent> other = node.probe();
    opened(session);
    opened(session);
    opened(other);
    unlinked();
    close(other);
    notReleased();

    restart();

    unlinked();
    notReleased();
    close(session);
    notReleased();
    close(session);
    released();
  }

  @Test
  void openAfterUnlinkSurvivesCrash() {
    opened(session);
    unlinked();
    opened(session);
    close(session);
    TestProbe<SessionEvent> other = node.probe();
    opened(other);
    close(session);
    notReleased();

    restart();

    unlinked();
    notReleased();
    close(other);
    released();
  }

  @Test
  void opensOfEndedSessionAreDroppedAfterCrash() {
    opened(session);
    unlinked();
    notReleased();
    node.kill(entity);
    session.stop();

    entity = entity();
    unlinked();

    released();
  }

  @Test
  void opensSurvivePassivation() {
    opened(session);
    entity.tell(new FileEntity.Stop());
    closes.expectTerminated(entity, MrcNodeFixture.TIMEOUT);
    entity = entity();

    unlinked();
    notReleased();
    close(session);

    released();
  }

  @Test
  void releaseClearsPersistedOpens() {
    opened(session);
    unlinked();
    notReleased();
    close(session);
    released();

    entity = entity();
    unlinked();

    released();
  }

  @Test
  void pendingRequestsAreAnsweredBeforeStop() {
    TestProbe<SessionEvent> other = node.probe();
    requestOpen(session);
    requestOpen(other);
    entity.tell(new FileEntity.Stop());

    describe(Result.failed(Errno.EIO));
    failsWith(Errno.EIO);
    describe(described(10, 0));
    assertThat(answer()).isEqualTo(described(10, 0));
    closes.expectTerminated(entity, MrcNodeFixture.TIMEOUT);

    entity = entity();
    unlinked();
    notReleased();
    close(other);
    released();
  }

  // ---- truncates

  private final RequestAttemptContext attempt =
      new RequestAttemptContext(new OperationId(new UUID(9, 9), 0, 1), false);

  private void truncate(long size) {
    entity.tell(
        new FileCommand.Truncate(
            attempt, size, Optional.of(session.ref()), 0, answers.ref(), Optional.empty(), 0));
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
    notReleased();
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
    notReleased(); // the Volume got no further request
  }

  @Test
  void truncateCommittedBeforeOsdOutageSucceeds() {
    RequestAttemptContext again = new RequestAttemptContext(attempt.operation(), true);
    for (boolean wasCommitted : new boolean[] {false, true}) {
      entity.tell(
          new FileCommand.Truncate(
              again, 100, Optional.empty(), 0, answers.ref(), Optional.empty(), 0));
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
  void aVolumeThatDoesNotAnswerFailsTheOpen() {
    requestOpen(session);
    entityProbes.expectVolumeCommand(VolumeCommand.Describe.class);

    node.advanceTime(TIMEOUT);

    failsWith(Errno.EIO);
    unlinked();
    released();
  }

  @Test
  void anOpenWaitsForTheTruncateBefore() {
    truncate(100);
    requestOpen(session);
    answerProbes();
    begin(100, withPendingTruncate(100, 1, 100));
    expectOsdTruncates(1, 100, DONE, DONE);
    end(1, 100);
    describe(described(100, 1));

    assertThat(answer()).isEqualTo(described(100, 1));
    assertThat(answer()).isEqualTo(described(100, 1));
  }

  @Test
  void requestsBeyondQueueLimitAreRefusedAndNotCounted() {
    TestProbe<Result<AttributesAndLayout>> refused = node.probe();
    requestOpen(session);
    VolumeCommand.Describe first = entityProbes.expectVolumeCommand(VolumeCommand.Describe.class);
    for (int i = 0; i < 1_024; i++) {
      requestOpen(session);
    }

    entity.tell(new FileCommand.Open(session.ref(), Optional.empty(), refused.ref()));
    entity.tell(
        new FileCommand.Truncate(
            attempt, 0, Optional.of(session.ref()), 0, refused.ref(), Optional.empty(), 0));

    for (int i = 0; i < 2; i++) {
      assertThat(refused.receiveMessage(MrcNodeFixture.TIMEOUT))
          .isInstanceOfSatisfying(
              Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EAGAIN));
    }
    first.replyTo().tell(described(10, 0));
    answer();
    for (int i = 0; i < 1_024; i++) {
      describe(described(10, 0));
      answer();
    }
    unlinked();
    for (int i = 0; i < 1_025; i++) {
      close(session);
    }
    released();
  }
}
