package io.troupe.mrc.volume;

import static io.troupe.mrc.volume.BlockingVolumeClient.ROOT;
import static io.troupe.mrc.volume.BlockingVolumeClient.assertFailed;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.VolumeCommandFixtures;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Volume entity over a real journal. */
final class VolumeEntityTest {
  private static final int MAX_PENDING = 80;
  private static final MrcSettings SETTINGS =
      VolumeEntityFixture.settings(MAX_PENDING, MetadataDurability.ALWAYS);
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;

  @AutoClose private VolumeEntityFixture volume;

  /** The number of upcoming commits that fail, by persistence id. */
  private static final Map<String, AtomicInteger> FAILING = new ConcurrentHashMap<>();

  private static CommitRoute failing(AtomicInteger left) {
    return new CommitRoute() {
      @Override
      public CompletionStage<Long> commit(WriteBatch batch) {
        return left.getAndDecrement() > 0
            ? CompletableFuture.failedFuture(new IllegalStateException("no luck"))
            : node.store().commit(batch, Durability.SYNC);
      }

      @Override
      public CompletionStage<Long> commit(WriteBatch batch, long epoch) {
        return commit(batch);
      }
    };
  }

  private void nextCommitFails() {
    FAILING.put("Volume|" + volume.partition(), new AtomicInteger(1));
  }

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir, "lsm-journal.query-index = off");
    node.online(VolumeEntityFixture.OSD);
    LsmStores.get(node.system())
        .route(id -> Optional.ofNullable(FAILING.get(id)).map(VolumeEntityTest::failing));
  }

  @BeforeEach
  void spawn() {
    volume = VolumeEntityFixture.waiting(node, SETTINGS);
  }

  // ---- batches

  @Test
  void queuedChangesAreBatchedAndAnsweredInOrder() {
    int files = 80;
    int before = volume.events();
    TestProbe<Result<CreateFileReply>> answers = node.probe();
    TestProbe<Result<Done>> made = node.probe();
    // The requests wait for the lease, and then queue up behind the first commit.
    volume.tell(new VolumeCommand.Initialize(VolumeEntityFixture.POLICY, made.ref()));
    for (int i = 0; i < files; i++) {
      volume.tell(BlockingVolumeClient.create("f" + i, answers.ref()));
    }

    volume.grantLease();

    made.expectMessage(MrcNodeFixture.TIMEOUT, DONE);
    for (int i = 0; i < files; i++) {
      CreateFileReply created = answers.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow();
      assertThat(created.created()).isTrue();
      assertThat(created.file().attributes().inode()).isEqualTo(ROOT + 1 + i);
      assertThat(volume.lookup("f" + i)).isEqualTo(Result.ok(created.file().attributes()));
    }
    assertThat(volume.events() - before).isBetween(1, 4);
    volume.file("last");
    answers.expectNoMessage(Duration.ZERO);
  }

  @Test
  void aChangeOfABatchSeesThoseBeforeIt() {
    TestProbe<Result<CreateFileReply>> creates = node.probe();
    TestProbe<Result<Done>> others = node.probe();
    volume.tell(new VolumeCommand.Initialize(VolumeEntityFixture.POLICY, others.ref()));
    volume.tell(BlockingVolumeClient.create("a", creates.ref()));
    volume.tell(BlockingVolumeClient.create("a", creates.ref()));
    volume.tell(new VolumeCommand.Unlink(ROOT, Name.of("a"), others.ref()));
    volume.tell(new VolumeCommand.Unlink(ROOT, Name.of("a"), others.ref()));
    volume.tell(BlockingVolumeClient.create("a", creates.ref()));

    volume.grantLease();

    others.expectMessage(MrcNodeFixture.TIMEOUT, DONE);
    assertThat(creates.receiveMessage(MrcNodeFixture.TIMEOUT)).isInstanceOf(Result.Ok.class);
    assertFailed(Errno.EEXIST, creates.receiveMessage(MrcNodeFixture.TIMEOUT));
    others.expectMessage(MrcNodeFixture.TIMEOUT, DONE);
    assertFailed(Errno.ENOENT, others.receiveMessage(MrcNodeFixture.TIMEOUT));
    assertThat(creates.receiveMessage(MrcNodeFixture.TIMEOUT)).isInstanceOf(Result.Ok.class);
  }

  @Test
  void queueOverflowIsRefusedWithoutEffect() {
    TestProbe<Result<Done>> made = node.probe();
    TestProbe<Result<CreateFileReply>> answers = node.probe();
    int more = 20;
    volume.tell(new VolumeCommand.Initialize(VolumeEntityFixture.POLICY, made.ref()));
    for (int i = 0; i < MAX_PENDING + more; i++) {
      volume.tell(BlockingVolumeClient.create("f" + i, answers.ref()));
    }

    volume.grantLease();

    List<Result<CreateFileReply>> all = new ArrayList<>();
    for (int i = 0; i < MAX_PENDING + more; i++) {
      all.add(answers.receiveMessage(MrcNodeFixture.TIMEOUT));
    }
    List<Result<CreateFileReply>> refused =
        all.stream().filter(r -> r instanceof Result.Failed<CreateFileReply>).toList();
    assertThat(refused).hasSize(more).allSatisfy(r -> assertFailed(Errno.EAGAIN, r));
    VolumeUsage usage = volume.askOk(VolumeCommand.GetUsage::new);
    assertThat(usage.inodes()).isEqualTo(1 + MAX_PENDING);
    assertThat(volume.lookup("f" + MAX_PENDING)).isInstanceOf(Result.Failed.class);
    volume.file("later");
  }

  @Test
  void aChangeThatFailsWritesNothing() {
    volume.grantLease();
    volume.initialize();
    int before = volume.events();

    volume.<Done>assertRefused(
        Errno.ENOENT, r -> new VolumeCommand.Unlink(ROOT, Name.of("nothing"), r));

    assertThat(volume.events()).isEqualTo(before);
  }

  // ---- the journal fails

  @Test
  void failedCommitIsReportedAndLaterChangesProceed() {
    volume.grantLease();
    volume.initialize();
    volume.restartWithoutLease(VolumeEntityFixture.NOW);
    nextCommitFails();
    TestProbe<Result<Done>> large = node.probe();
    TestProbe<Result<CreateFileReply>> small = node.probe();
    volume.tell(setXattr(large));
    volume.tell(BlockingVolumeClient.create("a", small.ref()));
    volume.tell(BlockingVolumeClient.create("b", small.ref()));

    volume.grantLease();

    assertFailed(Errno.EIO, large.receiveMessage(MrcNodeFixture.TIMEOUT));
    small.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow();
    small.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow();
    assertThat(volume.<List<Name>>askOk(r -> new VolumeCommand.ListXattrs(ROOT, r))).isEmpty();
    large.expectNoMessage(Duration.ZERO);

    // The replacement committer fails too, and still nothing is lost.
    nextCommitFails();
    volume.tell(setXattr(large));
    assertFailed(Errno.EIO, large.receiveMessage(MrcNodeFixture.TIMEOUT));
    volume.file("c");
    volume.restart();
    for (String name : List.of("a", "b", "c")) {
      assertThat(volume.lookup(name)).isInstanceOf(Result.Ok.class);
    }
  }

  private static VolumeCommand setXattr(TestProbe<Result<Done>> replyTo) {
    return new VolumeCommand.SetXattr(
        ROOT, Name.of("user.a"), new byte[9], XattrMode.SET, replyTo.ref());
  }

  // ---- restarts

  @Test
  void stateSurvivesRestart() {
    volume.grantLease();
    volume.initialize();
    long a = volume.file("a");
    volume.<Done>askOk(
        r -> new VolumeCommand.SetXattr(a, Name.of("user.x"), new byte[] {1, 2}, XattrMode.SET, r));
    volume.<Attributes>askOk(
        r -> new VolumeCommand.MakeDirectory(ROOT, Name.of("d"), 0700, new Caller(5, 6), r));
    volume.initialize(); // once more, as the DIR may
    Result<?> before = volume.lookup("a");
    VolumeUsage usage = volume.askOk(VolumeCommand.GetUsage::new);

    volume.restart();

    assertThat(volume.lookup("a")).isEqualTo(before);
    assertThat(volume.lookup("d").orThrow().uid()).isEqualTo(5);
    assertThat(volume.<byte[]>askOk(r -> new VolumeCommand.GetXattr(a, Name.of("user.x"), r)))
        .containsExactly(1, 2);
    assertThat(volume.<VolumeUsage>askOk(VolumeCommand.GetUsage::new)).isEqualTo(usage);
    assertThat(volume.file("b")).as("numbers are not used again").isEqualTo(a + 2);
  }

  @Test
  void stopAnswersPendingRequests() {
    TestProbe<Result<Done>> made = node.probe();
    TestProbe<Result<CreateFileReply>> answers = node.probe();
    volume.tell(new VolumeCommand.Initialize(VolumeEntityFixture.POLICY, made.ref()));
    volume.tell(BlockingVolumeClient.create("a", answers.ref()));
    volume.grantLease();
    made.expectMessage(MrcNodeFixture.TIMEOUT, DONE);

    volume.tell(BlockingVolumeClient.create("b", answers.ref()));
    volume.tell(new VolumeEntity.Stop());

    answers.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow();
    answers.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow();
    answers.expectTerminated(volume.entity(), MrcNodeFixture.TIMEOUT);
  }

  // ---- the lease

  @Test
  void nothingIsAnsweredBeforeThereIsALease() {
    TestProbe<Result<VolumeUsage>> usage = node.probe();
    volume.tell(new VolumeCommand.GetUsage(usage.ref()));
    LeaseCommand.Acquire asked =
        volume
            .probes()
            .lease
            .expectMessageClass(LeaseCommand.Acquire.class, MrcNodeFixture.TIMEOUT);
    asked
        .replyTo()
        .tell(new LeaseReply.Refused(asked.cell(), "another has it", VolumeEntityFixture.NOW));
    node.awaitHandled(volume.entity()); // the renewal timer starts after the first request
    usage.expectNoMessage(Duration.ofMillis(20));

    node.advanceTime(VolumeEntityFixture.LEASE.dividedBy(3));
    volume.grantLease();

    assertFailed(Errno.ENOENT, usage.receiveMessage(MrcNodeFixture.TIMEOUT));
  }

  @Test
  void expiringLeaseAllowsReadsButNoChanges() {
    volume.grantLease(VolumeEntityFixture.NOW.plus(VolumeEntityFixture.LEASE));
    volume.initialize();
    node.advanceTime(VolumeEntityFixture.LEASE.dividedBy(3));
    volume.grantLease(VolumeEntityFixture.NOW.plusMillis(900));

    volume.<CreateFileReply>assertRefused(Errno.EAGAIN, r -> BlockingVolumeClient.create("a", r));
    assertThat(volume.<VolumeUsage>askOk(VolumeCommand.GetUsage::new).inodes()).isEqualTo(1);

    node.advanceTime(VolumeEntityFixture.LEASE.dividedBy(3));
    volume.grantLease(VolumeEntityFixture.NOW.plus(VolumeEntityFixture.LEASE));
    volume.file("a");
  }

  // ---- removal

  @Test
  void removalCompletesWhenObjectsAreDeleted() {
    volume.grantLease();
    volume.initialize();
    volume.file("a");
    volume.<Done>assertRefused(Errno.EAGAIN, VolumeCommand.Destroy::new);
    ReplicaCommand.Delete delete = volume.expectDelete();
    volume.<Done>assertRefused(
        Errno.EBUSY, r -> new VolumeCommand.Initialize(VolumeEntityFixture.POLICY, r));
    volume.<CreateFileReply>assertRefused(Errno.ENOENT, r -> BlockingVolumeClient.create("b", r));

    delete.replyTo().tell(DONE);

    volume.destroy();
    volume.<VolumeUsage>assertRefused(Errno.ENOENT, VolumeCommand.GetUsage::new);
  }

  // ---- with a real File entity

  @Test
  void earlierWriteKeepsExplicitMtime() {
    volume.grantLease();
    volume.initialize();
    long a = volume.file("a");
    FileTime given = new FileTime(7, 0);
    FileTime before = FileTime.of(VolumeEntityFixture.NOW.minusMillis(900));
    FileTime after = FileTime.of(VolumeEntityFixture.NOW.plusMillis(1));
    volume.<Attributes>askOk(
        r -> new VolumeCommand.SetAttributes(a, AttributeChange.NONE.withMtime(given), r));

    Attributes late = volume.askOk(r -> reported(1, a, before, r));
    assertThat(late.mtime()).isEqualTo(given);
    assertThat(late.sizeBytes()).isEqualTo(100);

    assertThat(volume.<Attributes>askOk(r -> reported(2, a, after, r)).mtime()).isEqualTo(after);
  }

  /** Returns a size report with a deadline, which shows that the client knows the MRC's clock. */
  private static VolumeCommand reported(
      long number, long inode, FileTime written, ActorRef<Result<Attributes>> replyTo) {
    long until = ChronoUnit.MICROS.between(Instant.EPOCH, VolumeEntityFixture.NOW.plusSeconds(9));
    return new VolumeCommand.Once(
        VolumeCommandFixtures.attempt(new OperationId(new UUID(1, 1), 0, number), false, 0, until),
        VolumeCommandFixtures.reportSize(inode, 0, 100, written, false, replyTo));
  }

  @Test
  void extensionAfterFailedTruncateExposesNoOldData() {
    volume.grantLease();
    volume.initialize();
    long a = volume.file("a");
    ActorRef<FileCommand> files = volume.startFile(a);
    TestProbe<Result<AttributesAndLayout>> answers = node.probe();

    ActorRef<SessionEvent> session = node.<SessionEvent>probe().ref();
    files.tell(
        new FileCommand.Truncate(
            attempt(1), 0, Optional.of(session), 0, answers.ref(), Optional.empty(), 0, true));
    expectOsdTruncate(0, 0).replyTo().tell(DONE); // the probe
    expectOsdTruncate(1, 0).replyTo().tell(Result.failed(Errno.EIO, "disk"));
    assertThat(answers.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow().truncatePending()).isTrue();

    files.tell(
        new FileCommand.Truncate(
            attempt(2), 8_000, Optional.of(session), 0, answers.ref(), Optional.empty(), 0, true));
    expectOsdTruncate(1, 0).replyTo().tell(Result.failed(Errno.EIO, "disk"));
    expectOsdTruncate(0, 0).replyTo().tell(DONE);
    expectOsdTruncate(2, 0).replyTo().tell(DONE);

    assertThat(answers.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow().attributes().sizeBytes())
        .isEqualTo(8_000);
    node.kill(files);
  }

  private static RequestAttemptContext attempt(long number) {
    return VolumeCommandFixtures.attempt(new OperationId(new UUID(9, 9), 0, number), false);
  }

  private ReplicaCommand.Truncate expectOsdTruncate(int epoch, long size) {
    ShardingEnvelope<ReplicaCommand> e = volume.probes().expectReplicaCommand();
    ReplicaCommand.Truncate t = (ReplicaCommand.Truncate) e.message();
    assertThat(t.truncateEpoch()).isEqualTo(epoch);
    assertThat(t.sizeBytes()).isEqualTo(size);
    return t;
  }
}
