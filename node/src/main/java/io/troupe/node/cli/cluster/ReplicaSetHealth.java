package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.sharding.directory.RepairForecast;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Summarizes the health of the replica sets: which replicas are missing, and the consequences. */
final class ReplicaSetHealth {
  private final ClusterView view;

  /** The status reported by each set's master, by set number. */
  private final Map<Integer, PartitionStatus> statusBySet;

  /** The sets that have fewer complete replicas than configured. */
  private final List<ReplicaSet> degraded;

  private final CodedSetsReport coding;

  private ReplicaSetHealth(
      ClusterView view, Map<Integer, PartitionStatus> statusBySet, CodedSetsReport coding) {
    this.coding = coding;
    this.view = view;
    this.statusBySet = statusBySet;
    this.degraded =
        view.sets().stream()
            .filter(s -> !s.begins())
            .filter(s -> completeReplicas(s) < s.replicas().size())
            .toList();
  }

  /** Considers the replicas only, and no shards. */
  static ReplicaSetHealth of(ClusterView view, List<PartitionStatus> partitions) {
    return of(view, partitions, CodedSetsReport.EMPTY);
  }

  static ReplicaSetHealth of(
      ClusterView view, List<PartitionStatus> partitions, CodedSetsReport coding) {
    return new ReplicaSetHealth(
        view,
        partitions.stream()
            .filter(p -> ReplicaSet.ofLog(p.partition()) != 0)
            .collect(
                Collectors.toMap(
                    p -> ReplicaSet.ofLog(p.partition()), Function.identity(), (a, b) -> a)),
        coding);
  }

  /** Returns the offline members of each set without a quorum, omitting duplicate lists. */
  List<List<NodeId>> offlineMembersOfUnavailableSets() {
    return view.sets().stream()
        .filter(s -> view.spare(s) < 0)
        .map(
            s ->
                s.keepers().members().stream()
                    .filter(n -> !view.isOnline(n))
                    .sorted(Comparator.comparing(NodeId::toString))
                    .toList())
        .distinct()
        .toList();
  }

  /** Counts the sets without a quorum that the given offline OSD belongs to. */
  long unavailableSetsOf(NodeId node) {
    return view.sets().stream()
        .filter(s -> view.spare(s) < 0 && s.keepers().members().contains(node))
        .count();
  }

  /** Counts the online replicas that are complete, using the master's report if there is one. */
  private long completeReplicas(ReplicaSet set) {
    return view.completeReplicas(set, Optional.ofNullable(statusBySet.get(set.number())));
  }

  /**
   * Returns the sets that one more failure would leave without a quorum, without a complete replica
   * or with an unreadable stripe. Includes sets that are not degraded, because two members tolerate
   * no failure.
   */
  private List<ReplicaSet> endangered() {
    return view.sets().stream()
        .filter(
            s ->
                !s.begins()
                    && (view.spare(s) <= 0
                        || completeReplicas(s) <= 1
                        || coding.isEndangered(s.number())))
        .toList();
  }

  /**
   * Summarizes the file counts reported by the sets' masters. A striped file counts in each of its
   * sets.
   */
  private LongSummaryStatistics files(List<ReplicaSet> sets) {
    return sets.stream()
        .flatMap(
            s ->
                Optional.ofNullable(statusBySet.get(s.number()))
                    .flatMap(PartitionStatus::files)
                    .stream())
        .mapToLong(n -> n)
        .summaryStatistics();
  }

  private String nextFailureImpact() {
    List<ReplicaSet> endangered = endangered();
    if (endangered.isEmpty()) {
      return coding.unanswered().isEmpty()
          ? "each set tolerates one more OSD failure"
          : "it is unknown whether coded data tolerates one more OSD failure";
    }
    String sets =
        "one more OSD failure may make %d of them unavailable".formatted(endangered.size());
    LongSummaryStatistics files = files(endangered);
    if (files.getCount() == 0) {
      return sets + ", with an unknown number of files";
    }
    long uncounted = endangered.size() - files.getCount();
    return "%s, with up to %s%s"
        .formatted(
            sets,
            Pluralizer.count(files.getSum(), "file"),
            uncounted == 0
                ? ""
                : " plus the files of " + Pluralizer.count(uncounted, "set") + " not yet counted");
  }

