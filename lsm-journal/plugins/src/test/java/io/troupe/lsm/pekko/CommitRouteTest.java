package io.troupe.lsm.pekko;

import static io.troupe.lsm.pekko.JournalProbe.atomic;
import static io.troupe.lsm.pekko.StreamProbe.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.DurableStateFormat.StoredState;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.pekko.actor.Actor;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.PersistentImpl;
import org.apache.pekko.persistence.state.exception.DeleteRevisionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests commit routes with two nodes, either of which may write the shared data. */
final class CommitRouteTest {
  private static final String CONFIG =
      """
      lsm-journal.query-index = off
      pekko.actor {
        serializers.text = "io.troupe.lsm.pekko.TextSerializer"
        serialization-bindings {
          "io.troupe.lsm.pekko.EventSourcedLedgerEntity$Added" = text
          "io.troupe.lsm.pekko.EventSourcedLedgerEntity$Total" = text
        }
      }
      """;

  private static @Nullable PersistenceTestNode first;
  private static @Nullable PersistenceTestNode second;

  private final MirroringRoute mirroringRoute = new MirroringRoute();

  /** Applies each batch on both nodes and records it. */
  private static final class MirroringRoute implements CommitRoute {
    final ConcurrentLinkedQueue<WriteBatch> batches = new ConcurrentLinkedQueue<>();

    @Override
    public CompletionStage<Long> commit(WriteBatch batch) {
      batches.add(batch);
      CompletionStage<Long> there = copy(batch, b().store());
      return copy(batch, a().store()).thenCombine(there, Math::max);
    }

    /** The names of the indices that were written. */
    Set<String> indices() {
      Set<String> names = new TreeSet<>();
      batches.forEach(batch -> batch.visit(new IndexNameCollector(names)));
      return names;
    }
  }

  private record IndexNameCollector(Set<String> names) implements WriteBatch.Visitor {
    @Override
    public void put(Index index, byte[] key, byte[] value) {
      names.add(index.name());
    }

    @Override
    public void delete(Index index, byte[] key) {
      names.add(index.name());
    }

    @Override
    public void deleteRange(Index index, byte[] from, byte[] to) {
      names.add(index.name());
    }

    @Override
    public void add(Index index, byte[] key, long delta) {
      names.add(index.name());
    }
  }

  private record BatchCopier(Store store, WriteBatch batch) implements WriteBatch.Visitor {
    @Override
    public void put(Index index, byte[] key, byte[] value) {
      batch.put(store.index(index.name()), key, value);
    }

    @Override
    public void delete(Index index, byte[] key) {
      batch.delete(store.index(index.name()), key);
    }

    @Override
    public void deleteRange(Index index, byte[] from, byte[] to) {
      batch.deleteRange(store.index(index.name()), from, to);
    }

    @Override
    public void add(Index index, byte[] key, long delta) {
      batch.add(store.index(index.name()), key, delta);
    }
  }

  private static CompletionStage<Long> copy(WriteBatch batch, Store store) {
    var copy = new WriteBatch();
    batch.visit(new BatchCopier(store, copy));
    return store.commit(copy, Durability.OS);
  }

  @BeforeAll
  static void start(@TempDir Path directory) {
    first = PersistenceTestNode.in(directory.resolve("a"), CONFIG);
    second = PersistenceTestNode.in(directory.resolve("b"), CONFIG);
  }

  @AfterAll
  static void stop() {
    a().close();
    b().close();
  }

  @BeforeEach
  void routeToBoth() {
    route(a(), mirroringRoute);
    route(b(), mirroringRoute);
  }

  private static PersistenceTestNode a() {
    return Objects.requireNonNull(first);
  }

  private static PersistenceTestNode b() {
    return Objects.requireNonNull(second);
  }

  /** Routes the ids that begin with "both". */
  private static void route(PersistenceTestNode node, CommitRoute route) {
    LsmStores.get(node.system())
        .route(id -> id.startsWith("both") ? Optional.of(route) : Optional.empty());
  }

