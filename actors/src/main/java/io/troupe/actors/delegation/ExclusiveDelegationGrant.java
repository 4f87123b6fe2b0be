package io.troupe.actors.delegation;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import java.util.List;

/**
 * The requested inodes for which exclusive delegations were granted, with their attributes.
 *
 * @param at the time by the MRC's clock
 */
public record ExclusiveDelegationGrant(List<Attributes> inodes, FileTime at) {
  public ExclusiveDelegationGrant {
    inodes = List.copyOf(inodes);
  }
}
