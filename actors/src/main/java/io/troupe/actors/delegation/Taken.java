package io.troupe.actors.delegation;

import java.util.List;

/**
 * What has become of {@link Deferred} changes.
 *
 * @param upTo the number of the last one that need not come again
 * @param conflicts for people, of those that could not be carried out as they were answered
 * @param isWelcome false where the MRC has no room for more
 */
public record Taken(long upTo, List<String> conflicts, boolean isWelcome) {
  public Taken {
    conflicts = List.copyOf(conflicts);
  }
}
