package io.troupe.node.login;

import com.typesafe.config.Config;
import io.troupe.actors.policy.LoadedPolicy;
import io.troupe.actors.policy.PolicyGuard;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.node.plugins.PluginDirectory;
import io.troupe.node.plugins.PluginInitializer;
import io.troupe.node.plugins.PluginLoader;
import io.troupe.node.plugins.PluginType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** The policies of all kinds that a node has loaded, including the built-in ones. */
public record NodePlugins(List<LoadedPolicy> loaded, PolicyRegistry registry) {
  private static final List<PluginType<?>> LOGIN_TYPES =
      List.of(
          new PluginType<>(PolicyKind.AUTHENTICATION, Authentication.class, Authentication::name),
          new PluginType<>(PolicyKind.USER_MAPPING, UserMapping.class, UserMapping::name));

  /**
   * The answer of a login plug-in, for which an IOException is an outage of its server and not a
   * fault.
   */
  private sealed interface Answer<T> {
    record Returned<T>(T value) implements Answer<T> {}

    record Unavailable<T>(IOException cause) implements Answer<T> {}
  }

  private interface LoginCall<T> {
    T invoke() throws IOException;
  }

  public NodePlugins {
    loaded = List.copyOf(loaded);
  }

  /**
   * Loads the directory {@code troupe.plugins}.
   *
   * @param servesLogins whether to also load the jars in {@code troupe.login.plugins}, a directory
   *     that other nodes need not have
   * @throws PluginException if any plug-in is broken
   */
  public static NodePlugins load(Config config, boolean servesLogins) throws IOException {
    List<PluginDirectory> directories =
        new ArrayList<>(PluginLoader.configuredDirectory(config).stream().toList());
    Optional<Path> loginJars = servesLogins ? LoginSettings.of(config).plugins() : Optional.empty();
    if (loginJars.isEmpty()) {
      return load(directories, config);
    }
    if (!Files.isDirectory(loginJars.get())) {
      throw new IllegalArgumentException(
          LoginSettings.SECTION + ".plugins: " + loginJars.get() + " is not a directory");
    }
    if (directories.isEmpty()
        || !Files.isSameFile(directories.getFirst().root(), loginJars.get())) {
      directories.add(PluginDirectory.scanJars(loginJars.get()));
    }
    // Earlier releases required only the selected names to be unique.
    LoginSettings settings = LoginSettings.of(config);
    List<LoadedPolicy> loaded =
        PluginLoader.load(directories, LOGIN_TYPES, config, plugin -> isUnused(plugin, settings));
    return new NodePlugins(loaded, PluginLoader.registryOf(loaded, config));
  }

  /** Loads these directories instead of the configured ones. */
  public static NodePlugins load(List<PluginDirectory> directories, Config config)
      throws IOException {
    List<LoadedPolicy> loaded = PluginLoader.load(directories, LOGIN_TYPES, config);
    return new NodePlugins(loaded, PluginLoader.registryOf(loaded, config));
  }

  /**
   * Initializes the plug-ins that {@code troupe.login} names, or throws with a message that names
   * the missing plug-in or what it needs.
   */
  public Plugins openLogins(Config config) throws IOException {
    LoginSettings settings = LoginSettings.of(config);
    List<Authentication.Check> checks = new ArrayList<>();
    for (String name : settings.authentication()) {
      LoadedPolicy plugin = find(PolicyKind.AUTHENTICATION, "authentication", name);
      Authentication.Check check =
          open(plugin, () -> ((Authentication) plugin.instance()).open(config));
      checks.add((proof, now) -> guarded(plugin, () -> check.of(proof, now)));
    }
    LoginSettings.text(config, "domain")
        .map(UserNameDomainStripper::new)
        .ifPresent(domain -> checks.replaceAll(domain::appliedTo));
    LoadedPolicy mapping = find(PolicyKind.USER_MAPPING, "mapping", settings.mapping());
    UserMapping.Accounts accounts =
        open(mapping, () -> ((UserMapping) mapping.instance()).open(config));
    return new Plugins(checks, user -> guarded(mapping, () -> accounts.of(user)));
  }

  private static boolean isUnused(LoadedPolicy plugin, LoginSettings settings) {
    return switch (plugin.kind()) {
      case AUTHENTICATION -> !settings.authentication().contains(plugin.name());
      case USER_MAPPING -> !settings.mapping().equals(plugin.name());
      case AUTHORIZATION, PLACEMENT, REPLICA_SELECTION -> false;
    };
  }

  private LoadedPolicy find(PolicyKind kind, String key, String name) {
    List<LoadedPolicy> ofKind = loaded.stream().filter(plugin -> plugin.kind() == kind).toList();
    return ofKind.stream()
        .filter(plugin -> plugin.name().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "%s.%s: no plug-in is named '%s'; available: %s"
                        .formatted(
                            LoginSettings.SECTION,
                            key,
                            name,
                            String.join(
                                ", ", ofKind.stream().map(LoadedPolicy::name).sorted().toList()))));
  }

  private static <T> T open(LoadedPolicy plugin, LoginCall<T> open) throws IOException {
    return plugin.isBuiltIn()
        ? open.invoke()
        : PluginInitializer.call(
            plugin.source(),
            plugin.instance().getClass(),
            () -> Objects.requireNonNull(open.invoke(), "open() returned null"));
  }

  /** Calls a plug-in under its guard. A fault refuses the login as an outage does. */
  private <T> T guarded(LoadedPolicy plugin, LoginCall<T> call) throws IOException {
    PolicyGuard<Object> guard = registry.find(plugin.kind(), plugin.name()).orElseThrow();
    Optional<Answer<T>> answer =
        guard.call(
            instance -> {
              try {
                return new Answer.Returned<>(call.invoke());
              } catch (IOException e) {
                return new Answer.Unavailable<>(e);
              }
            },
            NodePlugins::problemOf);
    if (answer.isEmpty()) {
      throw new IOException(
          "the login plug-in " + plugin.name() + " " + guard.status().fault().orElse("failed"));
    }
    return switch (answer.get()) {
      case Answer.Returned<T>(T value) -> value;
      case Answer.Unavailable<T>(IOException cause) -> throw cause;
    };
  }

  private static Optional<String> problemOf(Answer<?> answer) {
    boolean hasNull =
        answer instanceof Answer.Returned<?>(Object value)
            && (value == null
                || (value instanceof Verdict.Proven proven && proven.user() == null)
                || (value instanceof Verdict.Refused refused && refused.why() == null));
    return hasNull ? Optional.of("returned null") : Optional.empty();
  }
}
