package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.Pluralizer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Lists the problems of erasure-coded data, one line each with cause and remedy. Pure. */
record CodingWarnings(ClusterView view, CodedSetsReport coding) {
  /** Each set can have a reason of its own. */
  private static final int MAX_BLOCKED_REASONS = 3;

  private static final String RECHECK =
      "an OSD has just come back online, so run troupe status again in a few seconds";

  List<String> lines() {
    List<String> lines = new ArrayList<>();
    unreadable().ifPresent(lines::add);
    degraded().ifPresent(lines::add);
    lines.addAll(blocked());
    unanswered().ifPresent(lines::add);
    sharedHosts().ifPresent(lines::add);
    return lines;
  }

  private List<String> blocked() {
    List<String> reasons = coding.blocked();
    List<String> lines = new ArrayList<>();
    reasons.stream()
        .limit(MAX_BLOCKED_REASONS)
        .forEach(reason -> lines.add("coding or rebuilding is blocked: " + reason));
    if (reasons.size() > MAX_BLOCKED_REASONS) {
      lines.add(
          "coding or rebuilding is blocked for %d reasons in all; troupe status --json lists them"
              .formatted(reasons.size()));
    }
    return lines;
  }

  private Optional<String> unanswered() {
    return coding.unanswered().entrySet().stream()
        .findFirst()
        .map(
            first ->
                "the state of the shards of %s is unknown (set %d: %s); this is normal for a few seconds after a start or failover"
                    .formatted(
                        Pluralizer.count(coding.unanswered().size(), "replica set"),
                        first.getKey(),
                        first.getValue()));
  }

  private Optional<String> unreadable() {
    long bytes = coding.sum(CodingStatus::unreadableBytes);
    if (bytes == 0) {
      return Optional.empty();
    }
    String offline =
        offlineHolders(status -> status.unreadableBytes() > 0).stream()
            .filter(r -> !r.isGivenUp())
            .map(NodeRegistration::address)
            .collect(Collectors.joining(", "));
    String remedy =
        !offline.isEmpty()
            ? "restart " + offline
            : missesRestart(status -> status.unreadableBytes() > 0)
                ? RECHECK
                : "find the affected files with troupe check, and restore or delete them";
    return Optional.of(
        "up to %s of coded data is unreadable, because too many shards are missing or corrupt: %s"
            .formatted(ByteSize.format(bytes), remedy));
  }

  private Optional<String> degraded() {
    if (!coding.isDegraded()) {
      return Optional.empty();
    }
    int spare = coding.spareShards().orElse(0);
    boolean waits =
        offlineHolders(status -> true).stream()
            .anyMatch(r -> view.service(r.node()).filter(s -> !s.gone()).isPresent());
    String rebuild =
        waits
            ? "the rebuild starts when an OSD has been offline for troupe.osd.replace-after, or"
                + " immediately after troupe osd remove or troupe decommission"
            : missesRestart(status -> true)
                ? RECHECK
                : coding.blocked().isEmpty() && spare >= 0
                    ? "the rebuild is running"
                    : "not all of them can be rebuilt now";
    return Optional.of(
        "%s of coded data has missing shards (degraded); %s; %s"
            .formatted(
                ByteSize.format(coding.sum(CodingStatus::degradedBytes)),
                spare > 0
                    ? "it tolerates "
                        + (spare == 1 ? "one more OSD failure" : spare + " more OSD failures")
                    : "stopping or losing another OSD may make data unreadable",
                rebuild));
  }

  /** Whether a master still counts the shards of an online OSD as missing. */
  private boolean missesRestart(Predicate<CodingStatus> of) {
    return coding.answered().values().stream()
        .filter(of)
        .flatMap(status -> status.shards().stream())
        .anyMatch(shards -> !shards.isOnline() && view.isOnline(shards.osd()));
  }

  private List<NodeRegistration> offlineHolders(Predicate<CodingStatus> of) {
    return view.services().stream()
        .filter(s -> !s.online())
        .map(RegisteredNode::record)
        .filter(r -> coding.setsWithShardsOn(r.node()).values().stream().anyMatch(of))
        .toList();
  }

  /** Offline OSDs count, because their shards stay where they are. */
  private Optional<String> sharedHosts() {
    return coding.answered().entrySet().stream()
        .flatMap(
            e ->
                ReplicaSet.codeOf(e.getKey())
                    .filter(code -> sharesHosts(e.getValue(), code))
                    .stream())
        .max(Comparator.comparingInt(ErasureCode::shards))
        .map(
            code ->
                "shards of code %s share a host: start OSDs on at least %d hosts that the volume's placement policy allows"
                    .formatted(code, code.shards()));
  }

  /**
   * Counts the hosts that hold the set's shards, because its placement policy may exclude the
   * others.
   */
  private boolean sharesHosts(CodingStatus status, ErasureCode code) {
    List<String> hosts =
        status.shards().stream()
            .flatMap(shards -> view.service(shards.osd()).stream())
            .map(s -> s.record().host())
            .toList();
    return hosts.stream().distinct().count() < Math.min(hosts.size(), code.shards());
  }
}
