package io.troupe.backup.repository;

import io.troupe.backup.BackupException;
import io.troupe.backup.destination.Destination;

/** A file of the repository is missing, or fails its integrity check. */
public final class DamagedFileException extends BackupException {
  private static final long serialVersionUID = 1L;
  private final String file;
  private final boolean isMissing;

  DamagedFileException(Destination destination, String file, boolean isMissing) {
    super(
        "%s in %s is %s; troupe backup verify lists the affected backups"
            .formatted(file, destination, isMissing ? "missing" : "damaged"));
    this.file = file;
    this.isMissing = isMissing;
  }

  public String file() {
    return file;
  }

  public boolean isMissing() {
    return isMissing;
  }
}
