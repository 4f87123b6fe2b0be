package io.troupe.actors.delegation;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import java.util.List;

/**
 * A range of consecutive inode numbers reserved for one client.
 *
 * @param places the data placement for each number, used if it becomes a regular file
 * @param at the time by the MRC's clock
 */
public record ReservedInodeRange(long first, List<ReplicaLocationList> places, FileTime at) {
  public ReservedInodeRange {
    places = List.copyOf(places);
  }
}
