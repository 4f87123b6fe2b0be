package io.troupe.actors.access;

/** Bits of what may be done to an inode, as in a mode. */
public final class Rights {
  public static final int READ = 4;
  public static final int WRITE = 2;

  /** Of a directory; of a file, to execute it. */
  public static final int SEARCH = 1;

  private Rights() {}
}
