package io.troupe.backup.repository;

import io.troupe.backup.destination.ArchivedFileException;
import io.troupe.backup.destination.UnreadableFileException;
import java.util.Locale;

/** Why a file of the repository cannot be used. */
public enum FileFault {
  MISSING,
  DAMAGED,
  /** The user can make the file readable again, so its backups must not be given up. */
  ARCHIVED;

  static FileFault of(UnreadableFileException e) {
    return e instanceof ArchivedFileException ? ARCHIVED : DAMAGED;
  }

  /** Returns the word for messages and JSON. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the advice for the user, given the advice for a file that is lost. */
  public String remedy(String ifLost) {
    return this == ARCHIVED ? ArchivedFileException.REMEDY : ifLost;
  }
}
