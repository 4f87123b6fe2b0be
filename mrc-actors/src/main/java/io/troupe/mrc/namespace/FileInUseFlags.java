package io.troupe.mrc.namespace;

/** The flags that are persisted, in one byte, for a file while it is in use. */
final class FileInUseFlags {
  /** The File entity may be counting opens, although the file is still linked. */
  static final int ENTITY_COUNTS_OPENS = 1;

  /** A client may hold locks on the file. */
  static final int LOCKED = 2;

  private FileInUseFlags() {}
}