  private static CompletableFuture<List<Optional<Exception>>> write(
      PersistenceTestNode node, String id, long number, Object event) {
    var repr =
        new PersistentImpl(
            event, number, id, "", false, Actor.noSender(), "writer", 0, scala.Option.empty());
    return node.shared().journalEventStorage().write(List.of(atomic(repr))).toCompletableFuture();
  }

  private static long highest(PersistenceTestNode node, String id) {
    return await(node.shared().journalEventStorage().highestSequenceNr(id));
  }

  private static List<Object> replay(PersistenceTestNode node, String id) {
    List<Object> events = new ArrayList<>();
    await(
        node.shared()
            .journalEventStorage()
            .replay(id, 1, Long.MAX_VALUE, Long.MAX_VALUE, e -> events.add(e.payload())));
    return events;
  }

  private static StoredState state(PersistenceTestNode node, String id) {
    return await(node.shared().durableStateStorage().get(id));
  }

  private static void assertFails(CompletableFuture<?> done, Class<?> why, String message) {
    assertThat(done)
        .failsWithin(PersistenceTestNode.TIMEOUT)
        .withThrowableThat()
        .havingCause()
        .isInstanceOf(why)
        .withMessageContaining(message);
  }

  @Test
  void eventAndRecordsUseTheIdsRoute() {
    await(write(a(), "both-event", 1, new EventSourcedLedgerEntity.Added("one")));
    await(write(a(), "alone", 1, new EventSourcedLedgerEntity.Added("two")));

    assertThat(mirroringRoute.batches).hasSize(1);
    assertThat(mirroringRoute.indices())
        .containsExactly("journal.events", "journal.highest", "test.ledger");
    for (PersistenceTestNode node : List.of(a(), b())) {
      assertThat(replay(node, "both-event"))
          .containsExactly(new EventSourcedLedgerEntity.Added("one"));
      Index ledger = node.store().index(EventSourcedLedgerEntity.INDEX);
      assertThat(node.store().get(ledger, "one".getBytes(StandardCharsets.UTF_8))).isPresent();
    }
    assertThat(replay(a(), "alone")).hasSize(1);
    assertThat(replay(b(), "alone")).isEmpty();
  }

  @Test
  void persistWaitsForRoute() {
    CompletableFuture<Long> committed = new CompletableFuture<>();
    route(a(), batch -> committed);

    CompletableFuture<?> written = write(a(), "both-later", 1, "one");
    CompletionStage<Long> highest =
        a().shared().journalEventStorage().highestSequenceNr("both-later");

    assertThat(replay(a(), "both-later")).isEmpty();
    assertThat(written).isNotDone();
    assertThat(highest.toCompletableFuture()).isNotDone();
    committed.complete(7L);
    await(written);
    assertThat(await(highest)).isZero(); // read from the store, which this route never updated
  }

  @Test
  void writerSeesOtherNodesEvents() {
    await(write(a(), "both-turns", 1, "a1"));
    assertThat(highest(a(), "both-turns")).isEqualTo(1);
    await(write(b(), "both-turns", 2, "b2"));

    assertFails(
        write(a(), "both-turns", 2, "a2"),
        IllegalStateException.class,
        "another writer has written both-turns up to 2");
    assertThat(highest(a(), "both-turns")).isEqualTo(2);
    await(write(a(), "both-turns", 3, "a3"));
    assertThat(highest(b(), "both-turns")).isEqualTo(3);
    await(write(b(), "both-turns", 4, "b4"));

    assertThat(replay(a(), "both-turns")).containsExactly("a1", "b2", "a3", "b4");
    assertThat(replay(b(), "both-turns")).isEqualTo(replay(a(), "both-turns"));
  }

