package io.troupe.gateway.backlog;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Stores the write-back queue files of one volume. */
public interface BacklogShelf {
  /** A write-back queue file that this process has open. */
  interface Entry {
    int partition();

    BacklogFile file();

    /** Deletes the file if it is empty, and otherwise leaves it for the next mount. */
    void putBack();
  }

  /** Creates a write-back queue file; returns empty if there is no space. */
  Optional<Entry> begin(int partition, long holder);

  /**
   * Returns the write-back queues whose process has exited. An empty one still names a holder whose
   * exclusive delegations must be released.
   *
   * @param dead a holder that is known to be dead
   */
  List<Entry> abandoned(OptionalLong dead);
}
