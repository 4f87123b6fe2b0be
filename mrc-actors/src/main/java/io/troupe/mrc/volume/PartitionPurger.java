package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.mrc.namespace.NamespaceReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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
    changes.accept(
        QueuedMetadataChange.<Boolean>reclaiming(
            n -> Result.ok(n.destroyStep(STEP)),
            result -> context.schedule(Duration.ZERO, () -> onStepDone(result))));
  }

  private void onStepDone(Result<Boolean> step) {
    if (step instanceof Result.Ok<Boolean>(Boolean recordsLeft)) {
      if (recordsLeft) {
        step();
      } else if (!namespace.garbage(0, 1).isEmpty()) {
        // The reaper still deletes objects; the DIR asks again.
        reaper.tell(new DeletedFileReaper.Rescan());
        replyToAll(
            Result.failed(
                Errno.EAGAIN, "the volume's objects are still being deleted from the OSDs"));
      } else {
        changes.accept(
            QueuedMetadataChange.<Done>reclaiming(
                    n -> {
                      n.removeHead();
                      return Result.ok(Done.DONE);
                    },
                    this::replyToAll)
                .synced());
      }
    } else if (step instanceof Result.Failed<Boolean> f) {
      replyToAll(f.as());
    }
  }

  void replyToAll(Result<Done> result) {
    requesters.forEach(d -> d.tell(result));
    requesters.clear();
  }
}
