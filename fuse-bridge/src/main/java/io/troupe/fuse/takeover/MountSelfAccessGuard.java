package io.troupe.fuse.takeover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The paths that a process must avoid while it takes over a mount, because nothing serves them. No
 * method accesses the mount.
 *
 * @param root the mount point, without symbolic links
 */
public record MountSelfAccessGuard(Path root) {
  /** The limit of Linux on symbolic links in one path resolution. */
  private static final int MAX_LINKS = 40;

  /** Variables with paths that the shell, the dynamic linker, libc or the launcher may access. */
  private static final Pattern PATH_VARIABLE =
      Pattern.compile(".*(PATH|HOME|DIRS?|PWD|ENV)|LD_PRELOAD");

  private static final List<String> SYSTEM_PATH = List.of("/usr/bin", "/bin");

  /** Whether resolving the path enters the mount. */
  public boolean contains(Path path) {
    return contains(path.toAbsolutePath(), MAX_LINKS);
  }

  private boolean contains(Path path, int linksLeft) {
    Path resolved = Path.of("/");
    for (int i = 0; i < path.getNameCount(); i++) {
      resolved = resolved.resolve(path.getName(i)).normalize();
      if (resolved.startsWith(root)) {
        return true;
      }
      if (Files.isSymbolicLink(resolved)) {
        try {
          Path target = resolved.resolveSibling(Files.readSymbolicLink(resolved));
          if (i + 1 < path.getNameCount()) {
            target = target.resolve(path.subpath(i + 1, path.getNameCount()));
          }
          return linksLeft > 0 && contains(target, linksLeft - 1);
        } catch (IOException e) {
          return false; // the link has just been removed
        }
      }
    }
    return false;
  }

  /** A mutable copy of an environment, without the paths that enter the mount. */
  Map<String, String> removeFrom(Map<String, String> environment) {
    Map<String, String> safe = new HashMap<>();
    environment.forEach(
        (name, value) -> {
          List<String> parts =
              PATH_VARIABLE.matcher(name).matches() ? outside(value) : List.of(value);
          if (!parts.isEmpty()) {
            safe.put(name, String.join(":", parts));
          }
        });
    Set<String> path = new LinkedHashSet<>(outside(environment.getOrDefault("PATH", "")));
    path.remove("");
    path.addAll(SYSTEM_PATH);
    safe.put("PATH", String.join(":", path));
    return safe;
  }

  private List<String> outside(String paths) {
    return Stream.of(paths.split(":", -1)).filter(this::isOutside).toList();
  }

  private boolean isOutside(String path) {
    try {
      return !contains(Path.of(path));
    } catch (InvalidPathException e) {
      return false;
    }
  }
}
