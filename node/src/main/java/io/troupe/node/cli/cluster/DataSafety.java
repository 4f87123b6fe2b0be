package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.sharding.directory.ReplicationGroupCatalogEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Tells whether the data is safe, which failure the cluster would survive now, and what to do. It
 * looks at where the complete replicas and the shards are, and not at any setting. Pure.
 */
final class DataSafety {
  /** The verdicts, worst first. Their names are part of the JSON output. */
  enum Level {
    UNAVAILABLE("Some data is unavailable."),
    DAMAGED("Some files are damaged."),
    UNKNOWN("The safety of some data is unknown, because its servers have not reported."),
    DEGRADED("All data is available, but some copies are missing."),
    UNPROTECTED("All data is available, but some of it is not protected against a failure."),
    SAFE("Your data is safe.");

    private final String text;

    Level(String text) {
      this.text = text;
    }
  }

  /**
   * A step for the operator.
   *
   * @param command empty if the step has none
   */
  record Action(String text, String command) {}

  /**
   * Something that the cluster needs: a group of replicas, the stripes of a set, or single copies.
   *
   * @param spareNodes how many more nodes may fail; negative if it is unavailable
   * @param survivesHost whether it survives the failure of any one host
   * @param isReported false if the other components assume that every online copy is complete
   */
  private record Part(
      Role role, long spareNodes, boolean survivesHost, boolean isDegraded, boolean isReported) {
    Part(Role role, long spareNodes, boolean survivesHost) {
      this(role, spareNodes, survivesHost, false, true);
    }
  }

  private static final int MAX_NAMED_NODES = 3;

  private final ClusterView view;
  private final CodedSetsReport coding;
  private final List<Part> parts = new ArrayList<>();

  DataSafety(ClusterView view, List<PartitionStatus> partitions, CodedSetsReport coding) {
    this.view = view;
    this.coding = coding;
    Map<PartitionId, PartitionStatus> reports = new HashMap<>();
    partitions.forEach(p -> reports.put(p.partition(), p));
    ReplicationGroupCatalogEntry.active(view)
        .filter(g -> !isNewSet(g))
        .forEach(g -> parts.add(ofGroup(g, g.log().map(reports::get))));
    if (view.keepers().isEmpty()) {
      parts.add(new Part(Role.DIR, 0, false));
    }
    nodes()
        .filter(s -> OsdTableRow.mayHaveUnreplicatedFiles(view, s.record()))
        .forEach(s -> parts.add(new Part(Role.OSD, s.online() ? 0 : -1, false)));
    coding.answered().forEach(this::addStripes);
  }

  private boolean isNewSet(ReplicationGroupCatalogEntry group) {
    return group
        .log()
        .flatMap(log -> view.set(ReplicaSet.ofLog(log)))
        .filter(ReplicaSet::begins)
        .isPresent();
  }

  private Stream<RegisteredNode> nodes() {
    return view.services().stream().filter(s -> !s.record().isGivenUp());
  }

  private Part ofGroup(ReplicationGroupCatalogEntry group, Optional<PartitionStatus> report) {
    PartitionRecord record = group.record();
    // A new master reports 0 % for every replica, its own too, until it has checked them.
    Optional<PartitionStatus> checked =
        report.filter(r -> r.members().stream().anyMatch(MemberStatus::isCompleteReplica));
    List<NodeId> complete =
        checked
            .map(
                r ->
                    r.members().stream()
                        .filter(MemberStatus::isCompleteReplica)
                        .map(MemberStatus::node))
            .orElseGet(() -> record.members().stream().filter(n -> !group.witnesses().contains(n)))
            .filter(n -> view.isOnline(n) && !(group.role() == Role.OSD && hasStorageFault(n)))
            .toList();
    boolean survivesHost =
        record.members().stream()
            .map(this::hostOf)
            .allMatch(
                host ->
                    record.spare(n -> view.isOnline(n) && !hostOf(n).equals(host)) >= 0
                        && complete.stream().anyMatch(n -> !hostOf(n).equals(host)));
    long wanted = record.wanted().stream().filter(n -> !group.witnesses().contains(n)).count();
    return new Part(
        group.role(),
        Math.min(record.spare(view::isOnline), complete.size() - 1),
        survivesHost,
        complete.size() < wanted || !record.wanted().stream().allMatch(view::isOnline),
        checked.isPresent() || group.log().isEmpty() || !record.isReplicated());
  }

  private boolean hasStorageFault(NodeId node) {
    return view.service(node).flatMap(s -> s.record().storageFault()).isPresent();
  }

  private boolean isUnknown() {
    return !coding.unanswered().isEmpty() || !parts.stream().allMatch(Part::isReported);
  }

  private String hostOf(NodeId node) {
    return view.service(node).map(s -> s.record().host()).orElse("");
  }

  private void addStripes(int set, CodingStatus status) {
    if (!status.shards().isEmpty()) {
      boolean survivesHost =
          Optional.ofNullable(coding.stripes().get(set))
              .filter(health -> health.mostOnHost() <= status.spareShards())
              .isPresent();
      parts.add(new Part(Role.OSD, status.spareShards(), survivesHost));
    }
  }

