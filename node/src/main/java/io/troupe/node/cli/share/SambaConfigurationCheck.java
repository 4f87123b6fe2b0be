package io.troupe.node.cli.share;

import io.troupe.node.cli.connection.TroupeMountTable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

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
   * Returns the problems of each enabled share that can reach a mount, or that {@code troupe share
   * smb} has printed.
   *
   * @throws IOException if Samba is not installed or cannot load the file
   */
  public static Map<String, List<SambaProblem>> run(Path file)
      throws IOException, InterruptedException {
    return run(
        SambaInstallation.shares(file),
        TroupeMountTable.read(),
        SambaInstallation.missingModules(),
        homeDirectories());
  }

  /** Returns where [homes] can lead. /home stands for the users of a directory service. */
  private static List<Path> homeDirectories() throws IOException {
    return Stream.concat(
            Stream.of("/home"),
            Files.readAllLines(Path.of("/etc/passwd"), StandardCharsets.ISO_8859_1).stream()
                .map(line -> line.split(":", -1))
                .filter(
                    fields -> fields.length == 7 && !fields[6].matches(".*/(nologin|false|sync)"))
                .map(fields -> fields[5]))
        .distinct()
        .map(SambaConfigurationCheck::real)
        .toList();
  }

  static Map<String, List<SambaProblem>> run(
      Map<String, Map<String, String>> shares,
      TroupeMountTable mounts,
      List<String> missingModules,
      List<Path> homes)
      throws IOException {
    List<String> withoutFruit =
        shares.entrySet().stream()
            .filter(
                e -> new SambaConfigurationCheck(e.getValue()).isDiskShareWithoutFruit(e.getKey()))
            .map(Map.Entry::getKey)
            .toList();
    Map<String, List<SambaProblem>> found = new LinkedHashMap<>();
    for (Map.Entry<String, Map<String, String>> share : shares.entrySet()) {
      SambaConfigurationCheck check = new SambaConfigurationCheck(share.getValue());
      if (!check.isOn("available")) {
        continue;
      }
      boolean isHomes =
          check.value("path").contains("%H")
              || (share.getKey().equalsIgnoreCase("homes") && check.value("path").isEmpty());
      List<TroupeMountTable.Mount> reached =
          reachable(mounts, isHomes ? homes : List.of(check.directory()));
      if (reached.isEmpty() && !share.getValue().containsKey(SambaShare.EXCLUSIVE)) {
        continue;
      }
      if (!isHomes) {
        check.checkDirectory(mounts);
      }
      for (TroupeMountTable.Mount mount : reached) {
        check.problems.addAll(SharedMountCheck.problems(mount, check.isOn(SambaShare.EXCLUSIVE)));
      }
      check.checkSettings();
      check.checkModules(missingModules, withoutFruit);
      found.put(share.getKey(), check.problems);
    }
    return found;
  }

  /** Returns the mounts in which one of the directories lies, and those below them. */
  private static List<TroupeMountTable.Mount> reachable(
      TroupeMountTable mounts, List<Path> directories) {
    return directories.stream()
        .filter(Path::isAbsolute)
        .flatMap(
            directory ->
                Stream.concat(
                    mounts.containing(directory).stream(),
                    mounts.mounts().stream()
                        .filter(mount -> mount.directory().startsWith(directory))))
        .distinct()
        .toList();
  }

  private boolean isDiskShareWithoutFruit(String name) {
    return isOn("available")
        && !isOn("printable")
        && !name.endsWith("$")
        && !modules().contains("fruit");
  }

  private List<String> modules() {
    return SambaInstallation.modules(value(SambaInstallation.MODULES));
  }

  /**
   * Of a path with variables, such as /mnt/home/%U, this is the part that all users have in common.
   */
  private Path directory() {
    // Samba removes enclosing quotation marks, but testparm prints them.
    String unquoted = value("path").replaceAll("^\"|\"$", "");
    return real(unquoted.replaceFirst("[^/]*%.*", ""));
  }

  private static Path real(String name) {
    Path path = Path.of(name);
    try {
      return path.isAbsolute() ? path.toRealPath() : path;
    } catch (IOException e) {
      return path; // checkDirectory reports it
    }
  }

  private void checkDirectory(TroupeMountTable mounts) {
    if (settings.containsKey(SambaShare.EXCLUSIVE) && mounts.containing(directory()).isEmpty()) {
      require(
          false,
          value("path")
              + " is not in a mounted Troupe volume; mount the volume before Samba starts");
    } else {
      require(
          Files.isDirectory(directory()),
          value("path") + " is not an accessible directory; create it, or correct the path");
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

  private void checkModules(List<String> missingModules, List<String> withoutFruit) {
    List<String> modules = modules();
    for (String module : SambaInstallation.modules(value(SambaInstallation.GLOBAL_MODULES))) {
      require(
          modules.contains(module),
          "the module "
              + module
              + " of [global] is off for this share; add it to the share's vfs objects");
    }
    recommend(
        !modules.contains("fruit") || withoutFruit.isEmpty(),
        "a Mac that first connects to "
            + String.join(" or ", withoutFruit)
            + " loses Apple's extensions on this share too; list fruit and streams_xattr in the vfs objects of every share");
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
