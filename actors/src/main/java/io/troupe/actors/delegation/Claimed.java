package io.troupe.actors.delegation;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import java.util.List;

/**
 * What a holder has alone, of what it has asked for, and how that is.
 *
 * @param at what the MRC's clock showed
 */
public record Claimed(List<Attributes> inodes, FileTime at) {
  public Claimed {
    inodes = List.copyOf(inodes);
  }
}
