package io.troupe.actors.volume;

/**
 * A user's directory in {@code lost+found}, with the files of conflicting write-back changes.
 *
 * @param entries counted up to {@link #MAX_COUNTED}
 */
public record LostAndFoundDirectory(long inode, int uid, int entries) {
  public static final int MAX_COUNTED = 1_000;
}
