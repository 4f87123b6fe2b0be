package io.troupe.actors.delegation;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.XLocSet;
import java.util.List;

/**
 * Inode numbers that nobody else gets, one after the other.
 *
 * @param places for each where its content goes, if it becomes a regular file
 * @param at what the MRC's clock showed
 */
public record Reserved(long first, List<XLocSet> places, FileTime at) {
  public Reserved {
    places = List.copyOf(places);
  }
}