  /** Returns how many more nodes may fail, whichever they are; negative if data is unavailable. */
  long spareNodes() {
    return parts.stream().mapToLong(Part::spareNodes).min().orElse(0);
  }

  boolean survivesHost() {
    return parts.stream().allMatch(Part::survivesHost);
  }

  Level level() {
    if (spareNodes() < 0) {
      return Level.UNAVAILABLE;
    }
    if (nodes().anyMatch(s -> s.record().damagedObjects() > 0)) {
      return Level.DAMAGED;
    }
    if (isUnknown()) {
      return Level.UNKNOWN;
    }
    if (coding.isDegraded() || parts.stream().anyMatch(Part::isDegraded)) {
      return Level.DEGRADED;
    }
    return spareNodes() == 0 || !survivesHost() ? Level.UNPROTECTED : Level.SAFE;
  }

  String survival() {
    long spare = spareNodes();
    if (spare <= 0) {
      return spare < 0
          ? "The outage affects %s.".formatted(weakestParts())
          : "The next failure of a node could make %s unavailable.".formatted(weakestParts());
    }
    if (isUnknown()) {
      return "It is unknown which failure the cluster would survive.";
    }
    return "The cluster would survive the failure of any %s%s."
        .formatted(
            spare == 1 ? "one node" : spare + " nodes",
            survivesHost()
                ? ", or of a whole machine"
                : ", but not of a whole machine, because some copies share one");
  }

  private Stream<Role> weakestRoles() {
    long spare = spareNodes();
    return parts.stream()
        .filter(p -> spare < 0 ? p.spareNodes() < 0 : p.spareNodes() == spare)
        .map(Part::role)
        .distinct()
        .sorted(Comparator.reverseOrder());
  }

  private String weakestParts() {
    List<String> names =
        weakestRoles()
            .map(
                role ->
                    role == Role.OSD
                        ? "file data"
                        : role == Role.MRC
                            ? "a volume's metadata"
                            : "the cluster's directory service (DIR)")
            .toList();
    return names.size() < 2
        ? String.join("", names)
        : String.join(", ", names.subList(0, names.size() - 1)) + " and " + names.getLast();
  }

  List<Action> actions() {
    List<Action> actions = new ArrayList<>();
    nodes()
        .filter(s -> !s.online() && !s.isInMaintenance())
        .limit(MAX_NAMED_NODES)
        .forEach(s -> actions.add(ofOffline(s.record())));
    nodes()
        .filter(RegisteredNode::online)
        .map(RegisteredNode::record)
        .flatMap(
            r ->
                r
                    .storageFault()
                    .map(fault -> "Check the disk of node %s: %s".formatted(r.address(), fault))
                    .stream())
        .limit(MAX_NAMED_NODES)
        .forEach(text -> actions.add(new Action(text, "")));
    switch (level()) {
      case UNAVAILABLE ->
          actions.add(
              new Action("If the offline nodes are lost for good, read:", "troupe recover --help"));
      case DAMAGED ->
          actions.add(
              new Action(
                  "Find the damaged files, then restore or delete them:", "troupe check VOLUME"));
      case UNPROTECTED -> actions.addAll(protection());
      case UNKNOWN, DEGRADED, SAFE -> {}
    }
    return actions;
  }

  /** Giving up a node is no remedy while it may have the only copy of something. */
  private Action ofOffline(NodeRegistration node) {
    String restart = "Start node %s again.".formatted(node.address());
    return spareNodes() < 0 || isUnknown() || coding.mayNeed(node.node())
        ? new Action(restart, "")
        : new Action(
            restart + " If it is lost for good, have its copies rebuilt now:",
            ClusterHealthWarnings.removalCommand(view, node));
  }

  private List<Action> protection() {
    if (nodes().count() < 3) {
      return List.of(
          new Action(
              "Protection needs three nodes. Get a token for each new one:", "troupe invite"));
    }
    if (spareNodes() > 0) {
      return List.of(
          new Action("Add nodes on further machines. Get a token for each:", "troupe invite"));
    }
    return weakestRoles()
        .map(
            role ->
                role == Role.OSD
                    ? new Action("Give the files three copies:", "troupe replicas set --help")
                    : role == Role.MRC
                        ? new Action(
                            "Give each metadata partition three members:",
                            "troupe partition --help")
                        : new Action("Give the DIR three members:", "troupe directory --help"))
        .toList();
  }

  String line() {
    return level().text + " " + survival();
  }

  Map<String, Object> json() {
    return Map.of(
        "level", level().name().toLowerCase(Locale.ROOT),
        "verdict", level().text,
        "survival", survival(),
        "spareNodes", spareNodes(),
        "survivesHost", survivesHost(),
        "actions",
            actions().stream().map(a -> Map.of("text", a.text(), "command", a.command())).toList());
  }
}
