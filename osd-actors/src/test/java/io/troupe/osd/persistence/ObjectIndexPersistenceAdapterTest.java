package io.troupe.osd.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.LsmPluginConfig;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.NotReplicaSetMasterException;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.ObjectStore;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commits of replicas share the batches of the persistence plugin. */
@SuppressWarnings("NullAway.Init")
final class ObjectIndexPersistenceAdapterTest {
  private static ActorTestKit kit;
  private static Store store;
  private static ObjectIndexPersistenceAdapter journal;

  @BeforeAll
  static void start(@TempDir Path directory) {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString("lsm-journal { query-index = off, store.reserve = 1MiB }")
                .withFallback(LsmPluginConfig.forDirectory(directory)));
    store = LsmStores.get(kit.system()).store();
    journal = new ObjectIndexPersistenceAdapter(kit.system());
  }

  @AfterAll
  static void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void aSyncWritesInlineDataOnceAndNoStateRecord(@TempDir Path objects) throws Exception {
    byte[] data = new byte[16 << 10];
    new Random(1).nextBytes(data);
    OsdId osd = new OsdId(new UUID(1, 1));
    ObjectStore.Sizes sizes = new ObjectStore.Sizes(1 << 20, 1 << 20, 1 << 20);
    try (ObjectStore replicas = ObjectStore.open(objects, store, journal.local(), osd, sizes)) {
      FileDataHandle file = replicas.open(new FileId(new VolumeId(new UUID(2, 2)), 2));

      long logged = store.stats().walBytes();

      for (int i = 0; i < 10; i++) {
        file.write(0, 0, MemorySegment.ofArray(data));
        await(file.sync(Durability.SYNC));
        file.committed();
      }

      assertThat(store.stats().walBytes() - logged).isBetween(10L * data.length, 15L * data.length);
      assertThat(count("state")).isZero();
      assertThat(count("journal.events")).isZero();
      file.release();
    }
  }

  @Test
  void commitsThatArriveDuringAProposalShareTheNextOne() throws Exception {
    SetLog log = new SetLog(1);
    ObjectIndexRecordStore set = journal.ofSet(1, log);
    List<CompletionStage<Long>> commits = new ArrayList<>();
    for (int replica = 0; replica < 50; replica++) {
      commits.add(set.commit(put(set, replica), Durability.SYNC));
    }

    assertThat(log.accept().size()).isEqualTo(1);
    await(commits.getFirst());
    assertThat(commits.getLast().toCompletableFuture()).isNotDone();
    assertThat(log.accept().size()).isEqualTo(49);

    assertThat(await(commits.getLast())).isEqualTo(2);

    assertThat(count("set-1.osd.object")).isEqualTo(50);
    assertThat(count("set-1.osd.store")).isZero();
  }

  @Test
  void aGroupStaysWithinTheSizeOfAProposal() throws Exception {
    SetLog log = new SetLog(2);
    ObjectIndexRecordStore set = journal.ofSet(2, log);
    for (int replica = 0; replica < 4; replica++) {
      byte[] value = new byte[(int) log.maxBatchBytes() * 2 / 5];
      var unused =
          set.commit(
              new WriteBatch().put(set.index("osd.inline"), key(replica), value), Durability.SYNC);
    }

    List<Integer> sizes = List.of(log.accept().size(), log.accept().size(), log.accept().size());

    assertThat(sizes).containsExactly(1, 2, 1);
  }

  @Test
  void aFullDiskRefusesWritesButTakesTheDeletionsBehindThem() throws Exception {
    SetLog log = new SetLog(3);
    ObjectIndexRecordStore set = journal.ofSet(3, log);
    var unused = set.commit(put(set, 0), Durability.SYNC);
    CompletionStage<Long> write = set.commit(put(set, 1), Durability.SYNC);
    CompletionStage<Long> deletion =
        set.commit(new WriteBatch().delete(set.index("osd.object"), key(0)), Durability.SYNC);
    StoreException full = new StoreException(StoreException.Kind.NO_SPACE, "full");

    assertThat(log.accept().grows()).isTrue();
    log.next().done().completeExceptionally(full);
    assertThat(log.accept().grows()).isFalse();

    assertThatThrownBy(() -> await(write)).cause().isSameAs(full);
    assertThat(await(deletion)).isEqualTo(2);
    assertThat(count("set-3.osd.object")).isZero();
  }

  @Test
  void aReplacedStoreCannotCommitThroughItsSuccessor() throws Exception {
    SetLog log = new SetLog(4);
    ObjectIndexRecordStore replaced = journal.ofSet(4, log);
    ObjectIndexRecordStore current = journal.ofSet(4, log);

    assertThatThrownBy(() -> await(replaced.commit(put(replaced, 0), Durability.SYNC)))
        .hasCauseInstanceOf(NotReplicaSetMasterException.class);
    CompletionStage<Long> commit = current.commit(put(current, 1), Durability.SYNC);
    log.accept();

    assertThat(await(commit)).isEqualTo(1);
    assertThat(count("set-4.osd.object")).isEqualTo(1);
  }

  /** Sets are opened and closed on the plugin's read dispatcher, and may occupy all its threads. */
  @Test
  void aSuccessorThatWaitsForItsPredecessorNeedsNoOtherThread() throws Exception {
    SetLog log = new SetLog(6);
    ObjectIndexRecordStore replaced = journal.ofSet(6, log);
    var unused = replaced.commit(put(replaced, 0), Durability.SYNC);
    ObjectIndexRecordStore current = journal.ofSet(6, log);
    CompletionStage<Long> commit = current.commit(put(current, 1), Durability.SYNC);

    log.accept();

    Proposed next = log.next();
    assertThat(next.proposer()).isSameAs(Thread.currentThread());
    next.done().complete(0L);
    assertThat(await(commit)).isEqualTo(2);
  }

  @Test
  void aCommitOfAnotherMasterMakesClientsRetry() throws Exception {
    SetLog log = new SetLog(5);
    ObjectIndexRecordStore former = journal.ofSet(5, log);
    CompletionStage<Long> first = former.commit(put(former, 0), Durability.SYNC);
    log.accept();
    await(first);
    ObjectIndexRecordStore next = journal.ofSet(5, log);
    CompletionStage<Long> second = next.commit(put(next, 1), Durability.SYNC);
    log.accept();

    assertThat(await(second)).isEqualTo(2);
    assertThatThrownBy(() -> await(former.commit(put(former, 2), Durability.SYNC)))
        .hasCauseInstanceOf(NotReplicaSetMasterException.class);
  }

  private static byte[] key(int replica) {
    return new byte[] {(byte) replica};
  }

  private static WriteBatch put(ObjectIndexRecordStore indexRecordStore, int replica) {
    return new WriteBatch().put(indexRecordStore.index("osd.object"), key(replica), new byte[8]);
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(30, TimeUnit.SECONDS);
  }

  private static int count(String index) {
    int records = 0;
    try (Cursor cursor = store.cursor(store.index(index), KeyRange.all())) {
      while (cursor.next()) {
        records++;
      }
    }
    return records;
  }

  private record Proposed(WriteBatch batch, Thread proposer, CompletableFuture<Long> done) {}

  /** The log of a set, whose proposals wait until the test decides them. */
  private static final class SetLog implements ObjectIndexRecordStore {
    private final int set;
    private final BlockingQueue<Proposed> proposals = new LinkedBlockingQueue<>();

    SetLog(int set) {
      this.set = set;
    }

    Proposed next() throws InterruptedException {
      return Objects.requireNonNull(proposals.poll(30, TimeUnit.SECONDS), "nothing was proposed");
    }

    WriteBatch accept() throws InterruptedException {
      Proposed next = next();
      next.done().complete(store.commitAndWait(next.batch(), Durability.OS));
      return next.batch();
    }

    @Override
    public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
      Proposed proposed = new Proposed(batch, Thread.currentThread(), new CompletableFuture<>());
      proposals.add(proposed);
      return proposed.done();
    }

    @Override
    public long maxBatchBytes() {
      return 10_000;
    }

    @Override
    public Index index(String name) {
      return store.index("set-" + set + "." + name);
    }

    @Override
    public Optional<byte[]> get(Index index, byte[] key) {
      return store.get(index, key);
    }

    @Override
    public Optional<Versioned> getVersioned(Index index, byte[] key) {
      return store.getVersioned(index, key);
    }

    @Override
    public Cursor cursor(Index index, KeyRange range) {
      return store.cursor(index, range);
    }

    @Override
    public Cursor cursorReverse(Index index, KeyRange range) {
      return store.cursorReverse(index, range);
    }
  }
}
