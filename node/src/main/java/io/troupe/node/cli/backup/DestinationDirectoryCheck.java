package io.troupe.node.cli.backup;

import io.troupe.fuse.mount.ProcMountInfo;
import io.troupe.node.cli.connection.TroupeMountTable;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds the signs that a directory is not where the user wants the backups. A backup creates its
 * destination, so a mistyped location would otherwise be a success.
 *
 * @param location as the user gave it
 */
record DestinationDirectoryCheck(String location, Consumer<String> warnings) {
  /** Below these, people mount their external disks. */
  private static final List<Path> MOUNT_AREAS =
      List.of(Path.of("/mnt"), Path.of("/media"), Path.of("/run/media"));

  /**
   * Refuses to start a repository in a location that looks remote, unless the user has marked it as
   * a path or has created the directory.
   */
  void checkSpelling(boolean hasEndpoint, boolean isNew) {
    boolean isMarkedAsPath = location.matches("(?s)\\.{0,2}/.*|\\.{1,2}");
    boolean isLikeSsh = !isMarkedAsPath && location.matches("(?s)[^/:]+@[^/:]+:.*|[^/:]+:[/~].*");
    if (!hasEndpoint && !isLikeSsh) {
      return;
    }
    String advice =
        isLikeSsh
            ? "Troupe cannot back up over SSH, so mount the remote directory"
            : "--s3-endpoint applies only to a destination such as s3://BUCKET/PREFIX";
    if (isNew && !isMarkedAsPath && !Files.isDirectory(Path.of(location))) {
      throw new CommandFailedException(
          "%s would be a new local directory; %s, or write ./%s if you mean that directory"
              .formatted(location, advice, location));
    }
    warnings.accept("the backups go to the local directory %s; %s".formatted(absolute(), advice));
  }

  /** Warns if the directory of a new repository is in use, or seems to lack its disk. */
  void checkAsNew(ProcMountInfo mounts) throws IOException {
    Path directory = resolved();
    if (MOUNT_AREAS.stream()
        .filter(directory::startsWith)
        .anyMatch(
            area ->
                mounts.entries().stream()
                    .map(mount -> Path.of(mount.directory()))
                    .noneMatch(mount -> mount.startsWith(area) && directory.startsWith(mount)))) {
      warnings.accept(
          "no disk is mounted at or above %s; check that the backups go where you want them"
              .formatted(directory));
    }
    if (Files.isDirectory(directory) && Files.isReadable(directory)) {
      try (Stream<Path> entries = Files.list(directory)) {
        if (entries.anyMatch(entry -> !entry.endsWith("lost+found"))) {
          warnings.accept(
              "%s holds other files; Troupe leaves them alone, but a directory of their own is safer for backups"
                  .formatted(directory));
        }
      }
    }
  }

  /** Warns if the backups would be lost together with the volume. */
  void checkOutside(String volume, TroupeMountTable mounts) throws IOException {
    if (mounts.containing(resolved()).filter(mount -> mount.volume().equals(volume)).isPresent()) {
      warnings.accept(
          "%s is inside a mount of volume %s, so the backups would be lost with the volume; choose another disk or a bucket"
              .formatted(absolute(), volume));
    }
  }

  Path absolute() {
    return Path.of(location).toAbsolutePath();
  }

  /** Follows the symbolic links in the part of the path that exists. */
  private Path resolved() throws IOException {
    Path existing = absolute();
    while (!Files.exists(existing)) {
      existing = Objects.requireNonNull(existing.getParent());
    }
    return existing.toRealPath().resolve(existing.relativize(absolute())).normalize();
  }
}