  @Test
  void routedIdIgnoresCachedSequenceNumber() {
    LsmStores.get(a().system()).route(id -> Optional.empty());
    await(write(a(), "both-since", 1, "a1"));
    route(a(), mirroringRoute);
    await(write(b(), "both-since", 2, "b2"));

    assertFails(write(a(), "both-since", 2, "a2"), IllegalStateException.class, "another writer");
  }

  @Test
  void earlierRoutesTakePrecedence() {
    MirroringRoute others = new MirroringRoute();
    route(a(), mirroringRoute);
    LsmStores.get(a().system())
        .addRoute(id -> id.contains("added") ? Optional.of(others) : Optional.empty());

    await(write(a(), "both-added", 1, "a1"));
    await(write(a(), "added-too", 1, "a1"));
    await(write(a(), "neither", 1, "a1"));

    assertThat(mirroringRoute.batches).hasSize(1);
    assertThat(others.batches).hasSize(1);
    assertThat(highest(b(), "added-too")).isEqualTo(1);
  }

  /** Accepts fenced batches only in its current epoch. */
  private static final class EpochCheckingRoute implements CommitRoute {
    volatile long epoch = 1;

    @Override
    public CompletionStage<Long> commit(WriteBatch batch) {
      return copy(batch, a().store());
    }

    @Override
    public CompletionStage<Long> commit(WriteBatch batch, long under) {
      return under == epoch
          ? commit(batch)
          : CompletableFuture.failedFuture(new IllegalStateException("epoch is " + epoch));
    }
  }

  @Test
  void fencedWriteIsRejectedInAnotherEpoch() {
    var route = new EpochCheckingRoute();
    route(a(), route);
    await(write(a(), "both-fenced", 1, new Fenced(1, "one")));
    await(a().shared().durableStateStorage().put("both-fenced", 1, new Fenced(1, "first"), ""));

    route.epoch = 2;

    assertFails(
        write(a(), "both-fenced", 2, new Fenced(1, "late")),
        IllegalStateException.class,
        "epoch is 2");
    assertFails(
        a().shared()
            .durableStateStorage()
            .put("both-fenced", 2, new Fenced(1, "late"), "")
            .toCompletableFuture(),
        IllegalStateException.class,
        "epoch is 2");
    await(write(a(), "both-fenced", 2, new Fenced(2, "two")));
    assertThat(replay(a(), "both-fenced")).containsExactly("one", "two");
    assertThat(state(a(), "both-fenced").value()).contains("first");
  }

  @Test
  void routeWithoutEpochsRejectsFencedWrites() {
    assertFails(
        write(a(), "both-unfenced", 1, new Fenced(1, "one")),
        UnsupportedOperationException.class,
        "does not support writes that are fenced by an epoch");
    await(write(a(), "alone-fenced", 1, new Fenced(1, "one")));
    assertThat(replay(a(), "alone-fenced")).containsExactly("one");
  }

  @Test
  void aRouteThatFailsStopsTheEntity() {
    TestProbe<Integer> probe = TestProbe.create(Adapter.toTyped(a().system()));
    ActorRef<EventSourcedLedgerEntity.Add> ledger =
        Adapter.spawnAnonymous(a().system(), EventSourcedLedgerEntity.create("both-fails"));
    ledger.tell(new EventSourcedLedgerEntity.Add("one", probe.ref()));
    probe.expectMessage(PersistenceTestNode.TIMEOUT, 1);
    route(a(), batch -> CompletableFuture.failedFuture(new IllegalStateException("no master")));

    ledger.tell(new EventSourcedLedgerEntity.Add("two", probe.ref()));

    probe.expectTerminated(ledger, PersistenceTestNode.TIMEOUT);
    assertThat(highest(a(), "both-fails")).isEqualTo(1);
    route(a(), mirroringRoute);
    ActorRef<EventSourcedLedgerEntity.Add> again =
        Adapter.spawnAnonymous(a().system(), EventSourcedLedgerEntity.create("both-fails"));
    again.tell(new EventSourcedLedgerEntity.Add("three", probe.ref()));
    probe.expectMessage(PersistenceTestNode.TIMEOUT, 2);
  }

