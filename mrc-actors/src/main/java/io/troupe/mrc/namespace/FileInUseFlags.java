package io.troupe.mrc.namespace;

/** The flags that are persisted, in one byte, for a file while it is in use. */
final class FileInUseFlags {
  /** A client may hold locks on the file. Flag 1, which release 0.3 may have set, is ignored. */
  static final int LOCKED = 2;

  private FileInUseFlags() {}
}
