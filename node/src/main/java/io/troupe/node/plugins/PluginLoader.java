package io.troupe.node.plugins;

import com.typesafe.config.Config;
import io.troupe.actors.policy.LoadedPolicy;
import io.troupe.actors.policy.Policy;
import io.troupe.actors.policy.PolicyRegistry;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the plug-ins of all kinds. A process does this once, so that two versions of a policy never
 * decide side by side.
 */
public final class PluginLoader {
  /** The setting that names the plug-in directory. */
  public static final String SETTING = "troupe.plugins";

  private static final Logger LOG = LoggerFactory.getLogger(PluginLoader.class);
  private static final Pattern POLICY_NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

  private final List<PluginDirectory> directories;
  private final List<PluginType<?>> types;
  private final Config config;
  private final Predicate<LoadedPolicy> isUnused;
  private final List<LoadedPolicy> loaded = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();

  /** Where each name was first defined, by kind and name. */
  private final Map<String, String> locations = new HashMap<>();

  private PluginLoader(
      List<PluginDirectory> directories,
      List<PluginType<?>> types,
      Config config,
      Predicate<LoadedPolicy> isUnused) {
    this.directories = directories;
    this.types = types;
    this.config = config;
    this.isUnused = isUnused;
  }

  /** Scans the directory {@link #SETTING}; empty if it is not set. */
  public static Optional<PluginDirectory> configuredDirectory(Config config) throws IOException {
    return !config.hasPath(SETTING) || config.getString(SETTING).isEmpty()
        ? Optional.empty()
        : Optional.of(
            PluginDirectory.scan(Path.of(config.getString(SETTING)), PluginDirectory.processUid()));
  }

  /**
   * Returns the built-in policies and the configured instances of the plug-ins in the directories.
   *
   * @param types the interfaces to look for, besides the subinterfaces of {@link Policy}
   * @throws PluginException with all problems that were found
   */
  public static List<LoadedPolicy> load(
      List<PluginDirectory> directories, List<PluginType<?>> types, Config config)
      throws IOException {
    return load(directories, types, config, policy -> false);
  }

  /**
   * Like {@link #load(List, List, Config)}, but tolerates some duplicate names.
   *
   * @param isUnused whether a plug-in will never be called, so that a duplicate name is only logged
   */
  public static List<LoadedPolicy> load(
      List<PluginDirectory> directories,
      List<PluginType<?>> types,
      Config config,
      Predicate<LoadedPolicy> isUnused)
      throws IOException {
    return new PluginLoader(directories, types, config, isUnused).load();
  }

  private List<LoadedPolicy> load() throws IOException {
    LoadedPolicy.builtIn().forEach(policy -> add(policy, "Troupe itself"));
    types.forEach(type -> type.builtIn().forEach(policy -> add(policy, "Troupe itself")));
    List<Path> sources = directories.stream().flatMap(d -> d.sources().stream()).toList();
    List<Path> jars = directories.stream().flatMap(d -> d.jars().stream()).distinct().toList();
    if (!sources.isEmpty() || !jars.isEmpty()) {
      Map<String, CompiledClass> compiled =
          sources.isEmpty() ? Map.of() : PluginCompiler.compile(sources, jars);
      PluginClassLoader classes = new PluginClassLoader(compiled, jars);
      List<PluginCandidate> candidates = new ArrayList<>();
      compiled.forEach(
          (name, compiledClass) -> candidates.add(PluginCandidate.of(name, compiledClass)));
      jars.forEach(jar -> candidates.addAll(PluginCandidate.listedIn(jar)));
      // Earlier releases also found login plug-ins through the Class-Path of a jar's manifest.
      for (PluginType<?> type : types) {
        for (PluginCandidate provider : PluginCandidate.providersOf(type.type(), classes)) {
          if (candidates.stream().noneMatch(c -> c.className().equals(provider.className()))) {
            candidates.add(provider);
          }
        }
      }
      for (PluginCandidate candidate : candidates) {
        try {
          load(candidate, classes);
        } catch (PluginException e) {
          problems.addAll(e.problems());
        } catch (ClassNotFoundException | LinkageError | SecurityException e) {
          problems.add(candidate.location() + ": cannot load " + candidate.className() + ": " + e);
        }
      }
    }
    if (!problems.isEmpty()) {
      throw new PluginException(problems);
    }
    return List.copyOf(loaded);
  }

