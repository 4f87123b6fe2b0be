package io.troupe.actors.snapshot;

/** The names under which the directories of a volume can show their snapshots. */
public final class SnapshotDirectoryNames {
  public static final String DEFAULT = ".snapshots";

  /** Directories do not show their snapshots. */
  public static final String OFF = "";

  private SnapshotDirectoryNames() {}

  /**
   * Whether the text is {@link #OFF} or a file name that starts with a dot. The dot spares the
   * lookups of all other names a request for the volume's setting.
   */
  public static boolean isValid(String name) {
    return name.equals(OFF) || (name.startsWith(".") && SnapshotInfo.isValidName(name));
  }
}
