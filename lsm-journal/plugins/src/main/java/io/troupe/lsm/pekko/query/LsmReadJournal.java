package io.troupe.lsm.pekko.query;

import com.typesafe.config.Config;
import io.troupe.lsm.pekko.EventLog;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.pekko.follow.CompletionExceptionUnwrapper;
import io.troupe.lsm.pekko.follow.QueryOffsetConverter;
import io.troupe.lsm.pekko.follow.QueryStreamSettings;
import io.troupe.lsm.pekko.follow.Topic;
import java.time.Instant;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentLastSequenceNumberByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.PagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.PersistenceIdsQuery;
import org.apache.pekko.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventTimestampQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.LoadEventQuery;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The journal's queries.
 *
 * <p>Streams by tag and by slices emit events in commit order across all persistence ids, starting
 * after the given {@code Sequence} offset. They need {@code lsm-journal.query-index}. Live streams
 * are woken by the journal of the same ActorSystem. No stream reads more than a page ahead of its
 * consumer.
 */
public final class LsmReadJournal
    implements EventsByPersistenceIdQuery,
        CurrentEventsByPersistenceIdQuery,
        CurrentLastSequenceNumberByPersistenceIdQuery,
        PersistenceIdsQuery,
        CurrentPersistenceIdsQuery,
        PagedPersistenceIdsQuery,
        EventsByTagQuery,
        CurrentEventsByTagQuery,
        EventsBySliceQuery,
        CurrentEventsBySliceQuery,
        EventTimestampQuery,
        LoadEventQuery {
  /** The plugin's id. */
  public static final String IDENTIFIER = "lsm-journal.query";

  private final Persistence persistence;
  private final EventLog log;
  private final EventEnvelopeFactory eventEnvelopeFactory;
  private final QueryStreamSettings streams;
  private final Executor blocking;

  LsmReadJournal(ExtendedActorSystem system, Config config) {
    Config all = system.settings().config();
    String journal = config.getString("journal");
    String dispatcher = all.getString("lsm-journal.read-dispatcher");
    this.persistence = Persistence.get(system);
    this.log = LsmStores.get(system).eventLog(all.getConfig(journal));
    this.eventEnvelopeFactory = new EventEnvelopeFactory(persistence.adaptersFor(journal));
    this.streams = QueryStreamSettings.of(config, dispatcher);
    this.blocking = system.dispatchers().lookup(dispatcher);
  }

  /**
   * Streams an id's events, and completes after event {@code to}. Offsets are sequence numbers.
   *
   * @param from first sequence number, inclusive
   * @param to last sequence number, inclusive
   */
  @Override
  public Source<EventEnvelope, NotUsed> eventsByPersistenceId(String id, long from, long to) {
    return streams
        .live(
            () -> log.byId(id, to, streams.pageSize(), true),
            Math.max(0, from - 1),
            log.signals(),
            new Topic.OfId(id))
        .mapConcat(e -> eventEnvelopeFactory.of(e, Offset.sequence(e.sequenceNr())));
  }

  /**
   * Like {@link #eventsByPersistenceId}, but limited to the events that exist when the stream
   * starts.
   */
  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(
      String id, long from, long to) {
    return streams
        .current(() -> log.byId(id, to, streams.pageSize(), false), Math.max(0, from - 1))
        .mapConcat(e -> eventEnvelopeFactory.of(e, Offset.sequence(e.sequenceNr())));
  }

  /** Returns the highest sequence number ever written, even if its event was deleted. */
  @Override
  public CompletionStage<Optional<Long>> currentLastSequenceNumberByPersistenceId(String id) {
    return read(() -> log.highest(id));
  }

  /**
   * Streams the ids in the order of their first events, including ids whose events were all
   * deleted.
   */
  @Override
  public Source<String, NotUsed> persistenceIds() {
    return streams.live(
        () -> log.ids(streams.pageSize(), true), 0, log.signals(), new Topic.Anything());
  }

  /** Streams the ids in byte order, including ids whose events were all deleted. */
  @Override
  public Source<String, NotUsed> currentPersistenceIds() {
    return currentPersistenceIds(Optional.empty(), Long.MAX_VALUE);
  }

  /**
   * Like {@link #currentPersistenceIds()}, but for at most {@code limit} ids after {@code afterId}.
   */
  @Override
  public Source<String, NotUsed> currentPersistenceIds(Optional<String> afterId, long limit) {
    return streams.names(log::idsAfter, afterId, limit);
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
    return streams
        .live(
            () -> log.byTag(tag, streams.pageSize(), true),
            QueryOffsetConverter.of(offset),
            log.signals(),
            new Topic.OfTag(tag))
        .mapConcat(e -> eventEnvelopeFactory.of(e, Offset.sequence(e.ordinal())));
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
    return streams
        .current(() -> log.byTag(tag, streams.pageSize(), false), QueryOffsetConverter.of(offset))
        .mapConcat(e -> eventEnvelopeFactory.of(e, Offset.sequence(e.ordinal())));
  }

  /**
   * Streams the events of a range of slices.
   *
   * @param entityType the part of the persistence ids before the first {@code |}
   */
  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
          String entityType, int min, int max, Offset offset) {
    return streams
        .live(
            () -> log.bySlices(entityType, min, max, streams.pageSize(), true),
            QueryOffsetConverter.of(offset),
            log.signals(),
            new Topic.Anything())
        .mapConcat(eventEnvelopeFactory::typed);
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(String entityType, int min, int max, Offset offset) {
    return streams
        .current(
            () -> log.bySlices(entityType, min, max, streams.pageSize(), false),
            QueryOffsetConverter.of(offset))
        .mapConcat(eventEnvelopeFactory::typed);
  }

  @Override
  public int sliceForPersistenceId(String id) {
    return persistence.sliceForPersistenceId(id);
  }

  @Override
  public List<Pair<Integer, Integer>> sliceRanges(int ranges) {
    return persistence.getSliceRanges(ranges);
  }

  @Override
  public CompletionStage<Optional<Instant>> timestampOf(String id, long sequenceNr) {
    return read(() -> log.event(id, sequenceNr).map(e -> Instant.ofEpochMilli(e.timestamp())));
  }

  /** Fails with a {@link NoSuchElementException} when there is no such event. */
  @Override
  public <E>
      CompletionStage<org.apache.pekko.persistence.query.typed.EventEnvelope<E>> loadEnvelope(
          String id, long sequenceNr) {
    return read(
        () ->
            log.event(id, sequenceNr)
                .flatMap(e -> eventEnvelopeFactory.<E>typed(e).stream().findFirst())
                .orElseThrow(
                    () ->
                        new NoSuchElementException(
                            "the journal has no event " + id + "/" + sequenceNr)));
  }

  private <T> CompletionStage<T> read(Supplier<T> read) {
    return CompletionExceptionUnwrapper.stage(CompletableFuture.supplyAsync(read, blocking));
  }
}
