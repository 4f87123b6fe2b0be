package io.troupe.mrc.journal;

import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.pekko.Fenced;
import io.troupe.mrc.namespace.PersistenceIds;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.persistence.typed.EventSeq;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.Recovery;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;

/**
 * Persists the batches of one Volume, one at a time. A failed persist stops the committer, and the
 * Volume starts another. Recovery replays nothing, since the records already reflect the events; it
 * waits for an earlier committer's writes in flight, and reads the last sequence number.
 */
public final class MetadataBatchCommitter
    extends EventSourcedBehavior<
        MetadataBatchCommitter.Commit, MetadataBatchEvent, MetadataCommitterEmptyState> {
  /** How many events are kept for readers of the event stream, at least. */
  private static final int KEPT_EVENTS = 1_000;

  /** Persists a batch and then notifies the Volume. */
  public record Commit(MetadataBatchEvent event) {}

  /** A notification to the Volume. */
  public sealed interface CommitNotification {}

  /**
   * No earlier journal write is still in flight.
   *
   * @param highest the number of events ever written
   */
  public record Recovered(long highest) implements CommitNotification {}

  /** The batch is committed with the durability that its event requires. */
  public record Committed() implements CommitNotification {}

  private final ActorContext<Commit> context;
  private final ActorRef<CommitNotification> volume;

  private MetadataBatchCommitter(
      ActorContext<Commit> context, PartitionId partition, ActorRef<CommitNotification> volume) {
    super(PersistenceId.ofUniqueId(PersistenceIds.ofVolume(partition)));
    this.context = context;
    this.volume = volume;
  }

  /**
   * The events are not published on the event stream, which nobody listens to here: that would wake
   * its actor at each commit.
   */
  @SuppressWarnings("unchecked") // a trait whose superclass Java does not see
  public static Behavior<Commit> create(
      PartitionId partition, ActorRef<CommitNotification> volume) {
    return Behaviors.setup(
        context -> {
          Object quiet =
              new MetadataBatchCommitter(context, partition, volume)
                  .createEventSourcedBehavior()
                  .withEventPublishing(false);
          return (Behavior<Commit>) quiet;
        });
  }

  @Override
  public MetadataCommitterEmptyState emptyState() {
    return new MetadataCommitterEmptyState();
  }

  @Override
  public SignalHandler<MetadataCommitterEmptyState> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(
            RecoveryCompleted.instance(),
            state -> volume.tell(new Recovered(lastSequenceNumber(context))))
        .build();
  }

  @Override
  public CommandHandler<Commit, MetadataBatchEvent, MetadataCommitterEmptyState> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(
            Commit.class,
            commit ->
                Effect().persist(commit.event()).thenRun(state -> volume.tell(new Committed())))
        .build();
  }

  @Override
  public EventHandler<MetadataCommitterEmptyState, MetadataBatchEvent> eventHandler() {
    return (state, event) -> state;
  }

  /** Fences each batch with the epoch under which it was built. */
  @Override
  public EventAdapter<MetadataBatchEvent, Fenced> eventAdapter() {
    return new EventAdapter<>() {
      @Override
      public Fenced toJournal(MetadataBatchEvent event) {
        return new Fenced(event.epoch().number(), event);
      }

      @Override
      public String manifest(MetadataBatchEvent event) {
        return "";
      }

      @Override
      public EventSeq<MetadataBatchEvent> fromJournal(Fenced stored, String manifest) {
        return EventSeq.empty(); // nothing is replayed
      }
    };
  }

  @Override
  public Recovery recovery() {
    return Recovery.disabled();
  }

  @Override
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.snapshotEvery(KEPT_EVENTS, 1).withDeleteEventsOnSnapshot();
  }
}
