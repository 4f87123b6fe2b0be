package io.troupe.lsm;

import java.io.IOException;
import java.nio.file.Path;

/**
 * A point-in-time view of the store. Creating one is free, but it keeps overwritten and deleted
 * entries on disk until it is closed.
 */
public interface Snapshot extends Reader, AutoCloseable {

  /** The sequence number of the last commit that it shows. */
  long sequence();

  /**
   * Starts a throttled background export of this snapshot to a new store, which {@link Store#open}
   * and {@link Store#openReadOnly} can open. Values keep their sequence numbers.
   *
   * @param directory must be empty or hold an incomplete copy; created if missing
   * @throws IllegalStateException if the snapshot is closed
   * @throws IOException if the directory cannot be created
   */
  Materialisation materialise(Path directory, Selection selection) throws IOException;

  @Override
  void close();
}
