package io.troupe.node.runtime;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.Store;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detects when a node's store is full or has failed, and reports it once. Thread-safe. */
final class LsmStoreHealthMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(LsmStoreHealthMonitor.class);

  private final Store store;
  private final Path directory;
  private final AtomicBoolean full = new AtomicBoolean();

  /**
   * Starts monitoring.
   *
   * @param onFailure receives a message for the operator after a failure that requires a restart
   */
  LsmStoreHealthMonitor(Store store, Path directory, Consumer<String> onFailure) {
    this.store = store;
    this.directory = directory;
    var unused =
        store
            .whenFailed()
            .thenAccept(
                cause ->
                    onFailure.accept(
                        corruptionMessage(directory, cause)
                            .orElseGet(
                                () ->
                                    "the store in %s failed: %s"
                                        .formatted(directory, cause.getMessage()))));
  }

  /** Returns a message for the operator if the failure was caused by store corruption. */
  static Optional<String> corruptionMessage(Path directory, Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CorruptionException) {
        return Optional.of(
            ("the store in %s is damaged (%s): run troupe lsm repair %s, which also reports"
                    + " what is lost")
                .formatted(directory, cause.getMessage(), directory));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the space available for new data.
   *
   * @param freeBytes the free space for file data
   * @return 0 if the store accepts no new data; deletions always work
   */
  long availableBytes(long freeBytes) {
    boolean hasSpace = freeBytes > 0 && store.hasRoom();
    if (full.compareAndSet(hasSpace, !hasSpace)) {
      if (hasSpace) {
        LOG.info("directory={} event=has-room-again", directory);
      } else {
        LOG.warn(
            "directory={} event=disk-nearly-full effect=\"new data is rejected; deletions"
                + " still work\"",
            directory);
      }
    }
    return hasSpace ? freeBytes : 0;
  }
}
