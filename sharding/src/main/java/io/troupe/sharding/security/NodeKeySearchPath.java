package io.troupe.sharding.security;

import com.typesafe.config.Config;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The directories in which nodes write the pointer files of {@link LocalNodeKeyLocator}. */
final class NodeKeySearchPath {
  private static final String KEY = "troupe.tls.local-nodes";
  private static final String AUTO = "auto";

  /**
   * As in troupe@.service. Read by the service user, and by root, which mounts those nodes'
   * volumes.
   */
  private static final Path SYSTEMD_CONFIG_DIR = Path.of("/var/lib/troupe/.config");

  private static final Path SELF = Path.of("/proc/self");
  private static final Set<PosixFilePermission> PRIVATE =
      PosixFilePermissions.fromString("rwx------");

  private NodeKeySearchPath() {}

  /**
   * The directory that this process writes to; a temporary one if the user has no writable home.
   */
  static Path writeDirectory(Config config) {
    if (!config.getString(KEY).equals(AUTO)) {
      return Path.of(config.getString(KEY));
    }
    Path defaultDirectory = nodes(xdg().orElseGet(NodeKeySearchPath::home));
    return canBeWritten(defaultDirectory)
        ? defaultDirectory
        : temporary(tmp(), true).orElse(defaultDirectory);
  }

  /**
   * All directories to search, since mount(8) and cron have a different environment than a shell.
   */
  static List<Path> searchPath(Config config, boolean withUnits) {
    if (!config.getString(KEY).equals(AUTO)) {
      return List.of(writeDirectory(config));
    }
    return Stream.concat(
            Stream.concat(
                    xdg().stream(),
                    withUnits ? Stream.of(home(), SYSTEMD_CONFIG_DIR) : Stream.of(home()))
                .filter(Path::isAbsolute)
                .map(NodeKeySearchPath::nodes),
            temporary(tmp(), false).stream())
        .distinct()
        .toList();
  }

  private static Optional<Path> xdg() {
    return Optional.ofNullable(System.getenv("XDG_CONFIG_HOME"))
        .map(Path::of)
        .filter(Path::isAbsolute);
  }

  /** The user's configuration directory, which is below "?" for a user unknown to the system. */
  private static Path home() {
    return Path.of(System.getProperty("user.home"), ".config");
  }

  private static Path tmp() {
    return Path.of(System.getProperty("java.io.tmpdir"));
  }

  private static Path nodes(Path base) {
    return base.resolve("troupe").resolve("nodes");
  }

  private static boolean canBeWritten(Path directory) {
    Path existing = directory;
    while (existing != null && !Files.exists(existing)) {
      existing = existing.getParent();
    }
    return directory.isAbsolute()
        && existing != null
        && Files.isDirectory(existing)
        && Files.isWritable(existing);
  }

  /**
   * The user's temporary directory; empty unless it is private to this user, since anyone could
   * have created it.
   */
  static Optional<Path> temporary(Path below, boolean create) {
    try {
      Path directory = below.resolve("troupe-nodes-" + Files.getAttribute(SELF, "unix:uid"));
      if (create) {
        Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(PRIVATE));
      }
      PosixFileAttributes attributes =
          Files.readAttributes(directory, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      return attributes.isDirectory()
              && attributes.owner().equals(Files.getOwner(SELF))
              && attributes.permissions().equals(PRIVATE)
          ? Optional.of(directory)
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