  /**
   * Describes how many sets are degraded, the impact of one more failure, and the progress of
   * backfill.
   */
  Optional<String> degradedWarning(RepairForecast forecast) {
    if (degraded.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "file data has missing replicas in %d of %d replica sets (degraded); %s; %s"
            .formatted(
                degraded.size(),
                view.sets().size(),
                nextFailureImpact(),
                backfillSummary(forecast)));
  }

  Map<String, Object> json() {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("sets", view.sets().size());
    all.put("incomplete", degraded.size());
    all.put("degraded", !degraded.isEmpty() || coding.isDegraded());
    all.put("withoutWitness", view.sets().stream().filter(view::lacksWitness).count());
    List<ReplicaSet> endangered = endangered();
    all.put("endangered", endangered.size());
    LongSummaryStatistics files = files(endangered);
    if (files.getCount() == endangered.size()) {
      all.put("endangeredFiles", files.getSum());
    }
    estimatedTimeLeft().ifPresent(d -> all.put("secondsLeft", d.toSeconds()));
    List<ReplicaSet> recovering =
        degraded.stream().filter(s -> !isUnchecked(s) && !backfilling(s).isEmpty()).toList();
    all.put("backfilling", recovering.size());
    all.put(
        "backfillPercent",
        (int)
            recovering.stream()
                .flatMap(s -> backfilling(s).stream())
                .mapToInt(MemberStatus::percent)
                .average()
                .orElse(0));
    return all;
  }

  private List<MemberStatus> backfilling(ReplicaSet set) {
    PartitionStatus master = statusBySet.get(set.number());
    return master == null
        ? List.of()
        : master.members().stream()
            .filter(m -> m.percent() < 100 && view.isOnline(m.node()))
            .filter(m -> view.service(m.node()).flatMap(s -> s.record().storageFault()).isEmpty())
            .toList();
  }

  /** A new master reports every replica at 0 %, its own too, until it has checked them. */
  private boolean isUnchecked(ReplicaSet set) {
    PartitionStatus status = statusBySet.get(set.number());
    return status != null
        && status.members().stream().allMatch(m -> m.isWitness() || m.percent() == 0);
  }

  private String backfillSummary(RepairForecast forecast) {
    if (degraded.stream().allMatch(this::isUnchecked)) {
      return "their masters have not checked the replicas yet, which is normal for a few seconds"
          + " after a start or failover";
    }
    String backfilling =
        degraded.stream()
            .filter(s -> !isUnchecked(s))
            .flatMap(
                s ->
                    backfilling(s).stream()
                        .min(Comparator.comparingInt(MemberStatus::percent))
                        .stream()
                        .map(m -> "set %d at %d %%".formatted(s.number(), m.percent())))
            .collect(ShortList.joining());
    if (!backfilling.isEmpty()) {
      return "backfill is running (%s)%s"
          .formatted(
              backfilling,
              estimatedTimeLeft()
                  .map(d -> ", about " + StatusCommand.formatDuration(d) + " left")
                  .orElse(""));
    }
    return waitingReason(forecast);
  }

