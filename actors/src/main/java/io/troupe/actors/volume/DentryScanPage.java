package io.troupe.actors.volume;

import java.util.List;

/**
 * A step of a scan through all directory entries of a partition.
 *
 * @param directory with the cookie, the position after which the scan continues
 */
public record DentryScanPage(List<Link> links, long directory, long cookie, boolean last) {

  /** The position before the first entry. */
  public static final DentryScanPage START = new DentryScanPage(List.of(), 0, 0, false);

  /** An entry in a directory that refers to an inode. */
  public record Link(long directory, long inode) {}

  public DentryScanPage {
    links = List.copyOf(links);
  }
}
