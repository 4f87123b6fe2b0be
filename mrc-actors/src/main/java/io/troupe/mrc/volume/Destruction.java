package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.mrc.namespace.Namespace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/** Deletes all of a partition's records in batches, and replies when it is done. */
final class Destruction {
  /** Records removed per batch. */
  private static final int STEP = 200;

  private final Namespace namespace;
  private final Consumer<QueuedChange<?>> changes;
  private final Surroundings around;
  private final ActorRef<Reaper.Command> reaper;
  private final List<ActorRef<Result<Done>>> askers = new ArrayList<>();

  Destruction(
      Namespace namespace,
      Consumer<QueuedChange<?>> changes,
      Surroundings around,
      ActorRef<Reaper.Command> reaper) {
    this.namespace = namespace;
    this.changes = changes;
    this.around = around;
    this.reaper = reaper;
  }

  void begin(ActorRef<Result<Done>> asker) {
    askers.add(asker);
    if (askers.size() == 1) {
      step();
    }
  }

  private void step() {
    changes.accept(
        QueuedChange.<Boolean>reclaiming(
            n -> Result.ok(n.destroyStep(STEP)),
            result -> around.later(Duration.ZERO, () -> stepped(result))));
  }

  private void stepped(Result<Boolean> step) {
    if (step instanceof Result.Ok<Boolean>(Boolean recordsLeft)) {
      if (recordsLeft) {
        step();
      } else if (!namespace.garbage(0, 1).isEmpty()) {
        // The reaper still deletes objects; the DIR asks again.
        reaper.tell(new Reaper.Rescan());
        answer(Result.failed(Errno.EAGAIN, "objects are still being deleted"));
      } else {
        changes.accept(
            QueuedChange.<Done>reclaiming(
                    n -> {
                      n.removeHead();
                      return Result.ok(Done.DONE);
                    },
                    this::answer)
                .synced());
      }
    } else if (step instanceof Result.Failed<Boolean> f) {
      answer(f.as());
    }
  }

  void answer(Result<Done> result) {
    askers.forEach(d -> d.tell(result));
    askers.clear();
  }
}