  private void load(PluginCandidate candidate, PluginClassLoader classes)
      throws ClassNotFoundException, IOException {
    Class<?> type = Class.forName(candidate.className(), false, classes);
    if (!isPlugin(candidate, type) || isListedAgain(candidate, type)) {
      return;
    }
    String source =
        directories.stream()
            .map(PluginDirectory::root)
            .filter(candidate.file()::startsWith)
            .findFirst()
            .map(root -> root.relativize(candidate.file()))
            .orElse(candidate.file())
            .toString();
    String hash = classes.hashOf(candidate.className());
    for (LoadedPolicy policy :
        PluginInitializer.call(candidate.location(), type, () -> instantiate(type, source, hash))) {
      if (policy.name() == null
          || (policy.instance() instanceof Policy
              && !POLICY_NAME.matcher(policy.name()).matches())) {
        throw new PluginException(
            "%s: name() returns '%s', but a name has 1 to 64 letters, digits, dots, dashes and underscores"
                .formatted(candidate.location(), policy.name()));
      }
      add(policy, candidate.location());
    }
  }

  /**
   * Whether a jar lists a class that is already loaded, which {@link java.util.ServiceLoader}
   * allowed for logins: the jar bundles Troupe's own classes, or lies beside another version of
   * itself.
   */
  private boolean isListedAgain(PluginCandidate candidate, Class<?> type) {
    return candidate.isListed()
        && loaded.stream()
            .anyMatch(
                p ->
                    p.instance().getClass() == type
                        && (p.isBuiltIn() || !(p.instance() instanceof Policy)));
  }

  /** Tells a plug-in from a helper class, and throws for a plug-in that cannot be instantiated. */
  private boolean isPlugin(PluginCandidate candidate, Class<?> type) {
    boolean hasKind =
        !LoadedPolicy.kindsOf(type).isEmpty()
            || types.stream().anyMatch(t -> t.type().isAssignableFrom(type));
    if (!hasKind || Modifier.isAbstract(type.getModifiers())) {
      if (candidate.isListed()) {
        throw new PluginException(
            candidate.location()
                + ": "
                + type.getName()
                + " is abstract or implements no plug-in interface");
      }
      return false;
    }
    boolean isPublic = Modifier.isPublic(type.getModifiers());
    if (!isPublic && !candidate.isDeclared()) {
      return false;
    }
    if (!isPublic
        || Arrays.stream(type.getConstructors()).noneMatch(c -> c.getParameterCount() == 0)) {
      throw new PluginException(
          candidate.location()
              + ": "
              + type.getName()
              + " must be a public class with a public constructor without parameters");
    }
    return true;
  }

  private List<LoadedPolicy> instantiate(Class<?> type, String source, String hash)
      throws ReflectiveOperationException {
    Object instance = type.getConstructor().newInstance();
    List<LoadedPolicy> policies = new ArrayList<>();
    if (instance instanceof Policy policy) {
      LoadedPolicy.kindsOf(type)
          .forEach(
              kind -> policies.add(new LoadedPolicy(kind, policy.name(), instance, source, hash)));
      policy.configure(config);
    }
    types.stream()
        .filter(t -> t.type().isInstance(instance))
        .forEach(
            t ->
                policies.add(
                    new LoadedPolicy(
                        t.kind(), t.nameOfInstance(instance), instance, source, hash)));
    return policies;
  }

  private void add(LoadedPolicy policy, String location) {
    String what = policy.kind().label() + " policy '" + policy.name() + "'";
    String first = locations.putIfAbsent(what, location);
    if (first == null) {
      loaded.add(policy);
    } else if (isUnused.test(policy)) {
      LOG.warn(
          "source={} event=plugin-ignored cause=\"the {} is already defined in {}\"",
          policy.source(),
          what,
          first);
    } else {
      problems.add(
          "%s: the %s is already defined in %s; rename one of them"
              .formatted(location, what, first));
    }
  }

  /** Creates the registry of a process, with the configured time limit. */
  public static PolicyRegistry registryOf(List<LoadedPolicy> policies, Config config) {
    Duration timeout =
        config.hasPath(PolicyRegistry.TIMEOUT_SETTING)
            ? config.getDuration(PolicyRegistry.TIMEOUT_SETTING)
            : PolicyRegistry.DEFAULT_TIMEOUT;
    if (!timeout.isPositive()) {
      throw new IllegalArgumentException(PolicyRegistry.TIMEOUT_SETTING + " must be more than 0");
    }
    return new PolicyRegistry(policies, timeout, System::nanoTime);
  }
}
