package io.troupe.node.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/**
 * A class that may be a plug-in.
 *
 * @param file its source file or jar
 * @param location {@code FILE:LINE}, for errors
 * @param isDeclared whether the class was meant to be loaded: its jar lists it, or its source file
 *     is named after it
 */
record PluginCandidate(String className, Path file, String location, boolean isDeclared) {
  private static final List<String> SERVICE_FILES =
      List.of(
          "META-INF/services/io.troupe.actors.policy.", "META-INF/services/io.troupe.node.login.");

  static PluginCandidate of(String className, CompiledClass compiled) {
    return new PluginCandidate(
        className,
        compiled.source(),
        compiled.location(),
        compiled.source().endsWith(className.substring(className.lastIndexOf('.') + 1) + ".java"));
  }

  /**
   * Returns the classes that a jar lists as providers of Troupe's interfaces. Its other classes are
   * never inspected, because a library's may have missing dependencies.
   */
  static List<PluginCandidate> listedIn(Path jar) {
    Map<String, PluginCandidate> found = new TreeMap<>();
    try (JarFile file = new JarFile(jar.toFile())) {
      for (JarEntry entry :
          file.stream()
              .filter(e -> SERVICE_FILES.stream().anyMatch(e.getName()::startsWith))
              .toList()) {
        List<String> lines =
            new String(file.getInputStream(entry).readAllBytes(), UTF_8).lines().toList();
        for (int i = 0; i < lines.size(); i++) {
          String name = lines.get(i).replaceFirst("#.*", "").strip();
          if (!name.isEmpty()) {
            found.putIfAbsent(
                name,
                new PluginCandidate(name, jar, jar + "!/" + entry.getName() + ":" + (i + 1), true));
          }
        }
      }
    } catch (IOException e) {
      throw new PluginException(jar + " is not a readable jar: " + e.getMessage());
    }
    return List.copyOf(found.values());
  }

  boolean isInJar() {
    return file.toString().endsWith(".jar");
  }
}