  private String waitingReason(RepairForecast forecast) {
    List<RegisteredNode> absent =
        degraded.stream()
            .flatMap(s -> s.replicas().stream())
            .flatMap(n -> view.service(n).stream())
            .filter(s -> !s.online())
            .toList();
    if (!absent.isEmpty() && absent.stream().allMatch(s -> s.isInMaintenance() && !s.gone())) {
      return "no backfill starts during maintenance";
    }
    if (absent.stream().anyMatch(RegisteredNode::replacementPaused)) {
      return "backfill waits for troupe osd remove, because too many OSDs are offline";
    }
    List<RepairForecast.Obstacle> obstacles =
        forecast.afterLossOf(
            n ->
                view.service(n)
                    .filter(s -> s.online() && s.record().storageFault().isEmpty())
                    .isEmpty());
    if (!obstacles.isEmpty()) {
      return SpaceReport.describe(obstacles);
    }
    return absent.stream().anyMatch(RegisteredNode::gone)
        ? "backfill is queued"
        : "backfill starts when an OSD has been offline for troupe.osd.replace-after, or"
            + " immediately after troupe osd remove or troupe decommission";
  }

  /**
   * Estimates the time until all replicas are complete, from the speed of the running backfills.
   */
  private Optional<Duration> estimatedTimeLeft() {
    long maxSecondsLeft = 0;
    long fullBackfillSeconds = 0;
    int known = 0;
    int waiting = 0;
    for (ReplicaSet s : degraded) {
      List<MemberStatus> backfilling = backfilling(s);
      waiting += backfilling.isEmpty() ? 1 : 0;
      for (MemberStatus m : backfilling) {
        if (m.secondsLeft() > 0) {
          known++;
          maxSecondsLeft = Math.max(maxSecondsLeft, m.secondsLeft());
          fullBackfillSeconds += 100 * m.secondsLeft() / (100 - m.percent());
        }
      }
    }
    int concurrency = Math.max(ReplicaSet.REPAIRS_PER_OSD, degraded.size() - waiting);
    return known == 0
        ? Optional.empty()
        : Optional.of(
            Duration.ofSeconds(
                maxSecondsLeft
                    + Math.ceilDiv(waiting, concurrency) * (fullBackfillSeconds / known)));
  }

  /** Warns about two-replica sets that have no witness online. */
  Optional<String> missingWitnessWarning() {
    long sets = view.sets().stream().filter(view::lacksWitness).count();
    return sets == 0
        ? Optional.empty()
        : Optional.of(
            "no witness is online in %d of %d replica sets, so they need both replicas: %s"
                .formatted(
                    sets,
                    view.sets().size(),
                    FaultToleranceSummary.witnessRemedy(view)
                        .orElse(
                            "a witness (a third OSD that only votes) is added at once if a set has none,"
                                + " and an offline one is replaced after troupe.osd.replace-after")));
  }

  /** Warns about replicas that share a host or zone. */
  Optional<String> sharedFailureDomainWarning(RepairForecast forecast) {
    long hosts =
        view.sets().stream().filter(s -> shares(view, s.keepers(), NodeRegistration::host)).count();
    if (hosts > 0) {
      String remedy =
          view.sets().stream()
              .map(forecast::separatingHosts)
              .filter(targets -> !targets.isEmpty())
              .findFirst()
              .map(
                  targets ->
                      "they move apart as space allows; if this lasts, add a disk to host "
                          + targets.getFirst())
              .orElse("start OSDs on other hosts");
      return Optional.of(
          "replicas share a host in %d of %d replica sets: %s"
              .formatted(hosts, view.sets().size(), remedy));
    }
    long zones =
        view.sets().stream().filter(s -> shares(view, s.keepers(), NodeRegistration::zone)).count();
    return zones == 0
        ? Optional.empty()
        : Optional.of(
            "replicas share a zone in %d of %d replica sets: start OSDs in other zones"
                .formatted(zones, view.sets().size()));
  }

  static boolean shares(
      ClusterView view, PartitionRecord group, Function<NodeRegistration, String> place) {
    List<String> places =
        group.wanted().stream()
            .flatMap(n -> view.service(n).stream())
            .map(s -> place.apply(s.record()))
            .filter(p -> !p.isEmpty())
            .toList();
    return places.stream().distinct().count() < places.size();
  }
}
