package io.troupe.actors.policy;

import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The policies of one process: the built-in ones, and the plug-ins that it loaded at startup.
 * Thread-safe.
 */
public final class PolicyRegistry extends Setup implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(PolicyRegistry.class);
  private static final Id ID = new Id();

  /** The setting with the time limit of a call to a {@link Policy}. */
  public static final String TIMEOUT_SETTING = "troupe.plugin-timeout";

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(1);

  /** Login plug-ins wait for other servers. A whole login times out after 15 s. */
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(14);

  private static final int LOGIN_THREADS = 64;
  private static final int POLICY_THREADS = 8;

  private record Key(PolicyKind kind, String name) {}

  private final Map<Key, PolicyGuard<?>> guards = new LinkedHashMap<>();
  private final PolicyFaultTracker missing;

  /**
   * Creates a registry of exactly these policies, whose names must be unique within each kind. An
   * actor system uses it if it is part of the system's {@code ActorSystemSetup}.
   */
  public PolicyRegistry(List<LoadedPolicy> policies, Duration timeout, LongSupplier nanoClock) {
    this.missing = new PolicyFaultTracker(nanoClock);
    for (LoadedPolicy policy : policies) {
      boolean isLogin = policy.kind().isForLogins();
      PolicyGuard<?> guard =
          new PolicyGuard<>(
              policy,
              policy.instance(),
              isLogin ? LOGIN_TIMEOUT : timeout,
              isLogin ? LOGIN_THREADS : POLICY_THREADS,
              nanoClock);
      if (guards.put(new Key(policy.kind(), policy.name()), guard) != null) {
        throw new IllegalArgumentException(
            "two " + policy.kind().label() + " policies are named " + policy.name());
      }
    }
  }

  /**
   * Returns the registry of an actor system; it has only the built-in policies unless the system
   * was set up with another.
   */
  public static PolicyRegistry get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Creates a registry of the built-in policies and these plug-ins, with the default time limit.
   */
  public static PolicyRegistry withBuiltIn(List<LoadedPolicy> plugins) {
    return new PolicyRegistry(
        Stream.concat(LoadedPolicy.builtIn().stream(), plugins.stream()).toList(),
        DEFAULT_TIMEOUT,
        System::nanoTime);
  }

  /**
   * Finds a policy that a volume names. A missing one is logged, at most once a minute.
   *
   * @param type the {@link PolicyInterface} of the policy's kind
   */
  public <P extends Policy> Optional<PolicyGuard<P>> find(Class<P> type, String name) {
    PolicyKind kind = type.getDeclaredAnnotation(PolicyInterface.class).value();
    Optional<PolicyGuard<P>> found = find(kind, name);
    if (found.isEmpty() && missing.onFault(name)) {
      LOG.warn(
          "kind={} policy={} event=policy-missing hint=\"copy the plug-in into the directory troupe.plugins and restart\"",
          kind.label(),
          name);
    }
    return found;
  }

  /** Finds a policy of any kind. {@code P} must be the interface of that kind. */
  @SuppressWarnings("unchecked")
  public <P> Optional<PolicyGuard<P>> find(PolicyKind kind, String name) {
    return Optional.ofNullable((PolicyGuard<P>) guards.get(new Key(kind, name)));
  }

  /** Lists all policies with their current faults, by kind and name. */
  public List<PolicyStatus> list() {
    return guards.values().stream()
        .map(PolicyGuard::status)
        .sorted(Comparator.comparing(PolicyStatus::kind).thenComparing(PolicyStatus::name))
        .toList();
  }

  private static final class Id extends ExtensionId<PolicyRegistry> {
    @Override
    public PolicyRegistry createExtension(ActorSystem<?> system) {
      return system
          .settings()
          .setup()
          .get(PolicyRegistry.class)
          .orElseGet(() -> withBuiltIn(List.of()));
    }
  }
}
