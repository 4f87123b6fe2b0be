package io.troupe.mrc.read;

import static io.troupe.mrc.volume.BlockingVolumeClient.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import io.troupe.mrc.namespace.TransactionCommitRecord;
import io.troupe.mrc.namespace.UncommittedRecordOverlay;
import io.troupe.mrc.volume.BlockingVolumeClient;
import io.troupe.testkit.TestConditionPoller;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests relaxed reads on a member while another node is the master, or none is. */
final class StaleReadInterceptorTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration ANY = VolumeCommand.Relaxed.ANY_AGE;

  /** An entry in the root whose inode is in another partition. */
  private static final Name REMOTE_NAME = Name.of("there");

  private static final Attributes REMOTE_INODE =
      new Attributes(
          (1L << 48) + 1, 040755, 0, 2, 0, 0, 0, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH);

  /** A remote partition whose replica is one second stale. */
  private record StubRemotePartitions(Duration maxAge)
      implements DirectoryEntryResolver.RemotePartitions {
    private Result<Attributes> answer() {
      return maxAge.compareTo(SECOND) < 0
          ? Result.failed(Errno.EAGAIN, "too old")
          : Result.ok(REMOTE_INODE);
    }

    @Override
    public void forward(PartitionId partition, VolumeCommand.Read read) {
      assertThat(partition.number()).isEqualTo(1);
      ((VolumeCommand.Follow) read).replyTo().tell(answer());
    }

    @Override
    public CompletionStage<Result<List<Attributes>>> attributes(
        PartitionId partition, List<Long> inodes) {
      assertThat(inodes).containsExactly(REMOTE_INODE.inode());
      return CompletableFuture.completedFuture(answer().map(List::of));
    }
  }

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;
  private static int volumes;

  /** The local log position; negative if the records are not a valid state. */
  private volatile long position;

  private volatile boolean damaged;

  private volatile boolean master;
  private final AtomicLong nanos = new AtomicLong(Duration.ofHours(1).toNanos());
  private final BlockingQueue<CompletableFuture<Result<Long>>> polls = new LinkedBlockingQueue<>();
  private TestProbe<VolumeCommand> volume;
  private ActorRef<VolumeCommand> entity;
  private BlockingVolumeClient blockingVolumeClient;

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir);
  }

  @BeforeEach
  void spawn() {
    PartitionId partition = new PartitionId(new VolumeId(new UUID(6, ++volumes)), 0);
    LsmMetadataReader records = new LsmMetadataReader(node.store(), partition);
    UncommittedRecordOverlay made = new UncommittedRecordOverlay(records);
    NamespaceWriter change =
        new NamespaceWriter(partition, made, new FileTime(1, 0), i -> Result.failed(Errno.ENOSPC));
    change.lifecycle().initialize(new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0));
    change
        .decide(
            new TransactionId(1, 0, 1),
            Optional.empty(),
            List.of(
                new TransactionParticipantOperation.Entry(
                    ROOT, REMOTE_NAME, 0, REMOTE_INODE.inode(), 1)),
            new TransactionCommitRecord(List.of()),
            new ReplyCacheEntry.Value(0, false))
        .orThrow();
    WriteBatch batch = new WriteBatch();
    made.forEach(
        (table, key, value) -> batch.put(node.store().index(table.index()), key, value.get()));
    node.store().commitAndWait(batch, Durability.SYNC);
    volume = node.probe();
    entity =
        node.kit()
            .spawn(
                StaleReadInterceptor.intercept(
                    Behaviors.receiveMessage(
                        command -> {
                          volume.ref().tell(command);
                          return Behaviors.same();
                        }),
                    partition,
                    node.store(),
                    reader -> position(),
                    () -> master,
                    () -> {
                      CompletableFuture<Result<Long>> question = new CompletableFuture<>();
                      polls.add(question);
                      return question;
                    },
                    StubRemotePartitions::new,
                    nanos::get));
    blockingVolumeClient = new BlockingVolumeClient(node, entity);
  }

  @AfterEach
  void kill() {
    node.kill(entity);
  }

  private Result<Attributes> read(Duration maxAge) {
    return blockingVolumeClient.ask(
        r -> new VolumeCommand.Relaxed(maxAge, new VolumeCommand.GetAttributes(ROOT, r)));
  }

  private void answered(Duration maxAge) {
    assertThat(read(maxAge).orThrow().inode()).isEqualTo(ROOT);
  }

  private void refused(Duration maxAge) {
    BlockingVolumeClient.assertFailed(Errno.EAGAIN, read(maxAge));
  }

  private CompletableFuture<Result<Long>> nextPoll() throws InterruptedException {
    return Objects.requireNonNull(
        polls.poll(MrcNodeFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS),
        "the master is not asked");
  }

  /** Returns the poll that follows the retry delay. */
  private CompletableFuture<Result<Long>> retriedPoll() {
    return node.<Done>probe()
        .awaitAssert(
            MrcNodeFixture.TIMEOUT,
            () -> {
              node.advanceTime(SECOND);
              return Objects.requireNonNull(polls.poll(), "the master is not asked again");
            });
  }

  /** Retries the read, which may overtake the master's reply in the entity's mailbox. */
  private void eventuallyAnswered(Duration maxAge) {
    node.<Done>probe()
        .awaitAssert(
            MrcNodeFixture.TIMEOUT,
            () -> {
              answered(maxAge);
              return Done.DONE;
            });
  }

  @Test
  void masterServesReadsAndReportsItsPosition() {
    master = true;
    position = 12;

    answered(Duration.ZERO);

    assertThat(blockingVolumeClient.<Long>askOk(VolumeCommand.GetPosition::new)).isEqualTo(12);
    assertThat(polls).isEmpty();
  }

  @Test
  void formerMasterKnowsItsStalenessWithoutPolling() {
    master = true;
    answered(Duration.ZERO);

    master = false;
    nanos.addAndGet(SECOND.toNanos());

    answered(SECOND);
    refused(SECOND.minusNanos(1));
  }

  @Test
  void readsOfAnyAgeWorkWithoutMaster() {
    answered(ANY);
    refused(SECOND);
    blockingVolumeClient.<Long>assertRefused(Errno.EAGAIN, VolumeCommand.GetPosition::new);
  }

  @Test
  void replicaIsFreshOnceItReachesMasterPosition() throws InterruptedException {
    position = 6;
    refused(SECOND);
    nextPoll().complete(Result.ok(7L));
    refused(SECOND);

    position = 7;

    eventuallyAnswered(SECOND);
    nanos.addAndGet(SECOND.toNanos() + 1);
    refused(SECOND);
    answered(SECOND.plusMillis(1));
  }

  /** The poll in flight may predate a change that the reader must see. */
  @Test
  void readDuringPollTriggersAnotherPoll() throws InterruptedException {
    refused(SECOND);
    CompletableFuture<Result<Long>> first = nextPoll();
    nanos.addAndGet(SECOND.toNanos());
    refused(Duration.ofMillis(1));

    first.complete(Result.ok(0L));
    nextPoll().complete(Result.ok(0L));

    eventuallyAnswered(Duration.ofMillis(1));
  }

  /** The client's next read may come only after the master has failed. */
  @Test
  void failedPollIsRetried() throws InterruptedException {
    refused(SECOND);
    nextPoll().complete(Result.failed(Errno.EAGAIN, "not the master"));
    retriedPoll().completeExceptionally(new TimeoutException());

    retriedPoll().complete(Result.ok(0L));

    eventuallyAnswered(SECOND);
  }

  @Test
  void remoteEntriesAreResolvedFromFreshReplicas() {
    Function<Duration, Result<Attributes>> lookup =
        maxAge ->
            blockingVolumeClient.ask(
                r ->
                    new VolumeCommand.Relaxed(
                        maxAge, new VolumeCommand.Lookup(ROOT, REMOTE_NAME, r)));
    Function<Duration, Result<DirectoryPage>> list =
        maxAge ->
            blockingVolumeClient.ask(
                r ->
                    new VolumeCommand.Relaxed(
                        maxAge, new VolumeCommand.ReadDirectory(ROOT, 0, 10, r)));

    assertThat(lookup.apply(ANY)).isEqualTo(Result.ok(REMOTE_INODE));
    assertThat(list.apply(ANY).orThrow().entries())
        .singleElement()
        .satisfies(
            e -> {
              assertThat(e.name()).isEqualTo(REMOTE_NAME);
              assertThat(e.attributes()).isEqualTo(REMOTE_INODE);
            });

    master = true; // of this partition
    BlockingVolumeClient.assertFailed(Errno.EAGAIN, lookup.apply(Duration.ZERO));
    BlockingVolumeClient.assertFailed(Errno.EAGAIN, list.apply(Duration.ZERO));
  }

  @Test
  void recordsThatAreBeingReplacedAreNotRead() {
    position = -1;

    refused(ANY);
  }

  private OptionalLong position() {
    if (damaged) {
      throw new StoreException(StoreException.Kind.CORRUPT, "a block is damaged");
    }
    return position < 0 ? OptionalLong.empty() : OptionalLong.of(position);
  }

  @Test
  void corruptRecordMakesClientTryAnotherMember() {
    damaged = true;
    refused(ANY);

    damaged = false;
    answered(ANY);
  }

  @Test
  void otherCommandsReachTheVolume() {
    VolumeCommand lookup =
        new VolumeCommand.Lookup(ROOT, Name.of("a"), node.<Result<Attributes>>probe().ref());

    entity.tell(lookup);

    assertThat(volume.receiveMessage(MrcNodeFixture.TIMEOUT)).isSameAs(lookup);
  }

  /** Wraps a disk so that nothing is in its page cache, and reads need a permit. */
  private static <T> T gated(Class<T> type, T real, Semaphore gate) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              if (method.getName().equals("readCached")) {
                return false;
              }
              if (method.getName().startsWith("read")) {
                gate.acquire();
                gate.release();
              }
              Object result = method.invoke(real, arguments);
              return result instanceof DiskFile file ? gated(DiskFile.class, file, gate) : result;
            }));
  }

  @Test
  void aReadThatWaitsForTheDiskDelaysNoOtherRequest(@TempDir Path copy) throws Exception {
    node.store().checkpoint(copy.resolve("cold"));
    Semaphore gate = new Semaphore(1);
    try (Store cold =
        Store.open(
            gated(Disk.class, LocalDirectoryDisk.in(copy.resolve("cold")), gate),
            StoreOptions.small())) {
      ActorRef<VolumeCommand> member =
          node.kit()
              .spawn(
                  StaleReadInterceptor.intercept(
                      Behaviors.ignore(),
                      new PartitionId(new VolumeId(new UUID(6, volumes)), 0),
                      cold,
                      reader -> position(),
                      () -> true,
                      CompletableFuture::new,
                      StubRemotePartitions::new,
                      nanos::get));
      BlockingVolumeClient other = new BlockingVolumeClient(node, member);
      other.<Long>ask(VolumeCommand.GetPosition::new).orThrow();
      TestProbe<Result<Attributes>> reply = node.probe();
      gate.acquire();
      try {
        member.tell(
            new VolumeCommand.Relaxed(ANY, new VolumeCommand.GetAttributes(ROOT, reply.ref())));
        TestConditionPoller.holds("a disk read", MrcNodeFixture.TIMEOUT, gate::hasQueuedThreads);
        other.<Long>ask(VolumeCommand.GetPosition::new).orThrow();
      } finally {
        gate.release();
      }

      assertThat(reply.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow().inode()).isEqualTo(ROOT);
      node.kill(member);
    }
  }
}
