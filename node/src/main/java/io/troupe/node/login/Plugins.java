package io.troupe.node.login;

import com.typesafe.config.Config;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.function.Function;

/**
 * The configured login plug-ins, initialized. Their jars stay open until the process exits.
 *
 * @param checks the authenticators, in the order in which they are tried
 */
public record Plugins(List<Authentication.Check> checks, UserMapping.Accounts accounts) {
  public Plugins {
    checks = List.copyOf(checks);
  }

  /**
   * Loads the plug-ins, or throws with a message that names the missing plug-in or what it needs.
   */
  public static Plugins open(Config config) throws IOException {
    LoginSettings settings = LoginSettings.of(config);
    ClassLoader classes =
        settings.plugins().isPresent()
            ? withJarsOf(settings.plugins().get())
            : Plugins.class.getClassLoader();
    try {
      List<Authentication.Check> checks = new ArrayList<>();
      for (String name : settings.authentication()) {
        checks.add(
            find(
                    ServiceLoader.load(Authentication.class, classes),
                    Authentication::name,
                    "authentication",
                    name)
                .open(config));
      }
      LoginSettings.text(config, "domain")
          .map(UserNameDomainStripper::new)
          .ifPresent(domain -> checks.replaceAll(domain::appliedTo));
      return new Plugins(
          checks,
          find(
                  ServiceLoader.load(UserMapping.class, classes),
                  UserMapping::name,
                  "mapping",
                  settings.mapping())
              .open(config));
    } catch (ServiceConfigurationError | LinkageError e) {
      throw new IOException("cannot load a login plug-in: " + e, e);
    }
  }

  private static ClassLoader withJarsOf(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new IllegalArgumentException(
          LoginSettings.SECTION + ".plugins: " + directory + " is not a directory");
    }
    List<URL> jars = new ArrayList<>();
    try (DirectoryStream<Path> found = Files.newDirectoryStream(directory, "*.jar")) {
      for (Path jar : found) {
        jars.add(jar.toUri().toURL());
      }
    }
    jars.sort(Comparator.comparing(URL::toString));
    return new URLClassLoader(jars.toArray(URL[]::new), Plugins.class.getClassLoader());
  }

  private static <T> T find(
      ServiceLoader<T> loader, Function<T, String> nameOf, String key, String name) {
    List<T> all = loader.stream().map(ServiceLoader.Provider::get).toList();
    List<T> matching = all.stream().filter(plugin -> name.equals(nameOf.apply(plugin))).toList();
    if (matching.size() != 1) {
      throw new IllegalArgumentException(
          "%s.%s: %s plug-in is named '%s'; available: %s"
              .formatted(
                  LoginSettings.SECTION,
                  key,
                  matching.isEmpty() ? "no" : "more than one",
                  name,
                  String.join(", ", all.stream().map(nameOf).sorted().toList())));
    }
    return matching.getFirst();
  }
}
