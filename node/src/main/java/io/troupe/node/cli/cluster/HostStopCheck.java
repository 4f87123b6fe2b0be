package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.sharding.directory.ReplicationGroupCatalogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tells what stopping a host would interrupt, if all hosts in maintenance stop too. Pure. */
record HostStopCheck(ClusterView view, String host) {
  private Stream<RegisteredNode> runningNodes() {
    return view.services().stream().filter(s -> s.online() && s.record().host().equals(host));
  }

  private boolean runsHere(NodeId node) {
    return view.service(node).filter(s -> s.online() && s.record().host().equals(host)).isPresent();
  }

  private boolean stays(NodeId node) {
    return view.isOnline(node) && !view.isInMaintenance(node) && !runsHere(node);
  }

  private Stream<ReplicationGroupCatalogEntry> groups() {
    return ReplicationGroupCatalogEntry.active(view)
        .filter(g -> g.record().members().stream().anyMatch(this::runsHere));
  }

  /** Names the groups that would have no quorum. */
  List<String> withoutQuorum() {
    boolean hasSoleDir =
        view.keepers().isEmpty() && runningNodes().anyMatch(s -> s.record().has(Role.DIR));
    return Stream.concat(
            hasSoleDir ? Stream.of("DIR") : Stream.empty(),
            groups()
                .filter(g -> g.record().spare(this::stays) < 0)
                .map(ReplicationGroupCatalogEntry::name))
        .toList();
  }

  /** Says for each of the other groups why it still needs the host, if it does. */
  List<String> pending(KeepersStatus dir, List<PartitionStatus> reports) {
    List<String> pending = new ArrayList<>();
    for (var group : groups().filter(g -> g.record().spare(this::stays) >= 0).toList()) {
      Optional<String> need =
          group.log().isEmpty()
              ? need(dir.master(), dir.members())
              : reports.stream()
                  .filter(r -> group.log().equals(Optional.of(r.partition())))
                  .findFirst()
                  .map(r -> need(r.master(), r.members()))
                  .orElse(Optional.of("its master has not reported yet"));
      need.ifPresent(reason -> pending.add(group.name() + ": " + reason));
    }
    return pending;
  }

  private Optional<String> need(NodeId master, List<MemberStatus> members) {
    if (members.stream().noneMatch(m -> m.isCompleteReplica() && stays(m.node()))) {
      return Optional.of("no replica on another host is up to date");
    }
    return stays(master) ? Optional.empty() : Optional.of("its master is moving");
  }

  /**
   * Names a coded set that may have too few shards left. Masters report only their worst stripes,
   * so this assumes that all missing shards are in the same stripe.
   */
  Optional<String> shardShortage(CodedSetsReport coding) {
    if (runningNodes().noneMatch(s -> s.record().has(Role.OSD))) {
      return Optional.empty();
    }
    for (Map.Entry<Integer, CodingStatus> set : coding.answered().entrySet()) {
      Set<String> stopping =
          set.getValue().shards().stream()
              .filter(s -> s.isOnline() && !stays(s.osd()))
              .flatMap(s -> view.service(s.osd()).stream())
              .map(s -> s.record().host())
              .collect(Collectors.toCollection(TreeSet::new));
      StripeHealth stripes = coding.stripes().get(set.getKey());
      if (stopping.contains(host)
          && (stripes == null
              || stopping.size() * stripes.mostOnHost() > set.getValue().spareShards())) {
        return Optional.of(
            "coded data of replica set %d may have too few shards without %s"
                .formatted(set.getKey(), String.join(" and ", stopping)));
      }
    }
    return coding.unanswered().entrySet().stream()
        .findFirst()
        .map(
            set ->
                "coded replica set %d may need %s, but has not reported its shards: %s"
                    .formatted(set.getKey(), host, set.getValue()));
  }

  /** Says what would lose its quorum or too many shards. */
  Optional<String> outage(CodedSetsReport coding) {
    List<String> lost = withoutQuorum();
    return lost.isEmpty()
        ? shardShortage(coding)
        : Optional.of(
            "%s%s will be unavailable while %s is stopped"
                .formatted(
                    lost.getFirst(),
                    lost.size() == 1
                        ? ""
                        : " and " + Pluralizer.count(lost.size() - 1, "other group"),
                    host));
  }

  Optional<String> unreplicatedWarning() {
    String osds =
        runningNodes()
            .map(RegisteredNode::record)
            .filter(s -> OsdTableRow.mayHaveUnreplicatedFiles(view, s))
            .map(NodeRegistration::address)
            .collect(Collectors.joining(", "));
    return osds.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "files with their only copy on %s cannot be read or written while the host is stopped; troupe osd drain moves them"
                .formatted(osds));
  }
}
