package io.troupe.mrc.volume;

import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.journal.MetadataBatchCommitter;
import io.troupe.mrc.journal.MetadataBatchEvent;
import io.troupe.mrc.namespace.PartitionMetadataReader;
import io.troupe.mrc.read.LsmMetadataReader;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Sends batches to the journal through a {@link MetadataBatchCommitter}, and replaces a committer
 * that stops. The Volume receives its notifications as {@link CommitterMessage}, and its end as a
 * termination signal.
 */
final class MetadataCommitterSupervisor implements MetadataChangeBatcher.CommitSink {
  /** Prevents a busy loop on an unreadable disk. */
  private static final Duration RESTART_DELAY = Duration.ofSeconds(1);

  /** Wraps a notification from the committer. */
  record CommitterMessage(MetadataBatchCommitter.CommitNotification notification)
      implements VolumeEntity.ControlCommand {}

  record RestartCommitter() implements VolumeEntity.ControlCommand {}

  private final ActorContext<VolumeCommand> context;
  private final PartitionId partition;
  private final Supplier<DiskSpaceStatus> spaceStatus;
  private final LsmMetadataReader records;
  private final ActorRef<DeletedFileReaper.Command> reaper;
  private final ActorRef<MetadataBatchCommitter.CommitNotification> adapter;
  private ActorRef<MetadataBatchCommitter.Commit> committer;
  private boolean recovered;

  /** The changes of the batch in flight. */
  private List<RecordChange> written = List.of();

  /** Whether batches may have been written without a notification. */
  private boolean mustReloadLocks = true;

  MetadataCommitterSupervisor(
      ActorContext<VolumeCommand> context,
      PartitionId partition,
      Supplier<DiskSpaceStatus> spaceStatus,
      LsmMetadataReader records,
      ActorRef<DeletedFileReaper.Command> reaper) {
    this.context = context;
    this.partition = partition;
    this.spaceStatus = spaceStatus;
    this.records = records;
    this.reaper = reaper;
    this.adapter =
        context.messageAdapter(
            MetadataBatchCommitter.CommitNotification.class, CommitterMessage::new);
    this.committer = start(context, partition, adapter);
  }

  private static ActorRef<MetadataBatchCommitter.Commit> start(
      ActorContext<VolumeCommand> context,
      PartitionId partition,
      ActorRef<MetadataBatchCommitter.CommitNotification> adapter) {
    ActorRef<MetadataBatchCommitter.Commit> c =
        context.spawnAnonymous(
            MetadataBatchCommitter.create(partition, adapter),
            Props.empty().withDispatcherSameAsParent());
    context.watch(c);
    return c;
  }

  void recovered() {
    recovered = true;
    mustReloadLocks = true;
  }

  /** Starts a new committer, which waits for the writes that the old one left in flight. */
  void onCommitterStopped() {
    if (recovered) {
      restart();
    } else {
      context.scheduleOnce(RESTART_DELAY, context.getSelf(), new RestartCommitter());
    }
  }

  void restart() {
    recovered = false;
    committer = start(context, partition, adapter);
  }

  @Override
  public DiskSpaceStatus diskSpace() {
    return spaceStatus.get();
  }

  @Override
  public void commit(MetadataBatchEvent event) {
    written = event.changes();
    committer.tell(new MetadataBatchCommitter.Commit(event));
  }

  @Override
  public void transactionLocksChanged() {
    if (mustReloadLocks) {
      records.reloadLocks();
    } else {
      records.committed(written);
    }
    mustReloadLocks = false;
  }

  @Override
  public void discarded(List<PartitionMetadataReader.DeletedFile> files) {
    reaper.tell(new DeletedFileReaper.Discarded(files));
  }
}
