package io.troupe.mrc.snapshot;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.mrc.volume.SimActorRefs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** A client that polls the coordinator and reports the outcomes that a test chooses. */
final class PollingClientStub {
  final List<QuiesceStep> steps = new ArrayList<>();

  /** An empty outcome keeps the step running. */
  Function<QuiesceStep, Optional<Result<Done>>> outcome = step -> Optional.of(Result.ok(Done.DONE));

  boolean isSilent;
  boolean hasChanged = true;
  private final InMemoryCoordinatorServices services;
  private final long id;
  private final String label;
  private long polls;

  PollingClientStub(InMemoryCoordinatorServices services, long id, String label) {
    this.services = services;
    this.id = id;
    this.label = label;
  }

  List<QuiesceStep.Action> actions() {
    return steps.stream().map(QuiesceStep::action).toList();
  }

  void poll() {
    if (isSilent) {
      return;
    }
    long number = ++polls;
    Optional<QuiesceStep> last = steps.isEmpty() ? Optional.empty() : Optional.of(steps.getLast());
    services.events.after(
        Duration.ofSeconds(1),
        () -> {
          if (number == polls) {
            poll();
          }
        });
    services.send(
        new SnapshotRequest.Poll(
            id,
            label,
            number,
            last.map(QuiesceStep::id).orElse(0L),
            last.flatMap(outcome),
            hasChanged,
            SimActorRefs.to(
                reply -> {
                  if (number == polls
                      && reply instanceof Result.Ok<QuiesceStep>(QuiesceStep step)) {
                    if (!last.equals(Optional.of(step))) {
                      steps.add(step);
                    }
                    poll();
                  }
                }),
            ""));
  }
}
