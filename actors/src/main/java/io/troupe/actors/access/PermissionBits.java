package io.troupe.actors.access;

/** The read, write and execute permission bits, as in a file mode. */
public final class PermissionBits {
  public static final int READ = 4;
  public static final int WRITE = 2;

  /** Search permission on a directory, or execute permission on a file. */
  public static final int SEARCH = 1;

  private PermissionBits() {}
}
