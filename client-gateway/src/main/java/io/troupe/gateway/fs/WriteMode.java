package io.troupe.gateway.fs;

/** What a write waits for. */
public enum WriteMode {
  /** See {@link InodeFileSystem#write}. */
  BACK,

  /** See {@link InodeFileSystem#writeThrough}. */
  THROUGH,

  /** See {@link InodeFileSystem#writeBeforeSync}. */
  BEFORE_SYNC
}
