package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.LabelPlacement;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.actors.policy.PolicyKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.annotation.InternalApi;

/**
 * The labels and plug-ins of the nodes, and the policies of volumes and replica sets. Whatever is
 * not listed has the defaults. It belongs to a {@link ClusterView}, and is empty before {@link
 * ProtocolVersions#CODES}.
 */
public record ClusterPolicies(
    List<NodePolicies> nodes,
    List<ClusterPolicies.OfVolume> volumes,
    List<ClusterPolicies.OfSet> sets) {
  public static final ClusterPolicies NONE = new ClusterPolicies(List.of(), List.of(), List.of());

  /** The policies of one volume. */
  public record OfVolume(VolumeId volume, VolumePolicyNames names) {}

  /** The placement policy that a replica set was created for. It never changes. */
  public record OfSet(int set, String placement) {}

  public ClusterPolicies {
    nodes = List.copyOf(nodes);
    volumes = List.copyOf(volumes);
    sets = KeyedList.ofSetPolicies(sets);
  }

  /** Returns a node's labels and plug-ins. */
  public NodePolicies node(NodeId node) {
    for (NodePolicies n : nodes) {
      if (n.node().equals(node)) {
        return n;
      }
    }
    return NodePolicies.none(node);
  }

  /** Returns a node's {@code troupe.node.site}; empty if it has none. */
  public String siteOf(NodeId node) {
    for (NodePolicies n : nodes) {
      if (n.node().equals(node)) {
        return NodeLabels.siteIn(n.labels());
      }
    }
    return "";
  }

  /** Returns a volume's policies. */
  public VolumePolicyNames volume(VolumeId volume) {
    for (OfVolume v : volumes) {
      if (v.volume().equals(volume)) {
        return v.names();
      }
    }
    return VolumePolicyNames.DEFAULT;
  }

  /** Returns a set's placement policy; empty for the default. */
  public String placementOfSet(int set) {
    return KeyedList.ofSetPolicies(sets).find(set).map(OfSet::placement).orElse("");
  }

  /** Returns the placement policy of each set that does not have the default. */
  @InternalApi
  public Map<Integer, String> placementsBySet() {
    Map<Integer, String> placements = new HashMap<>();
    sets.forEach(s -> placements.put(s.set(), s.placement()));
    return placements;
  }

  /** Returns the sites of a volume's partition or of a replica set's log. */
  public SiteList sitesOf(PartitionId group) {
    int set = ReplicaSet.ofLog(group);
    return set == 0 ? volume(group.volume()).sites() : SiteList.inPlacement(placementOfSet(set));
  }

  /** Returns the names of all sites, sorted. */
  public List<String> siteNames() {
    return nodes.stream()
        .map(n -> NodeLabels.siteIn(n.labels()))
        .filter(site -> !site.isEmpty())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns the OSDs that are outside a volume's sites, or lack a label that its placement policy
   * requires.
   */
  public List<NodeId> excludedOsds(DirectoryView view, VolumeId volume) {
    return excludedOsds(view.internal(), volume);
  }

  @InternalApi
  public List<NodeId> excludedOsds(ClusterView view, VolumeId volume) {
    VolumePolicyNames names = volume(volume);
    if (names.placement().isEmpty()) {
      return List.of();
    }
    String policy = names.of(PolicyKind.PLACEMENT);
    SiteList sites = names.sites();
    List<String> required =
        VolumePolicyNames.nameOf(policy).equals(LabelPlacement.NAME)
            ? NodeLabels.split(VolumePolicyNames.argumentOf(policy))
            : List.of();
    return view.services().stream()
        .map(RegisteredNode::record)
        .filter(s -> s.has(Role.OSD))
        .map(NodeRegistration::node)
        .filter(osd -> !sites.allows(siteOf(osd)) || !node(osd).labels().containsAll(required))
        .toList();
  }

  /** Returns the part that any client may see: the labels that Troupe itself gives to nodes. */
  public ClusterPolicies reservedLabels() {
    return NONE.withNodes(
        nodes.stream()
            .map(
                n ->
                    new NodePolicies(
                        n.node(),
                        n.labels().stream().filter(label -> label.startsWith("troupe.")).toList(),
                        List.of()))
            .filter(n -> !n.labels().isEmpty())
            .toList());
  }

  /** Whether some volume has this placement policy. The default always counts as used. */
  public boolean isPlacementUsed(String placement) {
    return placement.isEmpty()
        || volumes.stream().anyMatch(v -> v.names().placement().equals(placement));
  }

  /** Returns a copy with a node's report replaced. */
  public ClusterPolicies with(NodePolicies report) {
    List<NodePolicies> next = new ArrayList<>(nodes);
    next.removeIf(n -> n.node().equals(report.node()));
    if (!report.equals(NodePolicies.none(report.node()))) {
      next.add(report);
    }
    return new ClusterPolicies(next, volumes, sets);
  }

  /** Returns a copy with a volume's policies replaced. */
  public ClusterPolicies with(VolumeId volume, VolumePolicyNames names) {
    List<OfVolume> next = new ArrayList<>(volumes);
    next.removeIf(v -> v.volume().equals(volume));
    if (!names.equals(VolumePolicyNames.DEFAULT)) {
      next.add(new OfVolume(volume, names));
    }
    return new ClusterPolicies(nodes, next, sets);
  }

  /** Returns a copy in which new sets belong to a placement policy. */
  public ClusterPolicies withSets(List<OsdSet> created, String placement) {
    return withReplicaSets(created.stream().map(OsdSet::internal).toList(), placement);
  }

  @InternalApi
  public ClusterPolicies withReplicaSets(List<ReplicaSet> created, String placement) {
    List<OfSet> next = new ArrayList<>(sets);
    if (!placement.isEmpty()) {
      created.forEach(set -> next.add(new OfSet(set.number(), placement)));
    }
    return new ClusterPolicies(nodes, volumes, next);
  }

  /** Returns a copy with other reports of nodes. */
  public ClusterPolicies withNodes(List<NodePolicies> others) {
    return new ClusterPolicies(others, volumes, sets);
  }
}
