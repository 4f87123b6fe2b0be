package io.troupe.backup.repository;

import io.troupe.backup.BackupException;
import io.troupe.backup.destination.Destination;

/** A file of the repository is missing or unreadable, or fails its integrity check. */
public final class DamagedFileException extends BackupException {
  private static final long serialVersionUID = 1L;
  private final String file;
  private final FileFault fault;

  DamagedFileException(Destination destination, String file, FileFault fault) {
    super(
        "%s in %s is %s; troupe backup verify lists the affected backups"
            .formatted(file, destination, fault.label()));
    this.file = file;
    this.fault = fault;
  }

  public String file() {
    return file;
  }

  public FileFault fault() {
    return fault;
  }
}
