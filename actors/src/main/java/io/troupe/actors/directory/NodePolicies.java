package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyStatus;
import java.util.List;
import java.util.Optional;

/**
 * What a node reports with each heartbeat about its labels and plug-ins.
 *
 * @param labels each as {@code key=value}
 * @param plugins without the built-in policies. The DIR stores only kinds and names, so the rest is
 *     empty for a node that has been offline since the DIR started
 */
public record NodePolicies(NodeId node, List<String> labels, List<PolicyStatus> plugins) {
  public NodePolicies {
    labels = List.copyOf(labels);
    plugins = List.copyOf(plugins);
  }

  /** Returns the report of a node without labels and plug-ins. */
  public static NodePolicies none(NodeId node) {
    return new NodePolicies(node, List.of(), List.of());
  }

  /** Whether the node has loaded that plug-in. */
  public boolean has(PolicyKind kind, String name) {
    return plugins.stream().anyMatch(p -> p.kind() == kind && p.name().equals(name));
  }

  /** Returns the part that the DIR stores. */
  public NodePolicies durablePart() {
    return new NodePolicies(
        node,
        labels,
        plugins.stream()
            .map(p -> new PolicyStatus(p.kind(), p.name(), "", "", Optional.empty()))
            .toList());
  }
}
