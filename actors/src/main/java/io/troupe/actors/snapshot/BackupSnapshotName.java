package io.troupe.actors.snapshot;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of the snapshot that a backup reads: {@code backup-REPOSITORY-SEQUENCE[.VARIANT]}.
 *
 * @param variant 0 unless a copy of the repository has taken the name
 */
public record BackupSnapshotName(String repository, long sequence, int variant) {
  private static final Pattern NAME =
      Pattern.compile("backup-([0-9a-f]+)-([0-9]{1,10})(?:\\.([0-9]{1,9}))?");

  /** Returns empty for a snapshot that no backup has taken. */
  public static Optional<BackupSnapshotName> of(SnapshotInfo snapshot) {
    Matcher name = NAME.matcher(snapshot.name());
    return snapshot.origin() == SnapshotInfo.Origin.BACKUP && name.matches()
        ? Optional.of(
            new BackupSnapshotName(
                name.group(1),
                Long.parseLong(name.group(2)),
                name.group(3) == null ? 0 : Integer.parseInt(name.group(3))))
        : Optional.empty();
  }

  @Override
  public String toString() {
    return "backup-" + repository + "-" + sequence + (variant == 0 ? "" : "." + variant);
  }
}
