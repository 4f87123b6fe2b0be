package io.troupe.node.plugins;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The files of a plug-in directory, sorted by path. */
public record PluginDirectory(Path root, List<Path> sources, List<Path> jars) {
  private static final Logger LOG = LoggerFactory.getLogger(PluginDirectory.class);

  /** Guards against a setting that names the wrong directory. */
  private static final int MAX_ENTRIES = 10_000;

  private static final int GROUP_WRITE = 020;
  private static final int OTHERS_WRITE = 002;
  private static final int STICKY = 01000;

  public PluginDirectory {
    sources = List.copyOf(sources);
    jars = List.copyOf(jars);
  }

  /**
   * Finds the sources and jars in a directory and its subdirectories, except hidden ones.
   *
   * @param trustedUid the user who may own the files, besides root
   * @throws PluginException if another user could change them, and so run code in this process, or
   *     if a link to one of them is dangling
   */
  public static PluginDirectory scan(Path root, int trustedUid) throws IOException {
    requireDirectory(root);
    List<Path> visible = visibleEntries(root);
    for (Path link : danglingLinks(visible)) {
      if (link.toString().endsWith(".java") || link.toString().endsWith(".jar")) {
        throw new PluginException(
            link + " links to a missing file; restore the file, or remove the link");
      }
      logDangling(link); // its target may have been a directory of plug-ins
    }
    PluginDirectory found =
        new PluginDirectory(root, withSuffix(visible, ".java"), withSuffix(visible, ".jar"));
    List<String> problems =
        permissionProblems(
            Stream.of(
                    visible.stream().filter(Files::isDirectory).toList(), found.sources, found.jars)
                .flatMap(List::stream)
                .toList(),
            trustedUid);
    if (!problems.isEmpty()) {
      throw new PluginException(problems);
    }
    return found;
  }

  /**
   * Finds only the jars directly in a directory, as earlier releases did for logins. Unsafe
   * permissions and damaged jars are only logged, so that an upgraded node still starts.
   */
  public static PluginDirectory scanJars(Path root) throws IOException {
    requireDirectory(root);
    try (Stream<Path> all = Files.list(root)) {
      List<Path> entries = all.sorted().toList();
      danglingLinks(entries).forEach(PluginDirectory::logDangling);
      List<Path> jars =
          withSuffix(entries, ".jar").stream().filter(PluginDirectory::isReadableJar).toList();
      for (String problem :
          permissionProblems(
              Stream.concat(Stream.of(root), jars.stream()).toList(), processUid())) {
        LOG.warn("event=plugin-directory-not-private cause=\"{}\"", problem);
      }
      return new PluginDirectory(root, List.of(), jars);
    }
  }

  /** Returns the effective user of this process. */
  public static int processUid() throws IOException {
    return (int) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
  }

  /**
   * Returns the root and everything below it, sorted. Hidden directories, such as {@code .git}, are
   * not entered.
   */
  private static List<Path> visibleEntries(Path root) throws IOException {
    List<Path> entries = new ArrayList<>(List.of(root));
    for (int i = 0; i < entries.size(); i++) {
      if (Files.isDirectory(entries.get(i))) {
        requireNoLoop(root, entries.get(i));
        try (Stream<Path> children = Files.list(entries.get(i))) {
          children
              .filter(path -> !String.valueOf(path.getFileName()).startsWith("."))
              .limit(MAX_ENTRIES)
              .forEach(entries::add);
        } catch (UncheckedIOException e) {
          throw e.getCause();
        } catch (AccessDeniedException e) {
          throw new PluginException(
              entries.get(i) + " is not readable by this user; run chmod a+rx " + entries.get(i));
        }
      }
      if (entries.size() > MAX_ENTRIES) {
        throw new PluginException(
            root + " has more than " + MAX_ENTRIES + " files; keep only plug-ins in it");
      }
    }
    return entries.stream().sorted().toList();
  }

  private static void requireNoLoop(Path root, Path directory) throws IOException {
    if (!directory.equals(root)
        && Files.isSymbolicLink(directory)
        && directory.resolveSibling(".").toRealPath().startsWith(directory.toRealPath())) {
      throw new PluginException(
          directory + " links to a directory that contains it; remove the link");
    }
  }

  private static List<Path> danglingLinks(List<Path> paths) {
    return paths.stream()
        .filter(path -> Files.isSymbolicLink(path) && !Files.exists(path))
        .toList();
  }

  private static void logDangling(Path link) {
    LOG.warn("source={} event=plugin-ignored cause=\"the link's target is missing\"", link);
  }

  private static boolean isReadableJar(Path jar) {
    try {
      new JarFile(jar.toFile()).close();
      return true;
    } catch (IOException e) {
      LOG.warn(
          "source={} event=plugin-ignored cause=\"not a readable jar: {}\"", jar, e.getMessage());
      return false;
    }
  }

  private static void requireDirectory(Path root) {
    if (!Files.isDirectory(root)) {
      throw new PluginException(root + " is not a directory");
    }
  }

  private static List<Path> withSuffix(List<Path> paths, String suffix) {
    return paths.stream()
        .filter(path -> path.toString().endsWith(suffix) && Files.isRegularFile(path))
        .toList();
  }

  private static List<String> permissionProblems(List<Path> paths, int trustedUid)
      throws IOException {
    List<String> problems = new ArrayList<>();
    Set<Path> ancestors = new TreeSet<>();
    for (Path path : paths) {
      int owner = (int) Files.getAttribute(path, "unix:uid");
      if (owner != 0 && owner != trustedUid) {
        problems.add(
            "%s belongs to another user (uid %d); run chown root %1$s".formatted(path, owner));
      } else if ((modeOf(path) & (GROUP_WRITE | OTHERS_WRITE)) != 0) {
        problems.add("%s is writable by other users; run chmod go-w %1$s".formatted(path));
      }
      for (Path spelling : List.of(path.toAbsolutePath().normalize(), path.toRealPath())) {
        for (Path above = spelling.getParent(); above != null; above = above.getParent()) {
          ancestors.add(above);
        }
      }
    }
    for (Path above : ancestors) {
      if (problems.isEmpty() && (modeOf(above) & (OTHERS_WRITE | STICKY)) == OTHERS_WRITE) {
        problems.add(
            "%s is writable by all users, who could replace the plug-ins below it; run chmod o-w %1$s"
                .formatted(above));
      }
    }
    return problems;
  }

  private static int modeOf(Path path) throws IOException {
    return (int) Files.getAttribute(path, "unix:mode");
  }
}
