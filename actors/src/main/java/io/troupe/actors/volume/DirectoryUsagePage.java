package io.troupe.actors.volume;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.OsdId;
import java.util.List;

/**
 * The sums of some entries of a directory.
 *
 * @param files the inodes that are summed: all but directories and the {@code unsummed} ones
 * @param sizes the sizes of the regular files among them
 * @param unsummed the inodes that the client has to examine: those of other partitions, and files
 *     with several links or possibly large holes
 * @param next the cookie after which the next page starts; 0 after the last page
 */
public record DirectoryUsagePage(
    long files,
    List<StoreBytes> sizes,
    List<Entry> subdirectories,
    List<Entry> unsummed,
    long next) {
  /** The summed sizes of the files that start on an OSD or replica set. */
  public record StoreBytes(OsdId store, long bytes) {}

  /** A name in the directory. */
  public record Entry(Name name, long inode) {}

  public DirectoryUsagePage {
    sizes = List.copyOf(sizes);
    subdirectories = List.copyOf(subdirectories);
    unsummed = List.copyOf(unsummed);
  }

  /** Whether a file's size may overstate its data by so much that its OSDs should be asked. */
  public static boolean mayHaveLargeHoles(long sizeBytes, long gaplessBytes) {
    return sizeBytes - gaplessBytes > 1 << 20;
  }
}
