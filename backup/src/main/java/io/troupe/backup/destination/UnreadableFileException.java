package io.troupe.backup.destination;

import io.troupe.backup.BackupException;

/** A file exists, but a read of it has failed, for example at a bad sector. */
public sealed class UnreadableFileException extends BackupException permits ArchivedFileException {
  private static final long serialVersionUID = 1L;

  public UnreadableFileException(String message, Throwable cause) {
    super(message, cause);
  }
}
