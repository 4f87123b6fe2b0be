package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.PartitionMetadataReader;
import io.troupe.mrc.namespace.PurgePosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/** Deletes all of a partition's records in batches, and replies when it is done. */
final class PartitionPurger {
  /** Records removed per batch. */
  private static final int STEP = 200;

  private final NamespaceReader namespace;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final PartitionRuntimeServices context;
  private final ActorRef<DeletedFileReaper.Command> reaper;
  private final List<ActorRef<Result<Done>>> requesters = new ArrayList<>();

  /** Kept between requests, because the DIR asks repeatedly while the objects are deleted. */
  private PurgePosition position = PurgePosition.START;

  /** The inode up to which the reaper is known to have removed the garbage records; 0 at first. */
  private long reapedUpTo;

  PartitionPurger(
      NamespaceReader namespace,
      Consumer<QueuedMetadataChange<?>> changes,
      PartitionRuntimeServices context,
      ActorRef<DeletedFileReaper.Command> reaper) {
    this.namespace = namespace;
    this.changes = changes;
    this.context = context;
    this.reaper = reaper;
  }

  void begin(ActorRef<Result<Done>> requester) {
    requesters.add(requester);
    if (requesters.size() == 1) {
      step();
    }
  }

  private void step() {
    PurgePosition from = position;
    changes.accept(
        QueuedMetadataChange.<Optional<PurgePosition>>reclaiming(
            n -> Result.ok(n.lifecycle().destroyStep(from, STEP)),
            result -> context.schedule(Duration.ZERO, () -> onStepDone(from, result))));
  }

  private void onStepDone(PurgePosition from, Result<Optional<PurgePosition>> step) {
    if (step instanceof Result.Failed<Optional<PurgePosition>> f) {
      replyToAll(f.as());
    } else if (step.orThrow().isPresent()) {
      position = step.orThrow().get();
      step();
    } else if (hasGarbage()) {
      // The reaper still deletes objects; the DIR asks again.
      reaper.tell(new DeletedFileReaper.Rescan());
      replyToAll(
          Result.failed(
              Errno.EAGAIN, "the volume's objects are still being deleted from the OSDs"));
    } else if (!from.isStart()) {
      // Records such as cached replies may have been written behind the position.
      position = PurgePosition.START;
      step();
    } else {
      context.forgetSnapshotsInStores();
      changes.accept(
          QueuedMetadataChange.<Done>reclaiming(
                  n -> {
                    n.removeHead();
                    return Result.ok(Done.DONE);
                  },
                  this::replyToAll)
              .synced());
    }
  }

  /** Scans from the start only to confirm the end, because the reaper leaves tombstones there. */
  private boolean hasGarbage() {
    List<PartitionMetadataReader.DeletedFile> first = namespace.garbage(reapedUpTo, 1);
    if (first.isEmpty() && reapedUpTo != 0) {
      first = namespace.garbage(0, 1);
    }
    reapedUpTo = first.isEmpty() ? 0 : first.getFirst().inode() - 1;
    return !first.isEmpty();
  }

  void replyToAll(Result<Done> result) {
    requesters.forEach(d -> d.tell(result));
    requesters.clear();
  }
}
