package io.troupe.lsm;

/** How the blocks of a table are compressed. A block that hardly shrinks is stored as it is. */
public enum Compression {
  NONE,
  /** Halves the size of an inode or event, at about memory speed. */
  LZ4,
  /** Smaller than {@link #LZ4}, and several times slower to read. */
  ZSTD
}
