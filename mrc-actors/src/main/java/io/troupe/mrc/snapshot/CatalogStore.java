package io.troupe.mrc.snapshot;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Holds the committed {@link SnapshotCatalog}, and commits changes to it one at a time. */
final class CatalogStore {
  private record Update(UnaryOperator<SnapshotCatalog> change, Consumer<Result<Done>> answer) {}

  private final CoordinatorServices services;
  private final Runnable onChanged;
  private final Deque<Update> queue = new ArrayDeque<>();
  private SnapshotCatalog committed;

  /**
   * Starts from the stored state.
   *
   * @param onChanged runs after each change
   */
  CatalogStore(CoordinatorServices services, SnapshotCatalog stored, Runnable onChanged) {
    this.services = services;
    this.committed = stored;
    this.onChanged = onChanged;
  }

  SnapshotCatalog get() {
    return committed;
  }

  boolean isIdle() {
    return queue.isEmpty();
  }

  void update(UnaryOperator<SnapshotCatalog> change, Consumer<Result<Done>> answer) {
    queue.add(new Update(change, answer));
    if (queue.size() == 1) {
      commitFirst();
    }
  }

  private void commitFirst() {
    Update update = queue.getFirst();
    SnapshotCatalog next = update.change().apply(committed);
    services.commit(
        next.changesSince(committed),
        result -> {
          if (result instanceof Result.Ok<Done>) {
            committed = next;
          }
          queue.removeFirst();
          if (!queue.isEmpty()) {
            commitFirst();
          }
          update.answer().accept(result);
          if (result instanceof Result.Ok<Done>) {
            onChanged.run();
          }
        });
  }
}
