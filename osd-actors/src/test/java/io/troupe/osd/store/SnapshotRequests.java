package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.SnapshotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;

/** Sends {@link StoreSnapshotRequest}s to a simulated store, and builds the sets for them. */
public final class SnapshotRequests {
  private SnapshotRequests() {}

  /** Returns the set with one more snapshot. */
  public static SnapshotSet plusOne(SnapshotSet set) {
    List<Integer> live = new ArrayList<>(set.live());
    live.add(set.last() + 1);
    return new SnapshotSet(set.version() + 1, set.last() + 1, live);
  }

  public static SnapshotSet without(SnapshotSet set, int removed) {
    return new SnapshotSet(
        set.version() + 1, set.last(), set.live().stream().filter(n -> n != removed).toList());
  }

  /**
   * Starts a request at the store of a file, and returns a supplier of the reply. The supplier
   * yields it once.
   */
  public static <T> Supplier<Optional<Result<T>>> send(
      FileDataHandle via, Function<ActorRef<Result<T>>, StoreSnapshotRequest> request) {
    TestInbox<Result<T>> inbox = TestInbox.create();
    via.versions().ofStore().execute(request.apply(inbox.getRef()));
    return () -> inbox.hasMessages() ? Optional.of(inbox.receiveMessage()) : Optional.empty();
  }

  /** Runs a request, and as many steps of the store as it needs. */
  public static <T> Result<T> ask(
      FileDataHandle via,
      BooleanSupplier step,
      Function<ActorRef<Result<T>>, StoreSnapshotRequest> request) {
    Supplier<Optional<Result<T>>> reply = send(via, request);
    while (true) {
      Optional<Result<T>> result = reply.get();
      if (result.isPresent()) {
        return result.get();
      }
      assertThat(step.getAsBoolean()).as("a request that waits for nothing").isTrue();
    }
  }

  public static void install(FileDataHandle via, BooleanSupplier step, SnapshotSet set) {
    SnapshotRequests.<Done>ask(via, step, r -> new StoreSnapshotRequest.Install(set, false, r))
        .orThrow();
  }
}
