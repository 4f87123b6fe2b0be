package io.troupe.actors.metrics;

/** The file system operations that a node counts. The names are the values of a metric label. */
public enum FileSystemOperationKind {
  LOOKUP,
  GETATTR,
  READDIR,
  READLINK,
  GETXATTR,
  LISTXATTR,
  STATFS,
  OPEN,
  CREATE,
  MKDIR,
  SYMLINK,
  LINK,
  UNLINK,
  RMDIR,
  RENAME,
  SETATTR,
  SETXATTR,
  REMOVEXATTR,
  TRUNCATE,
  UPDATE_SIZE,
  SYNC_METADATA,
  READ,
  WRITE,
  PUNCH,
  SYNC_DATA,
  /** A request that carries other operations, which are also counted under their own kinds. */
  BATCH
}
