package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.NodeLabels;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Applies a volume's sites to the members of its replica sets and partitions. Without sites, every
 * choice is equal. Pure.
 */
record SiteRule(SiteList sites, Function<NodeId, String> siteOf) {
  static final SiteRule NONE = new SiteRule(SiteList.NONE, node -> "");

  static SiteRule ofPlacement(ClusterPolicies policies, String placement) {
    return new SiteRule(SiteList.inPlacement(placement), index(policies));
  }

  /** Returns {@link ClusterPolicies#siteOf} as a lookup in constant time. */
  static Function<NodeId, String> index(ClusterPolicies policies) {
    Map<NodeId, String> sites = new HashMap<>();
    policies.nodes().forEach(n -> sites.put(n.node(), NodeLabels.siteIn(n.labels())));
    return node -> sites.getOrDefault(node, "");
  }

  /** Returns the nodes that are in any of the sites. */
  List<NodeRegistration> allowed(List<NodeRegistration> nodes) {
    return sites.isEmpty()
        ? nodes
        : nodes.stream().filter(s -> sites.allows(siteOf.apply(s.node()))).toList();
  }

  /**
   * Narrows the candidates for one more member to the first site that lacks one and has a
   * candidate. If there is no such site, all remain: a copy in the wrong site is better than none.
   *
   * @param size the final number of members
   */
  List<NodeRegistration> preferred(
      List<NodeRegistration> candidates, List<NodeId> others, int size) {
    return vacancies(others, size).stream()
        .map(site -> inSite(candidates, site))
        .filter(found -> !found.isEmpty())
        .findFirst()
        .orElse(candidates);
  }

  /** Counts the members that are in another site than they should be. */
  int misplaced(List<NodeId> members) {
    return vacancies(members, members.size()).size();
  }

  /** As {@link #misplaced(List)}, with one more member. */
  int misplaced(List<NodeId> others, NodeId added) {
    return misplaced(Stream.concat(others.stream(), Stream.of(added)).toList());
  }

  /**
   * Whether a member's whole site is offline. It is then not replaced elsewhere: the link has
   * probably failed, and its data would have to cross that link again in full. A decommissioned
   * node has no site.
   */
  boolean isCutOff(NodeId member, List<NodeRegistration> online) {
    return !sites.isEmpty()
        && sites.allows(siteOf.apply(member))
        && inSite(online, siteOf.apply(member)).isEmpty();
  }

  /**
   * Returns the error if a site has too few nodes for its share of a group.
   *
   * @param slots the site of each member
   * @param what names the group, such as "metadata"
   */
  <T> Optional<Result<T>> shortage(
      List<String> slots,
      String what,
      Role role,
      List<NodeRegistration> registered,
      List<NodeRegistration> online) {
    return slots.stream()
        .filter(site -> inSite(online, site).size() < Collections.frequency(slots, site))
        .findFirst()
        .map(
            site -> {
              int needed = Collections.frequency(slots, site);
              int present = inSite(registered, site).size();
              return Result.failed(
                  present < needed ? Errno.EINVAL : Errno.EAGAIN,
                  "with sites %s, %s needs %d %s%s in site %s, which has %d (%d available); start a node with role %s and troupe.node.site = %s, or choose other sites"
                      .formatted(
                          sites,
                          what,
                          needed,
                          role,
                          needed == 1 ? "" : "s",
                          site,
                          present,
                          inSite(online, site).size(),
                          role.label(),
                          site));
            });
  }

  /** Returns the site of each OSD that a file needs. Unreplicated files stay in the first site. */
  List<String> osdSlots(Redundancy redundancy, int width) {
    return redundancy.number() == 1 && !sites.isEmpty()
        ? Collections.nCopies(width, sites.names().getFirst())
        : sites.slots(redundancy.minOsds());
  }

  /** Whether each site has its share of that many members among the nodes. */
  boolean fits(List<NodeRegistration> nodes, int size) {
    return vacancies(nodes.stream().map(NodeRegistration::node).toList(), size).isEmpty();
  }

  List<NodeRegistration> inSite(List<NodeRegistration> nodes, String site) {
    return nodes.stream().filter(s -> siteOf.apply(s.node()).equals(site)).toList();
  }

  private List<String> vacancies(List<NodeId> members, int size) {
    return sites.isEmpty()
        ? List.of()
        : sites.vacancies(members.stream().map(siteOf).toList(), size);
  }
}
