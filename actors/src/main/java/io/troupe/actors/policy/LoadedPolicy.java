package io.troupe.actors.policy;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** An instance of a policy, with its origin. The components are those of {@link PolicyStatus}. */
public record LoadedPolicy(
    PolicyKind kind, String name, Object instance, String source, String hash) {
  /**
   * Returns the policies listed in {@code META-INF/services/io.troupe.actors.policy.Policy} of
   * Troupe's modules.
   */
  public static List<LoadedPolicy> builtIn() {
    List<LoadedPolicy> all = new ArrayList<>();
    for (Policy policy : BuiltInProviders.create(Policy.class)) {
      for (PolicyKind kind : kindsOf(policy.getClass())) {
        all.add(new LoadedPolicy(kind, policy.name(), policy, PolicyStatus.BUILT_IN, ""));
      }
    }
    return all;
  }

  /** Returns the kinds whose {@link PolicyInterface} a type is or implements. */
  public static Set<PolicyKind> kindsOf(Class<?> type) {
    Set<PolicyKind> kinds = EnumSet.noneOf(PolicyKind.class);
    Optional.ofNullable(type.getDeclaredAnnotation(PolicyInterface.class))
        .ifPresent(marker -> kinds.add(marker.value()));
    Stream.concat(Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()))
        .forEach(parent -> kinds.addAll(kindsOf(parent)));
    return kinds;
  }

  public boolean isBuiltIn() {
    return source.equals(PolicyStatus.BUILT_IN);
  }
}
