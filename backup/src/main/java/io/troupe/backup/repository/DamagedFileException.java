package io.troupe.backup.repository;

import io.troupe.backup.BackupException;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.UnreadableFileException;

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

  static DamagedFileException ofFailedRead(
      Destination destination, String file, UnreadableFileException cause) {
    DamagedFileException e = new DamagedFileException(destination, file, FileFault.of(cause));
    e.initCause(cause);
    return e;
  }

  /** Whether only a read has failed. A later read may succeed, so this justifies no deletion. */
  public boolean mayBeIntact() {
    return getCause() instanceof UnreadableFileException;
  }

  public String file() {
    return file;
  }

  public FileFault fault() {
    return fault;
  }
}
