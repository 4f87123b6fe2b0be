package io.troupe.actors.delegation;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.XLocSet;
import java.util.List;

/**
 * A range of consecutive inode numbers reserved for one client.
 *
 * @param places the data placement for each number, used if it becomes a regular file
 * @param at the time by the MRC's clock
 */
public record Reserved(long first, List<XLocSet> places, FileTime at) {
  public Reserved {
    places = List.copyOf(places);
  }
}
