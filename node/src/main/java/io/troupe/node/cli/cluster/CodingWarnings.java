package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.Pluralizer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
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
    sharedZones().ifPresent(lines::add);
    slowOsds().ifPresent(lines::add);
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
    boolean isSuspended =
        offlineHolders(status -> true).stream()
            .flatMap(r -> view.service(r.node()).stream())
            .allMatch(s -> s.isInMaintenance() || s.replacementPaused());
    String rebuild =
        waits && isSuspended
            ? "the rebuild is suspended: see troupe maintenance"
            : waits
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

  private Optional<String> sharedHosts() {
    return widestCode((code, stripes) -> stripes.mostOnHost() > 1)
        .map(
            code ->
                "shards of code %s share a host: start OSDs on at least %d hosts that the volume's placement policy allows"
                    .formatted(code, code.shards()));
  }

  /** A cluster with too few zones for a code is not expected to survive the loss of one. */
  private Optional<String> sharedZones() {
    long zones =
        view.services().stream()
            .map(RegisteredNode::record)
            .filter(r -> r.has(Role.OSD) && !r.zone().isEmpty())
            .map(NodeRegistration::zone)
            .distinct()
            .count();
    return widestCode(
            (code, stripes) ->
                stripes.mostInZone() > code.parityShards()
                    && zones * code.parityShards() >= code.shards())
        .map(
            code ->
                "some data of code %s does not survive the loss of a zone: its shards move once the other zones have OSDs with free space that the volume may use"
                    .formatted(code));
  }

  private Optional<ErasureCode> widestCode(BiPredicate<ErasureCode, StripeHealth> isAffected) {
    return coding.stripes().entrySet().stream()
        .flatMap(
            e ->
                ReplicaSet.codeOf(e.getKey())
                    .filter(code -> isAffected.test(code, e.getValue()))
                    .stream())
        .max(Comparator.comparingInt(ErasureCode::shards));
  }

  private Optional<String> slowOsds() {
    return coding.stripes().values().stream()
        .flatMap(stripes -> stripes.slowOsds().stream())
        .distinct()
        .flatMap(osd -> view.service(osd).stream())
        .filter(RegisteredNode::online)
        .map(s -> s.record().address())
        .sorted()
        .reduce((first, second) -> first + ", " + second)
        .map(
            osds ->
                "shards are read slowly from %s, so reads reconstruct them from other OSDs: check the disk and the network, or run troupe osd drain"
                    .formatted(osds));
  }
}
