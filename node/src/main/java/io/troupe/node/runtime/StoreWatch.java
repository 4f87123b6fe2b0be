package io.troupe.node.runtime;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.Store;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notices when a node can store nothing any more, and says so once. Thread-safe. */
final class StoreWatch {
  private static final Logger LOG = LoggerFactory.getLogger(StoreWatch.class);

  private final Store store;
  private final Path directory;
  private final AtomicBoolean full = new AtomicBoolean();

  /**
   * Watches from now on.
   *
   * @param failed called, with a line for people, when only a new start can help
   */
  StoreWatch(Store store, Path directory, Consumer<String> failed) {
    this.store = store;
    this.directory = directory;
    var unused =
        store
            .whenFailed()
            .thenAccept(
                cause ->
                    failed.accept(
                        damage(directory, cause)
                            .orElseGet(
                                () ->
                                    "the store in %s failed: %s"
                                        .formatted(directory, cause.getMessage()))));
  }

  /** What to tell people where a damaged store is behind a failure; empty where it is not. */
  static Optional<String> damage(Path directory, Throwable failure) {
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
   * What the node can still take in.
   *
   * @param disk what is free for the content of files
   * @return 0 where the store takes nothing new: deletions always find room
   */
  long free(long disk) {
    boolean room = disk > 0 && store.hasRoom();
    if (full.compareAndSet(room, !room)) {
      if (room) {
        LOG.info("directory={} event=has-room-again", directory);
      } else {
        LOG.warn(
            "directory={} event=disk-nearly-full effect=\"new data is rejected; deletions"
                + " still work\"",
            directory);
      }
    }
    return room ? disk : 0;
  }
}
