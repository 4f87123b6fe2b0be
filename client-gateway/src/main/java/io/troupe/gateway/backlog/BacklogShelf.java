package io.troupe.gateway.backlog;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Where the backlogs of one volume lie. */
public interface BacklogShelf {
  /** One of them. */
  interface Entry {
    int partition();

    BacklogFile file();

    /** It is removed where it is empty, and else left for the next mount. */
    void putBack();
  }

  /** Empty where there is no room. */
  Optional<Entry> begin(int partition, long holder);

  /**
   * Those whose process has ended. An empty one still names a holder whose claims have to be
   * released.
   *
   * @param dead a holder of which that is known
   */
  List<Entry> abandoned(OptionalLong dead);
}
