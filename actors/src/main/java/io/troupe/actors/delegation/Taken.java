package io.troupe.actors.delegation;

import io.troupe.actors.serialization.Added;
import java.util.List;

/**
 * What has become of {@link Deferred} changes.
 *
 * @param upTo the number of the last one that need not come again
 * @param conflicts why changes were refused, for the log
 * @param isWelcome false where the MRC has no room for more
 * @param refusedFrom the number from which on the changes of the batch are refused; 0 if none is,
 *     or if an older MRC answers
 */
public record Taken(long upTo, List<String> conflicts, boolean isWelcome, @Added long refusedFrom) {
  public Taken {
    conflicts = List.copyOf(conflicts);
  }

  public Taken(long upTo, List<String> conflicts, boolean isWelcome) {
    this(upTo, conflicts, isWelcome, 0);
  }
}
