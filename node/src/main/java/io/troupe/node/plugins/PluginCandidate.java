package io.troupe.node.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/**
 * A class that may be a plug-in.
 *
 * @param file its source file, or the jar or service file that lists it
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
        parse(file.getInputStream(entry), jar, jar + "!/" + entry.getName())
            .forEach(c -> found.putIfAbsent(c.className(), c));
      }
    } catch (IOException e) {
      throw new PluginException(jar + " is not a readable jar: " + e.getMessage());
    }
    return List.copyOf(found.values());
  }

  /**
   * Returns the providers of an interface in all jars and in the {@code Class-Path} of their
   * manifests, as {@link java.util.ServiceLoader} finds them.
   */
  static List<PluginCandidate> providersOf(Class<?> type, PluginClassLoader classes)
      throws IOException {
    String serviceFile = "META-INF/services/" + type.getName();
    List<PluginCandidate> found = new ArrayList<>();
    for (URL resource : Collections.list(classes.findResources(serviceFile))) {
      Path file = PluginClassLoader.fileOf(resource);
      URLConnection connection = resource.openConnection();
      connection.setUseCaches(false);
      found.addAll(
          parse(
              connection.getInputStream(),
              file,
              file.endsWith(serviceFile) ? file.toString() : file + "!/" + serviceFile));
    }
    return found;
  }

  /** Reads and closes a service file. */
  private static List<PluginCandidate> parse(InputStream serviceFile, Path file, String location)
      throws IOException {
    try (serviceFile) {
      List<String> lines = new String(serviceFile.readAllBytes(), UTF_8).lines().toList();
      List<PluginCandidate> found = new ArrayList<>();
      for (int i = 0; i < lines.size(); i++) {
        String name = lines.get(i).replaceFirst("#.*", "").strip();
        if (!name.isEmpty()) {
          found.add(new PluginCandidate(name, file, location + ":" + (i + 1), true));
        }
      }
      return found;
    }
  }

  /** Whether a service file lists the class, instead of a source file defining it. */
  boolean isListed() {
    return !file.toString().endsWith(".java");
  }
}
