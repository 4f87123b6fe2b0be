package io.troupe.backup.catalog;

/**
 * A path of a backup that cannot be restored as it was.
 *
 * @param path starts with a slash; see {@link io.troupe.actors.fs.FileNameTextEncoding#decode}
 */
public record AffectedPath(String path, Loss loss) {
  /** What is lost. */
  public enum Loss {
    FILE("cannot be restored"),
    UNREADABLE("cannot be restored, because the volume could not read it for this backup"),
    ENTRIES("may lack entries"),
    ATTRIBUTES("has lost its owner, mode, times and extended attributes"),
    NAME("has lost its name");

    private final String description;

    Loss(String description) {
      this.description = description;
    }

    /** Returns the words that follow the path in a message. */
    public String description() {
      return description;
    }
  }
}
