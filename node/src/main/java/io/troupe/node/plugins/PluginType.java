package io.troupe.node.plugins;

import io.troupe.actors.policy.BuiltInProviders;
import io.troupe.actors.policy.LoadedPolicy;
import io.troupe.actors.policy.Policy;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyStatus;
import java.util.List;
import java.util.function.Function;

/**
 * A plug-in interface that does not extend {@link Policy}, such as those for logins. Its built-in
 * implementations are found by {@link BuiltInProviders}.
 */
public record PluginType<T>(PolicyKind kind, Class<T> type, Function<T, String> nameOf) {
  List<LoadedPolicy> builtIn() {
    return BuiltInProviders.create(type).stream()
        .map(
            instance ->
                new LoadedPolicy(kind, nameOf.apply(instance), instance, PolicyStatus.BUILT_IN, ""))
        .toList();
  }

  String nameOfInstance(Object instance) {
    return nameOf.apply(type.cast(instance));
  }
}
