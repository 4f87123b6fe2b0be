package io.troupe.lsm.pekko;

import io.troupe.lsm.pekko.follow.CompletionExceptionUnwrapper;
import io.troupe.lsm.pekko.follow.QueryOffsetConverter;
import io.troupe.lsm.pekko.follow.QueryStreamSettings;
import io.troupe.lsm.pekko.follow.Topic;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.javadsl.DurableStateStorePagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.query.typed.javadsl.DurableStateStoreBySliceQuery;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The durable state store and its queries.
 *
 * <p>Change streams emit the latest change of each state, including deletions, in commit order.
 * Offsets are store-wide ordinals, and a stream starts after the given offset. If a state changes
 * while a stream of current changes runs, that stream omits it and the next one includes it.
 */
public final class LsmDurableStateStore
    implements DurableStateUpdateStore<Object>,
        DurableStateStoreQuery<Object>,
        DurableStateStoreBySliceQuery<Object>,
        DurableStateStorePagedPersistenceIdsQuery<Object> {
  private final ExtendedActorSystem system;
  private final DurableStateStorage durableStateStorage;
  private final DurableStateQueryReader log;
  private final QueryStreamSettings streams;

  LsmDurableStateStore(
      ExtendedActorSystem system,
      PersistencePluginSharedStore shared,
      QueryStreamSettings streams) {
    this.system = system;
    this.durableStateStorage = shared.durableStateStorage();
    this.log = shared.durableStateQueryReader();
    this.streams = streams;
  }

  @Override
  public CompletionStage<GetObjectResult<Object>> getObject(String id) {
    return CompletionExceptionUnwrapper.stage(
        durableStateStorage
            .get(id)
            .thenApply(s -> new GetObjectResult<>(s.value(), s.head().revision())));
  }

  /**
   * Writes a state.
   *
   * @param revision the stored revision plus one; 1 for a new state
   * @return fails with {@link RevisionConflictException} for any other revision, or with the
   *     serializer's exception
   */
  @Override
  public CompletionStage<Done> upsertObject(String id, long revision, Object value, String tag) {
    return done(durableStateStorage.put(id, revision, value, tag));
  }

  /** Removes a state and its revision, so that the next revision is 1. */
  @Override
  @SuppressWarnings("deprecation") // part of the interface
  public CompletionStage<Done> deleteObject(String id) {
    return done(durableStateStorage.purge(id));
  }

  /**
   * Deletes a state's value and advances its revision.
   *
   * @param revision the stored revision plus one
   * @return fails with {@link org.apache.pekko.persistence.state.exception.DeleteRevisionException}
   *     for any other revision
   */
  @Override
  public CompletionStage<Done> deleteObject(String id, long revision) {
    return done(durableStateStorage.delete(id, revision));
  }

  private static CompletionStage<Done> done(CompletionStage<Void> stage) {
    return CompletionExceptionUnwrapper.stage(stage.thenApply(x -> Done.getInstance()));
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChanges(String tag, Offset offset) {
    return streams.current(
        () -> log.byTag(tag, streams.pageSize(), false), QueryOffsetConverter.of(offset));
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changes(String tag, Offset offset) {
    return streams.live(
        () -> log.byTag(tag, streams.pageSize(), true),
        QueryOffsetConverter.of(offset),
        log.signals(),
        new Topic.OfTag(tag));
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChangesBySlices(
      String entityType, int min, int max, Offset offset) {
    return streams.current(
        () -> log.bySlices(entityType, min, max, streams.pageSize(), false),
        QueryOffsetConverter.of(offset));
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changesBySlices(
      String entityType, int min, int max, Offset offset) {
    return streams.live(
        () -> log.bySlices(entityType, min, max, streams.pageSize(), true),
        QueryOffsetConverter.of(offset),
        log.signals(),
        new Topic.Anything());
  }

  @Override
  public int sliceForPersistenceId(String id) {
    return Persistence.get(system).sliceForPersistenceId(id);
  }

  @Override
  public List<Pair<Integer, Integer>> sliceRanges(int ranges) {
    return Persistence.get(system).getSliceRanges(ranges);
  }

  /**
   * Streams the persistence ids in byte order, including those deleted by {@link
   * #deleteObject(String, long)}.
   */
  @Override
  public Source<String, NotUsed> currentPersistenceIds(Optional<String> afterId, long limit) {
    return streams.names(log::idsAfter, afterId, limit);
  }
}