  @Test
  void routeExceptionFailsPersist() {
    route(
        a(),
        batch -> {
          throw new IllegalArgumentException("not owned");
        });

    assertFails(write(a(), "both-throws", 1, "one"), IllegalArgumentException.class, "not owned");
    assertFails(
        a().shared().durableStateStorage().put("both-throws", 1, "one", "").toCompletableFuture(),
        IllegalArgumentException.class,
        "not owned");
  }

  @Test
  void deletedEventsAreDeletedEverywhere() {
    for (int n = 1; n <= 5; n++) {
      await(write(n % 2 == 0 ? a() : b(), "both-deleted", n, "e" + n));
    }
    mirroringRoute.batches.clear();

    await(a().shared().journalEventStorage().deleteTo("both-deleted", 2));
    await(b().shared().journalEventStorage().deleteTo("both-deleted", 4));

    assertThat(mirroringRoute.indices()).containsExactly("journal.deleted", "journal.events");
    for (PersistenceTestNode node : List.of(a(), b())) {
      assertThat(replay(node, "both-deleted")).containsExactly("e5");
      assertThat(highest(node, "both-deleted")).isEqualTo(5);
    }
  }

  @Test
  void otherNodesStateIsNotOverwritten() {
    await(a().shared().durableStateStorage().put("both-state", 1, "a1", ""));
    await(b().shared().durableStateStorage().put("both-state", 2, "b2", ""));

    assertFails(
        a().shared().durableStateStorage().put("both-state", 2, "a2", "").toCompletableFuture(),
        IllegalStateException.class,
        "has revision 2, cannot write revision 2");
    assertFails(
        a().shared().durableStateStorage().delete("both-state", 2).toCompletableFuture(),
        DeleteRevisionException.class,
        "has revision 2, cannot delete revision 2");
    assertThat(state(a(), "both-state").value()).contains("b2");
    await(a().shared().durableStateStorage().delete("both-state", 3));
    assertThat(state(b(), "both-state").value()).isEmpty();
    assertThat(state(b(), "both-state").head().revision()).isEqualTo(3);
    await(b().shared().durableStateStorage().put("both-state", 4, "b4", ""));
    await(a().shared().durableStateStorage().purge("both-state"));
    await(b().shared().durableStateStorage().put("both-state", 1, "b1", ""));
    assertThat(state(a(), "both-state").value()).contains("b1");
    assertThat(mirroringRoute.indices()).containsExactly("state");
  }

  @Test
  void routedIdIgnoresCachedRevision() {
    LsmStores.get(a().system()).route(id -> Optional.empty());
    await(a().shared().durableStateStorage().put("both-state-since", 1, "a1", ""));
    route(a(), mirroringRoute);
    await(b().shared().durableStateStorage().put("both-state-since", 1, "b1", ""));
    await(b().shared().durableStateStorage().put("both-state-since", 2, "b2", ""));

    assertFails(
        a().shared()
            .durableStateStorage()
            .put("both-state-since", 2, "a2", "")
            .toCompletableFuture(),
        IllegalStateException.class,
        "has revision 2");
  }

  @Test
  void routesAreRejectedWithQueryIndex(@TempDir Path directory) {
    try (PersistenceTestNode indexed = PersistenceTestNode.in(directory)) {
      route(indexed, mirroringRoute);

      assertFails(write(indexed, "both", 1, "one"), IllegalStateException.class, "query-index");
      assertFails(
          indexed.shared().journalEventStorage().deleteTo("both", 1).toCompletableFuture(),
          IllegalStateException.class,
          "query-index");
      assertFails(
          indexed.shared().durableStateStorage().put("both", 1, "one", "").toCompletableFuture(),
          IllegalStateException.class,
          "query-index");
      await(write(indexed, "alone", 1, "one"));
    }
    assertThat(mirroringRoute.batches).isEmpty();
  }
}
