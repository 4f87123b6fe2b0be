package io.troupe.mrc.volume;

import static io.troupe.mrc.volume.Asking.ROOT;
import static io.troupe.mrc.volume.Asking.failed;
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
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.CreatedFile;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.TestNode;
import io.troupe.mrc.file.FileEntity;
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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Volume entity over a real journal. */
final class VolumeEntityTest {
  private static final int MAX_PENDING = 80;
  private static final VolumeSettings SETTINGS =
      ServedVolume.settings(MAX_PENDING, 100, MetadataDurability.ALWAYS);
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  @TempDir static Path dir;
  private static TestNode node;

  private ServedVolume volume;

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
    node = TestNode.start(dir, "lsm-journal.query-index = off");
    node.online(ServedVolume.OSD);
    LsmStores.get(node.system())
        .route(id -> Optional.ofNullable(FAILING.get(id)).map(VolumeEntityTest::failing));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @BeforeEach
  void spawn() {
    volume = ServedVolume.waiting(node, SETTINGS);
  }

  @AfterEach
  void kill() {
    volume.close();
  }

  // ---- batches

  @Test
  void changesThatCollectAreCommittedTogetherAndAnsweredInOrder() {
    int files = 80;
    int before = volume.events();
    TestProbe<Result<CreatedFile>> answers = node.probe();
    TestProbe<Result<Done>> made = node.probe();
    // The requests wait for the lease, and then queue up behind the first commit.
    volume.tell(new VolumeCommand.Initialize(ServedVolume.POLICY, made.ref()));
    for (int i = 0; i < files; i++) {
      volume.tell(Asking.create("f" + i, answers.ref()));
    }

    volume.grant();

    made.expectMessage(TestNode.LIMIT, DONE);
    for (int i = 0; i < files; i++) {
      CreatedFile created = answers.receiveMessage(TestNode.LIMIT).orThrow();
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
    TestProbe<Result<CreatedFile>> creates = node.probe();
    TestProbe<Result<Done>> others = node.probe();
    volume.tell(new VolumeCommand.Initialize(ServedVolume.POLICY, others.ref()));
    volume.tell(Asking.create("a", creates.ref()));
    volume.tell(Asking.create("a", creates.ref()));
    volume.tell(new VolumeCommand.Unlink(ROOT, Name.of("a"), others.ref()));
    volume.tell(new VolumeCommand.Unlink(ROOT, Name.of("a"), others.ref()));
    volume.tell(Asking.create("a", creates.ref()));

    volume.grant();

    others.expectMessage(TestNode.LIMIT, DONE);
    assertThat(creates.receiveMessage(TestNode.LIMIT)).isInstanceOf(Result.Ok.class);
    failed(Errno.EEXIST, creates.receiveMessage(TestNode.LIMIT));
    others.expectMessage(TestNode.LIMIT, DONE);
    failed(Errno.ENOENT, others.receiveMessage(TestNode.LIMIT));
    assertThat(creates.receiveMessage(TestNode.LIMIT)).isInstanceOf(Result.Ok.class);
  }

  @Test
  void whatDoesNotFitIntoTheQueueIsRefusedAndChangesNothing() {
    TestProbe<Result<Done>> made = node.probe();
    TestProbe<Result<CreatedFile>> answers = node.probe();
    int more = 20;
    volume.tell(new VolumeCommand.Initialize(ServedVolume.POLICY, made.ref()));
    for (int i = 0; i < MAX_PENDING + more; i++) {
      volume.tell(Asking.create("f" + i, answers.ref()));
    }

    volume.grant();

    List<Result<CreatedFile>> all = new ArrayList<>();
    for (int i = 0; i < MAX_PENDING + more; i++) {
      all.add(answers.receiveMessage(TestNode.LIMIT));
    }
    List<Result<CreatedFile>> refused =
        all.stream().filter(r -> r instanceof Result.Failed<CreatedFile>).toList();
    assertThat(refused).hasSize(more).allSatisfy(r -> failed(Errno.EAGAIN, r));
    VolumeUsage usage = volume.done(VolumeCommand.GetUsage::new);
    assertThat(usage.inodes()).isEqualTo(1 + MAX_PENDING);
    assertThat(volume.lookup("f" + MAX_PENDING)).isInstanceOf(Result.Failed.class);
    volume.file("later");
  }

  @Test
  void aChangeThatFailsWritesNothing() {
    volume.grant();
    volume.initialize();
    int before = volume.events();

    volume.<Done>refused(Errno.ENOENT, r -> new VolumeCommand.Unlink(ROOT, Name.of("nothing"), r));

    assertThat(volume.events()).isEqualTo(before);
  }

  // ---- the journal fails

  @Test
  void aCommitThatFailsIsAnsweredAndThoseBehindItGoOn() {
    volume.grant();
    volume.initialize();
    volume.restartWithoutLease(ServedVolume.NOW);
    nextCommitFails();
    TestProbe<Result<Done>> large = node.probe();
    TestProbe<Result<CreatedFile>> small = node.probe();
    volume.tell(setXattr(large));
    volume.tell(Asking.create("a", small.ref()));
    volume.tell(Asking.create("b", small.ref()));

    volume.grant();

    failed(Errno.EIO, large.receiveMessage(TestNode.LIMIT));
    small.receiveMessage(TestNode.LIMIT).orThrow();
    small.receiveMessage(TestNode.LIMIT).orThrow();
    assertThat(volume.<List<Name>>done(r -> new VolumeCommand.ListXattrs(ROOT, r))).isEmpty();
    large.expectNoMessage(Duration.ZERO);

    // The replacement committer fails too, and still nothing is lost.
    nextCommitFails();
    volume.tell(setXattr(large));
    failed(Errno.EIO, large.receiveMessage(TestNode.LIMIT));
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
  void aRestartFindsEverything() {
    volume.grant();
    volume.initialize();
    long a = volume.file("a");
    volume.<Done>done(
        r -> new VolumeCommand.SetXattr(a, Name.of("user.x"), new byte[] {1, 2}, XattrMode.SET, r));
    volume.<Attributes>done(
        r -> new VolumeCommand.MakeDirectory(ROOT, Name.of("d"), 0700, new Caller(5, 6), r));
    volume.initialize(); // once more, as the DIR may
    Result<?> before = volume.lookup("a");
    VolumeUsage usage = volume.done(VolumeCommand.GetUsage::new);

    volume.restart();

    assertThat(volume.lookup("a")).isEqualTo(before);
    assertThat(volume.lookup("d").orThrow().uid()).isEqualTo(5);
    assertThat(volume.<byte[]>done(r -> new VolumeCommand.GetXattr(a, Name.of("user.x"), r)))
        .containsExactly(1, 2);
    assertThat(volume.<VolumeUsage>done(VolumeCommand.GetUsage::new)).isEqualTo(usage);
    assertThat(volume.file("b")).as("numbers are not used again").isEqualTo(a + 2);
  }

  @Test
  void aStopAnswersWhatWaits() {
    TestProbe<Result<Done>> made = node.probe();
    TestProbe<Result<CreatedFile>> answers = node.probe();
    volume.tell(new VolumeCommand.Initialize(ServedVolume.POLICY, made.ref()));
    volume.tell(Asking.create("a", answers.ref()));
    volume.grant();
    made.expectMessage(TestNode.LIMIT, DONE);

    volume.tell(Asking.create("b", answers.ref()));
    volume.tell(new VolumeEntity.Stop());

    answers.receiveMessage(TestNode.LIMIT).orThrow();
    answers.receiveMessage(TestNode.LIMIT).orThrow();
    answers.expectTerminated(volume.entity(), TestNode.LIMIT);
  }

  // ---- the lease

  @Test
  void nothingIsAnsweredBeforeThereIsALease() {
    TestProbe<Result<VolumeUsage>> usage = node.probe();
    volume.tell(new VolumeCommand.GetUsage(usage.ref()));
    LeaseCommand.Acquire asked =
        volume.around().lease.expectMessageClass(LeaseCommand.Acquire.class, TestNode.LIMIT);
    asked.replyTo().tell(new LeaseReply.Refused(asked.cell(), "another has it", ServedVolume.NOW));
    usage.expectNoMessage(Duration.ofMillis(20));

    node.pass(ServedVolume.LEASE.dividedBy(3));
    volume.grant();

    failed(Errno.ENOENT, usage.receiveMessage(TestNode.LIMIT));
  }

  @Test
  void withALeaseThatEndsThereAreReadsButNoChanges() {
    volume.grant(ServedVolume.NOW.plus(ServedVolume.LEASE));
    volume.initialize();
    node.pass(ServedVolume.LEASE.dividedBy(3));
    volume.grant(ServedVolume.NOW.plusMillis(900));

    volume.<CreatedFile>refused(Errno.EAGAIN, r -> Asking.create("a", r));
    assertThat(volume.<VolumeUsage>done(VolumeCommand.GetUsage::new).inodes()).isEqualTo(1);

    node.pass(ServedVolume.LEASE.dividedBy(3));
    volume.grant(ServedVolume.NOW.plus(ServedVolume.LEASE));
    volume.file("a");
  }

  // ---- removal

  @Test
  void aVolumeIsGoneWhenItsObjectsAre() {
    volume.grant();
    volume.initialize();
    volume.file("a");
    volume.<Done>refused(Errno.EAGAIN, VolumeCommand.Destroy::new);
    ReplicaCommand.Delete delete = volume.deleteAsked();
    volume.<Done>refused(Errno.EBUSY, r -> new VolumeCommand.Initialize(ServedVolume.POLICY, r));
    volume.<CreatedFile>refused(Errno.ENOENT, r -> Asking.create("b", r));

    delete.replyTo().tell(DONE);

    volume.destroyed();
    volume.<VolumeUsage>refused(Errno.ENOENT, VolumeCommand.GetUsage::new);
  }

  // ---- with a real File entity

  @Test
  void whatWasWrittenBeforeATimeWasSetByHandLeavesIt() {
    volume.grant();
    volume.initialize();
    long a = volume.file("a");
    FileTime given = new FileTime(7, 0);
    FileTime before = FileTime.of(ServedVolume.NOW.minusMillis(900));
    FileTime after = FileTime.of(ServedVolume.NOW.plusMillis(1));
    volume.<Attributes>done(
        r -> new VolumeCommand.SetAttributes(a, AttributeChange.NONE.withMtime(given), r));

    Attributes late = volume.done(r -> reported(1, a, before, r));
    assertThat(late.mtime()).isEqualTo(given);
    assertThat(late.sizeBytes()).isEqualTo(100);

    assertThat(volume.<Attributes>done(r -> reported(2, a, after, r)).mtime()).isEqualTo(after);
  }

  /** Returns a size report with a deadline, which shows that the client knows the MRC's clock. */
  private static VolumeCommand reported(
      long number, long inode, FileTime written, ActorRef<Result<Attributes>> replyTo) {
    long until = ChronoUnit.MICROS.between(Instant.EPOCH, ServedVolume.NOW.plusSeconds(9));
    return new VolumeCommand.Once(
        new Attempt(new OperationId(new UUID(1, 1), 0, number), false, 0, until),
        new VolumeCommand.ReportSize(inode, 0, 100, written, false, replyTo));
  }

  @Test
  void noOldByteShowsAfterACutThatFailedAndALongerOne() {
    volume.grant();
    volume.initialize();
    long a = volume.file("a");
    FileId file = new FileId(volume.partition().volume(), a);
    ActorRef<FileCommand> files =
        node.kit()
            .spawn(
                FileEntity.create(
                    file,
                    volume.around().entities(volume.entity()),
                    Duration.ofSeconds(5),
                    () -> new Epoch(1)));
    TestProbe<Result<FileDescription>> answers = node.probe();

    ActorRef<SessionEvent> session = node.<SessionEvent>probe().ref();
    files.tell(new FileCommand.Truncate(attempt(1), 0, Optional.of(session), 0, answers.ref()));
    cut(0, 0).replyTo().tell(DONE); // the probe
    cut(1, 0).replyTo().tell(Result.failed(Errno.EIO, "disk"));
    assertThat(answers.receiveMessage(TestNode.LIMIT).orThrow().truncatePending()).isTrue();

    files.tell(new FileCommand.Truncate(attempt(2), 8_000, Optional.of(session), 0, answers.ref()));
    cut(1, 0).replyTo().tell(Result.failed(Errno.EIO, "disk"));
    cut(0, 0).replyTo().tell(DONE);
    cut(2, 0).replyTo().tell(DONE);

    assertThat(answers.receiveMessage(TestNode.LIMIT).orThrow().attributes().sizeBytes())
        .isEqualTo(8_000);
    node.kill(files);
  }

  private static Attempt attempt(long number) {
    return new Attempt(new OperationId(new UUID(9, 9), 0, number), false);
  }

  private ReplicaCommand.Truncate cut(int epoch, long size) {
    ShardingEnvelope<ReplicaCommand> e = volume.around().replicaGets();
    ReplicaCommand.Truncate t = (ReplicaCommand.Truncate) e.message();
    assertThat(t.truncateEpoch()).isEqualTo(epoch);
    assertThat(t.sizeBytes()).isEqualTo(size);
    return t;
  }
}
