package io.troupe.node.cli.share;

import io.troupe.node.cli.connection.TroupeMountTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks the shares of a Samba configuration that serve Troupe volumes, for {@code troupe doctor}.
 */
public final class SambaConfigurationCheck {
  /** Where distributions keep the configuration. */
  public static final Path DEFAULT_FILE = Path.of("/etc/samba/smb.conf");

  private static final Set<String> TRUE = Set.of("yes", "true", "on", "1");

  private final Map<String, String> settings;
  private final List<SambaProblem> problems = new ArrayList<>();

  private SambaConfigurationCheck(Map<String, String> settings) {
    this.settings = settings;
  }

  /** Whether this machine has a Samba server, and a configuration in the usual place. */
  public static boolean hasDefaultServer() {
    return Files.exists(DEFAULT_FILE) && SambaInstallation.find("smbd").isPresent();
  }

  /**
   * Returns the problems of each enabled share that lies in a mount, or that {@code troupe share
   * smb} has printed.
   *
   * @throws IOException if Samba is not installed or cannot load the file
   */
  public static Map<String, List<SambaProblem>> run(Path file)
      throws IOException, InterruptedException {
    return run(
        SambaInstallation.shares(file),
        TroupeMountTable.read(),
        SambaInstallation.missingModules());
  }

  static Map<String, List<SambaProblem>> run(
      Map<String, Map<String, String>> shares, TroupeMountTable mounts, List<String> missingModules)
      throws IOException {
    Map<String, List<SambaProblem>> found = new LinkedHashMap<>();
    for (Map.Entry<String, Map<String, String>> share : shares.entrySet()) {
      SambaConfigurationCheck check = new SambaConfigurationCheck(share.getValue());
      if (!check.isOn("available")) {
        continue;
      }
      Optional<TroupeMountTable.Mount> mount = mounts.containing(check.directory());
      if (mount.isPresent() || share.getValue().containsKey(SambaShare.EXCLUSIVE)) {
        check.checkDirectory(mount);
        check.checkSettings();
        check.checkModules(missingModules);
        found.put(share.getKey(), check.problems);
      }
    }
    return found;
  }

  /**
   * Of a path with variables, such as /mnt/home/%U, this is the part that all users have in common.
   */
  private Path directory() {
    // Samba removes enclosing quotation marks, but testparm prints them.
    String unquoted = value("path").replaceAll("^\"|\"$", "");
    Path path = Path.of(unquoted.replaceFirst("[^/]*%.*", ""));
    try {
      return path.isAbsolute() ? path.toRealPath() : path;
    } catch (IOException e) {
      return path; // checkDirectory reports it
    }
  }

  private void checkDirectory(Optional<TroupeMountTable.Mount> mount) throws IOException {
    if (mount.isEmpty()) {
      require(
          false,
          value("path")
              + " is not in a mounted Troupe volume; mount the volume before Samba starts");
    } else {
      require(
          Files.isDirectory(directory()),
          value("path") + " is not an accessible directory; create it, or correct the path");
      problems.addAll(SharedMountCheck.problems(mount.get(), isOn(SambaShare.EXCLUSIVE)));
    }
  }

  private void checkSettings() {
    require(
        isOn(SambaShare.EXCLUSIVE) || !isOn("oplocks"),
        "clients cache files, and miss changes and locks of other mounts; set oplocks = no");
    require(
        !isOn("fake oplocks"), "clients cache files without coordination; set fake oplocks = no");
    if (!isOn(SambaShare.EXCLUSIVE)) {
      for (String key : List.of("locking", "posix locking")) {
        require(isOn(key), "locks do not reach other mounts; set " + key + " = yes");
      }
      require(
          !isOn("fruit:time machine"),
          "Time Machine keeps locks from reaching other mounts; give it a share of its own, with --exclusive");
    }
    require(
        isOn("strict sync"),
        "Samba ignores flushes, so a crash can lose saved files; set strict sync = yes");
  }

  private void checkModules(List<String> missingModules) {

    List<String> modules = List.of(value("vfs objects").split("[\\s,]+", -1));
    for (String module : missingModules) {
      require(
          !modules.contains(module),
          "Samba lacks the module " + module + "; install the package samba-vfs-modules");
    }
    recommend(
        modules.contains("fruit") && modules.indexOf("fruit") < modules.indexOf("streams_xattr"),
        "macOS metadata and alternate data streams are not stored; list fruit and then streams_xattr in vfs objects");
    recommend(
        modules.contains("shadow_copy2")
            && value("shadow:format").equals(SambaShare.SNAPSHOT_FORMAT)
            && settings.getOrDefault("shadow:snapdir", ".snapshots").endsWith(".snapshots")
            && !isOn("shadow:localtime"),
        "snapshots are not Previous Versions; use the vfs objects and shadow settings of troupe share smb");
  }

  private String value(String key) {
    return settings.getOrDefault(key, "");
  }

  private boolean isOn(String key) {
    return TRUE.contains(value(key).toLowerCase(Locale.ROOT));
  }

  private void require(boolean isGood, String text) {
    if (!isGood) {
      problems.add(new SambaProblem(true, text));
    }
  }

  private void recommend(boolean isGood, String text) {
    if (!isGood) {
      problems.add(new SambaProblem(false, text));
    }
  }
}
