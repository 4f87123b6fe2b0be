package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.UsableSpace;
import io.troupe.actors.fs.Redundancy;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.sharding.directory.RepairForecast;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells whether a lost disk could be repaired, and which hosts need more disks. */
final class SpaceReport {
  private final ClusterView view;
  private final ClusterPolicies policies;
  private final List<RepairForecast.Loss> losses;

  SpaceReport(ClusterView view, ClusterPolicies policies, RepairForecast forecast) {
    this.view = view;
    this.policies = policies;
    this.losses = forecast.lossesOfLargestDisks();
  }

  /**
   * A cluster without a spare OSD or host gets no warning, since its owner has chosen that size.
   */
  List<String> warnings() {
    Stream<String> repair =
        losses.stream()
            .filter(loss -> !loss.withoutSpace().isEmpty())
            .limit(1)
            .map(
                loss ->
                    "the loss of OSD %s could not be repaired in %s; %s"
                        .formatted(
                            loss.osd().address(),
                            Pluralizer.count(loss.withoutSpace().size(), "replica set"),
                            describe(loss.withoutSpace())));
    return Stream.concat(repair, view.volumes().stream().flatMap(v -> fullHostsWarning(v).stream()))
        .toList();
  }

  List<Map<String, Object>> json() {
    return losses.stream()
        .map(
            loss ->
                Map.<String, Object>of(
                    "address",
                    loss.osd().address(),
                    "repairable",
                    loss.obstacles().isEmpty(),
                    "setsWithoutSpace",
                    loss.withoutSpace().size()))
        .toList();
  }

  private Optional<String> fullHostsWarning(RegisteredVolume volume) {
    Redundancy redundancy =
        new Redundancy(policies.volume(volume.id()).defaultRedundancy(volume.policy().replicas()));
    UsableSpace space =
        new UsableSpace(
            view,
            PlacementScope.of(view, policies, volume.id()),
            redundancy,
            volume.policy().striping().width());
    List<String> hosts = space.hostsToExtend(ClusterHealthWarnings::isLowOnSpace);
    return hosts.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "volume %s has %s left, because each of its replica sets has a nearly full disk: add a disk to %s %s, or add hosts"
                .formatted(
                    volume.name(),
                    ByteSize.format(space.freeBytes()),
                    hosts.size() == 1 ? "host" : "each of the hosts",
                    String.join(", ", hosts)));
  }

  /** Gives the cause and the remedy for the largest of these replicas. */
  static String describe(List<RepairForecast.Obstacle> obstacles) {
    RepairForecast.Obstacle largest =
        Collections.max(obstacles, Comparator.comparingLong(RepairForecast.Obstacle::bytes));
    String remedy =
        largest
            .host()
            .map(host -> "add a disk to host " + host + ", or add a host")
            .orElse("add a host");
    return switch (largest.cause()) {
      case NO_QUORUM -> "backfill needs a quorum: restart the set's other OSDs";
      case SITE_OFFLINE ->
          "a whole site is unreachable, and its replicas are rebuilt elsewhere only after troupe osd remove";
      case NO_OSD -> "no other OSD is available for backfill: start one";
      case NO_HOST -> "all other OSDs are on hosts that have a replica already: " + remedy;
      case NO_SPACE ->
          "no eligible OSD has enough free space for set %d%s: %s"
              .formatted(
                  largest.set(),
                  largest.bytes() == 0 ? "" : " (" + ByteSize.format(largest.bytes()) + ")",
                  remedy);
    };
  }
}
