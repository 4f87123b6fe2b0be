package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.policy.LabelPlacement;
import io.troupe.actors.policy.PolicyKind;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Checks the policies that a volume is to name against the plug-ins of the nodes. Pure. */
final class VolumePolicyValidator {
  /** The length is limited because the catalog stores a placement policy once per set. */
  private static final Pattern POLICY = Pattern.compile("[\\w.-]{1,64}(:\\P{Cntrl}{0,255})?");

  private static final int MAX_NAMED_NODES = 5;

  private VolumePolicyValidator() {}

  /**
   * Checks all policies of a new volume, as {@link #check(ClusterCatalogState, PolicyKind, String)}
   * does.
   */
  static Result<VolumePolicyNames> check(ClusterCatalogState state, VolumePolicyNames names) {
    if (check(state, names.sites()) instanceof Result.Failed<SiteList> f) {
      return f.as();
    }
    VolumePolicyNames checked = names;
    for (PolicyKind kind : VolumePolicyNames.KINDS) {
      Result<String> policy = check(state, kind, names.of(kind));
      if (policy instanceof Result.Failed<String> f) {
        return f.as();
      }
      checked = checked.with(kind, policy.orThrow());
    }
    return Result.ok(checked);
  }

  /**
   * Returns a policy's canonical spelling, so that volumes with the same policy share their sets;
   * the default is empty.
   */
  static Result<String> check(ClusterCatalogState state, PolicyKind kind, String policy) {
    if (!VolumePolicyNames.KINDS.contains(kind)) {
      return Result.failed(Errno.EINVAL, "a volume has no " + kind.label() + " policy");
    }
    String defaultName = VolumePolicyNames.defaultName(kind);
    if (policy.isEmpty() || policy.equals(defaultName)) {
      return Result.ok("");
    }
    if (!ClusterFeature.CODES_AND_POLICIES.isEnabled(state.protocol())) {
      return Result.failed(
          Errno.EAGAIN,
          "policies need a newer version of Troupe than some of the registered nodes run");
    }
    if (!POLICY.matcher(policy).matches()) {
      return Result.failed(
          Errno.EINVAL,
          "a policy must be NAME or NAME:ARGUMENT, with up to 64 letters, digits, dots, dashes and underscores in the name and up to 255 characters in the argument");
    }
    String name = VolumePolicyNames.nameOf(policy);
    String argument = VolumePolicyNames.argumentOf(policy);
    if (name.equals(defaultName) || (kind == PolicyKind.AUTHORIZATION && !name.equals(policy))) {
      return Result.failed(
          Errno.EINVAL, "%s policy %s takes no argument".formatted(kind.label(), name));
    }
    if (kind == PolicyKind.PLACEMENT && name.equals(LabelPlacement.NAME)) {
      return labelPolicy(argument);
    }
    List<String> lacking =
        state.services().stream()
            .filter(s -> runs(s, kind) && !state.policies().node(s.node()).has(kind, name))
            .map(NodeRegistration::address)
            .sorted()
            .toList();
    return lacking.isEmpty()
        ? Result.ok(argument.isEmpty() ? name : policy)
        : Result.failed(
            Errno.EINVAL,
            "%s policy %s is not loaded on %s%s; copy the plug-in into troupe.plugins there and restart, or see troupe plugins list"
                .formatted(
                    kind.label(),
                    name,
                    String.join(", ", lacking.stream().limit(MAX_NAMED_NODES).toList()),
                    lacking.size() > MAX_NAMED_NODES
                        ? " and " + (lacking.size() - MAX_NAMED_NODES) + " more"
                        : ""));
  }

  /** Checks that the sites exist. */
  static Result<SiteList> check(ClusterCatalogState state, SiteList sites) {
    if (!sites.isEmpty() && !ClusterFeature.SITES.isEnabled(state.protocol())) {
      return Result.failed(
          Errno.EAGAIN,
          "sites need a newer version of Troupe than some of the registered nodes run");
    }
    List<String> known = state.policies().siteNames();
    return sites
        .problem()
        .or(
            () ->
                sites.names().stream()
                    .filter(site -> !known.contains(site))
                    .findFirst()
                    .map(
                        site ->
                            "no node is in site %s (%s); start its nodes with troupe.node.site = %s"
                                .formatted(
                                    site,
                                    known.isEmpty()
                                        ? "no node has a site"
                                        : "the sites are " + String.join(", ", known),
                                    site)))
        .map(problem -> Result.<SiteList>failed(Errno.EINVAL, problem))
        .orElse(Result.ok(sites));
  }

  private static Result<String> labelPolicy(String argument) {
    try {
      return Result.ok(
          LabelPlacement.requiredLabels(argument).entrySet().stream()
              .map(label -> label.getKey() + "=" + label.getValue())
              .collect(Collectors.joining(",", LabelPlacement.NAME + ":", "")));
    } catch (IllegalArgumentException e) {
      return Result.failed(Errno.EINVAL, String.valueOf(e.getMessage()));
    }
  }

  /** Whether a node runs policies of this kind. Offline nodes count, because they will return. */
  private static boolean runs(NodeRegistration node, PolicyKind kind) {
    return node.has(Role.OSD)
        || (kind != PolicyKind.REPLICA_SELECTION && (node.has(Role.DIR) || node.has(Role.MRC)))
        || (kind == PolicyKind.AUTHORIZATION && node.requestPort() != 0);
  }
}
