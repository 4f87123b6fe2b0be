package io.troupe.node.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Loads the classes of all plug-ins, so that sources and jars can use each other. Troupe's own
 * classes and libraries take precedence. The jars stay open until the process exits.
 */
final class PluginClassLoader extends URLClassLoader {
  /** Marks the plug-ins' frames in a stack trace. */
  static final String NAME = "plugins";

  private static final int HASH_BYTES = 6;

  private final Map<String, CompiledClass> compiled;

  PluginClassLoader(Map<String, CompiledClass> compiled, List<Path> jars)
      throws MalformedURLException {
    super(NAME, new URL[0], PluginClassLoader.class.getClassLoader());
    this.compiled = Map.copyOf(compiled);

    for (Path jar : jars) {
      addURL(jar.toUri().toURL());
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    CompiledClass found = compiled.get(name);
    return found == null
        ? super.findClass(name)
        : defineClass(name, found.bytes(), 0, found.bytes().length);
  }

  /**
   * Hashes the file of a class, and the sources and jars that its source uses, directly or through
   * other sources. An unrelated plug-in does not change the result.
   */
  String hashOf(String className) throws IOException {
    Set<Path> files = new HashSet<>();
    Set<String> seen = new HashSet<>(Set.of(className));
    Deque<String> pending = new ArrayDeque<>(seen);
    while (!pending.isEmpty()) {
      String name = pending.remove();
      CompiledClass source = compiled.get(name);
      if (source == null) {
        Optional.ofNullable(findResource(name.replace('.', '/') + ".class"))
            .map(PluginClassLoader::fileOf)
            .ifPresent(files::add);
      } else {
        files.add(source.source());
        source.references().stream().filter(seen::add).forEach(pending::add);
      }
    }
    Set<String> hashes = new TreeSet<>();
    for (Path file : files) {
      try (InputStream in = Files.newInputStream(file)) {
        hashes.add(hash(in));
      }
    }
    return hash(new ByteArrayInputStream(String.join("", hashes).getBytes(UTF_8)));
  }

  /**
   * Returns the jar that contains a resource, or the resource's own file if it is in a directory.
   */
  static Path fileOf(URL resource) {
    String path = resource.getPath();
    String file =
        resource.getProtocol().equals("jar")
            ? path.substring(path.indexOf(':') + 1, path.lastIndexOf("!/"))
            : path;
    // A Class-Path entry need not be a valid URI.
    return Path.of(URLDecoder.decode(file.replace("+", "%2B"), UTF_8));
  }

  private static String hash(InputStream in) throws IOException {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      in.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      return HexFormat.of().formatHex(digest.digest(), 0, HASH_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK has no SHA-256", e);
    }
  }
}
