package io.troupe.node.cli.plugins;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.policy.LoadedPolicy;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists the problems with the plug-ins of online nodes, one line each with cause and remedy. */
public final class PluginWarnings {
  private static final int MAX_NAMED_NODES = 5;

  private PluginWarnings() {}

  /** Returns the faults of plug-ins, and the differences between nodes. */
  public static List<String> of(ClusterView view, ClusterPolicies policies) {
    return Stream.concat(ofFaults(view, policies).stream(), ofDifferences(view, policies).stream())
        .toList();
  }

  /**
   * Returns one line for each faulty plug-in, with the fault of the first node that reports one.
   */
  private static List<String> ofFaults(ClusterView view, ClusterPolicies policies) {
    Map<String, PolicyStatus> firstReports = new TreeMap<>();
    Map<String, List<String>> nodes = new HashMap<>();
    for (NodeRegistration node : online(view)) {
      for (PolicyStatus plugin : policies.node(node.node()).plugins()) {
        if (plugin.fault().isPresent()) {
          String what = describe(plugin.kind(), plugin.name());
          firstReports.putIfAbsent(what, plugin);
          nodes.computeIfAbsent(what, w -> new ArrayList<>()).add(node.address());
        }
      }
    }
    List<String> lines = new ArrayList<>();
    firstReports.forEach(
        (what, plugin) -> {
          List<String> faulty = Objects.requireNonNull(nodes.get(what));
          lines.add(
              "%s on node %s %s%s; when it fails, %s: fix %s and restart the node"
                  .formatted(
                      what,
                      faulty.getFirst(),
                      plugin.fault().orElseThrow(),
                      faulty.size() == 1
                          ? ""
                          : " (it has failed on "
                              + faulty.size()
                              + " nodes; see troupe plugins list)",
                      consequence(plugin.kind()),
                      plugin.source()));
        });
    return lines;
  }

  private static String abbreviate(List<String> nodes) {
    return String.join(", ", nodes.stream().limit(MAX_NAMED_NODES).toList())
        + (nodes.size() > MAX_NAMED_NODES
            ? " and " + (nodes.size() - MAX_NAMED_NODES) + " more"
            : "");
  }

  /**
   * Returns the plug-ins that are missing on nodes that would call them, or whose code differs
   * between nodes.
   */
  static List<String> ofDifferences(ClusterView view, ClusterPolicies policies) {
    List<String> lines = new ArrayList<>();
    for (PolicyKind kind : PolicyKind.values()) {
      for (String name : names(kind, view, policies)) {
        List<String> missing = new ArrayList<>();
        Map<String, List<String>> nodesByHash = new TreeMap<>();
        for (NodeRegistration node : online(view)) {
          Optional<PolicyStatus> loaded =
              policies.node(node.node()).plugins().stream()
                  .filter(p -> p.kind() == kind && p.name().equals(name))
                  .findFirst();
          if (loaded.isEmpty() && calls(node, kind)) {
            missing.add(node.address());
          }
          loaded
              .map(PolicyStatus::hash)
              .filter(hash -> !hash.isEmpty())
              .ifPresent(
                  hash ->
                      nodesByHash
                          .computeIfAbsent(hash, h -> new ArrayList<>())
                          .add(node.address()));
        }
        if (!missing.isEmpty()) {
          lines.add(
              "%s is missing on %s; where it is needed, %s: copy it into troupe.plugins there and restart"
                  .formatted(describe(kind, name), abbreviate(missing), consequence(kind)));
        }
        if (nodesByHash.size() > 1) {
          lines.add(
              "%s differs between nodes (%s): install the same files everywhere and restart"
                  .formatted(
                      describe(kind, name),
                      nodesByHash.entrySet().stream()
                          .map(e -> e.getKey() + " on " + abbreviate(e.getValue()))
                          .collect(Collectors.joining("; "))));
        }
      }
    }
    return lines;
  }

  /** Returns the names of the plug-ins that some node has loaded or some volume names. */
  private static Set<String> names(PolicyKind kind, ClusterView view, ClusterPolicies policies) {
    Set<String> names = new TreeSet<>();
    online(view).stream()
        .flatMap(node -> policies.node(node.node()).plugins().stream())
        .filter(p -> p.kind() == kind)
        .forEach(p -> names.add(p.name()));
    policies.volumes().stream()
        .map(
            v ->
                VolumePolicyNames.KINDS.contains(kind)
                    ? VolumePolicyNames.nameOf(v.names().of(kind))
                    : "")
        .filter(name -> !name.isEmpty())
        .filter(
            name ->
                LoadedPolicy.builtIn().stream()
                    .noneMatch(p -> p.kind() == kind && p.name().equals(name)))
        .forEach(names::add);
    return names;
  }

  private static boolean calls(NodeRegistration node, PolicyKind kind) {
    return switch (kind) {
      case AUTHENTICATION, USER_MAPPING -> node.has(Role.DIR);
      // Any node can receive a client's requests.
      case AUTHORIZATION -> true;
      case PLACEMENT -> node.has(Role.DIR) || node.has(Role.MRC) || node.has(Role.OSD);
      case REPLICA_SELECTION -> node.has(Role.OSD);
    };
  }

  private static String consequence(PolicyKind kind) {
    return switch (kind) {
      case AUTHENTICATION, USER_MAPPING -> "logins are refused";
      case AUTHORIZATION -> "requests are refused";
      case PLACEMENT, REPLICA_SELECTION -> "the built-in policy decides instead";
    };
  }

  private static String describe(PolicyKind kind, String name) {
    return "the " + kind.label() + " plug-in " + name;
  }

  private static List<NodeRegistration> online(ClusterView view) {
    return view.services().stream()
        .filter(s -> s.online() && !s.record().isGivenUp())
        .map(RegisteredNode::record)
        .toList();
  }
}
