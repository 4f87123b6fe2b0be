package io.troupe.mrc.volume;

import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.namespace.Tree;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Sends batches to the journal through a {@link Committer}, and replaces a committer that stops.
 * The Volume receives its notifications as {@link Told}, and its end as a termination signal.
 */
final class Journal implements Batches.Port {
  /** Prevents a busy loop on an unreadable disk. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** Wraps a notification from the committer. */
  record Told(Committer.Told what) implements VolumeEntity.Upkeep {}

  record Begin() implements VolumeEntity.Upkeep {}

  private final ActorContext<VolumeCommand> context;
  private final PartitionId partition;
  private final Supplier<Room> room;
  private final StoreRecords records;
  private final ActorRef<Reaper.Command> reaper;
  private final ActorRef<Committer.Told> told;
  private ActorRef<Committer.Commit> committer;
  private boolean recovered;

  /** The changes of the batch in flight. */
  private List<RecordChange> written = List.of();

  /** Whether batches may have been written without a notification. */
  private boolean unsure = true;

  Journal(
      ActorContext<VolumeCommand> context,
      PartitionId partition,
      Supplier<Room> room,
      StoreRecords records,
      ActorRef<Reaper.Command> reaper) {
    this.context = context;
    this.partition = partition;
    this.room = room;
    this.records = records;
    this.reaper = reaper;
    this.told = context.messageAdapter(Committer.Told.class, Told::new);
    this.committer = start(context, partition, told);
  }

  private static ActorRef<Committer.Commit> start(
      ActorContext<VolumeCommand> context, PartitionId partition, ActorRef<Committer.Told> told) {
    ActorRef<Committer.Commit> c =
        context.spawnAnonymous(
            Committer.create(partition, told), Props.empty().withDispatcherSameAsParent());
    context.watch(c);
    return c;
  }

  void recovered() {
    recovered = true;
    unsure = true;
  }

  /** Starts a new committer, which waits for the writes that the old one left in flight. */
  void ended() {
    if (recovered) {
      begin();
    } else {
      context.scheduleOnce(PAUSE, context.getSelf(), new Begin());
    }
  }

  void begin() {
    recovered = false;
    committer = start(context, partition, told);
  }

  @Override
  public Room room() {
    return room.get();
  }

  @Override
  public void commit(VolumeEvent event) {
    written = event.changes();
    committer.tell(new Committer.Commit(event));
  }

  @Override
  public void holdsChanged() {
    if (unsure) {
      records.readHolds();
    } else {
      records.committed(written);
    }
    unsure = false;
  }

  @Override
  public void discarded(List<Tree.Garbage> files) {
    reaper.tell(new Reaper.Discarded(files));
  }
}
