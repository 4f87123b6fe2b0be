package io.troupe.backup.destination;

import io.troupe.backup.BackupException;

/** The destination has no space left. */
public final class DestinationFullException extends BackupException {
  private static final long serialVersionUID = 1L;

  public DestinationFullException(Destination destination, Throwable cause) {
    super(
        destination
            + " is full; earlier backups are intact: free some space, for example with troupe backup prune, and run the command again",
        cause);
  }

  public DestinationFullException(String message, Throwable cause) {
    super(message, cause);
  }
}
