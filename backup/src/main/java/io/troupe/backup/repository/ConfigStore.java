package io.troupe.backup.repository;

import io.troupe.backup.BackupException;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.UnreadableFileException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code config} and its copy. No backup is readable without the master key, so one bad
 * byte must not cost that key. Release 0.3 wrote no copy.
 */
record ConfigStore(Destination destination) {
  /** A name that users will not have given to a copy of their own. */
  static final String COPY = "troupe-config-copy";

  static final List<String> FILES = List.of(RepositoryConfig.FILE, COPY);

  private static final Logger LOG = LoggerFactory.getLogger(ConfigStore.class);

  /** Reads {@code config} itself. */
  RepositoryConfig read() {
    Optional<byte[]> bytes = destination.read(RepositoryConfig.FILE);
    return bytes
        .flatMap(found -> RepositoryConfig.decode(found, destination))
        .orElseThrow(() -> new BackupException(describeLoss(bytes.isEmpty())));
  }

  private String describeLoss(boolean isMissing) {
    if (readIfIntact(COPY).isPresent()) {
      return (isMissing ? "%s has no file named config" : "the file config in %s is damaged")
              .formatted(destination)
          + "; copy the file "
          + COPY
          + " there to that name";
    }
    return isMissing
        ? destination + " holds no backups: it has no file named config; check the location"
        : "the file config in %s is damaged, or does not belong to a Troupe backup; restore it from a copy, or use another destination"
            .formatted(destination);
  }

  /** Reads one of the {@link #FILES}; empty if it is missing or damaged. */
  Optional<RepositoryConfig> readIfIntact(String file) {
    try {
      return destination.read(file).flatMap(bytes -> RepositoryConfig.decode(bytes, destination));
    } catch (UnreadableFileException e) {
      return Optional.empty();
    }
  }

  /** Returns the fault of one of the {@link #FILES}. The copy may be absent. */
  Optional<DamagedFileException> faultOf(String file) {
    try {
      Optional<byte[]> bytes = destination.read(file);
      boolean isFine =
          bytes
              .map(found -> RepositoryConfig.decode(found, destination).isPresent())
              .orElse(file.equals(COPY));
      return isFine
          ? Optional.empty()
          : Optional.of(
              new DamagedFileException(
                  destination, file, bytes.isEmpty() ? FileFault.MISSING : FileFault.DAMAGED));
    } catch (UnreadableFileException e) {
      return Optional.of(DamagedFileException.ofFailedRead(destination, file, e));
    }
  }

  /** Replaces the copy first, so that no copy keeps a password that {@code config} has lost. */
  void replace(RepositoryConfig config) {
    FILES.reversed().forEach(file -> destination.replace(file, config.encode()));
  }

  /**
   * Writes the copy, unless this repository has an intact one. That one stays even if it differs,
   * because a change of the password may be under way. After a failure, the next backup tries
   * again.
   */
  void ensureCopy(RepositoryConfig config) {
    try {
      if (!hasCopyOf(config) && !destination.create(COPY, config.encode()) && !hasCopyOf(config)) {
        destination.replace(COPY, config.encode());
      }
    } catch (BackupException e) {
      LOG.debug("event=backup-config-copy-not-written", e);
    }
  }

  private boolean hasCopyOf(RepositoryConfig config) {
    return readIfIntact(COPY).filter(copy -> copy.id().equals(config.id())).isPresent();
  }
}
