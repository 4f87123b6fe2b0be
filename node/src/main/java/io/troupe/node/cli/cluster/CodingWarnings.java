package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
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
record CodingWarnings(DirectoryView view, CodedSetsReport coding) {
  List<String> lines() {
    List<String> lines = new ArrayList<>();
    unreadable().ifPresent(lines::add);
    degraded().ifPresent(lines::add);
    coding.blocked().forEach(reason -> lines.add("coding or rebuilding is blocked: " + reason));
    if (!coding.unanswered().isEmpty()) {
      lines.add(
          "the state of the shards of %s is unknown (%s); this is normal for a few seconds after a start or failover"
              .formatted(
                  Pluralizer.count(coding.unanswered().size(), "replica set"),
                  coding.unanswered().values().iterator().next()));
    }
    sharedHosts().ifPresent(lines::add);
    return lines;
  }

  private Optional<String> unreadable() {
    long bytes = coding.sum(CodingStatus::unreadableBytes);
    if (bytes == 0) {
      return Optional.empty();
    }
    String offline =
        offlineHolders(status -> status.unreadableBytes() > 0).stream()
            .filter(r -> !r.isGivenUp())
            .map(ServiceRecord::address)
            .collect(Collectors.joining(", "));
    return Optional.of(
        "up to %s of coded data is unreadable, because too many shards are missing: %s"
            .formatted(
                ByteSize.format(bytes),
                offline.isEmpty()
                    ? "find the affected files with troupe check, and restore or delete them"
                    : "restart " + offline));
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
            : coding.blocked().isEmpty() && spare >= 0
                ? "the rebuild is running"
                : "not all of them can be rebuilt now";
    return Optional.of(
        "%s of coded data has missing shards (degraded); %s; %s"
            .formatted(
                ByteSize.format(coding.sum(CodingStatus::degradedBytes)),
                spare > 0
                    ? "it tolerates one more OSD failure"
                    : "stopping or losing another OSD may make data unreadable",
                rebuild));
  }

  private List<ServiceRecord> offlineHolders(Predicate<CodingStatus> of) {
    return view.services().stream()
        .filter(s -> !s.online())
        .map(ServiceStatus::record)
        .filter(r -> coding.setsWithShardsOn(r.node()).values().stream().anyMatch(of))
        .toList();
  }

  /** Offline OSDs count, because their shards stay where they are. */
  private Optional<String> sharedHosts() {
    long hosts =
        view.services().stream()
            .map(ServiceStatus::record)
            .filter(r -> r.has(Role.OSD))
            .map(ServiceRecord::host)
            .distinct()
            .count();
    return coding.answered().entrySet().stream()
        .filter(e -> !e.getValue().shards().isEmpty())
        .flatMap(e -> OsdSet.codeOf(e.getKey()).stream())
        .filter(code -> code.shards() > hosts)
        .max(Comparator.comparingInt(ErasureCode::shards))
        .map(
            code ->
                "shards of code %s share a host: start OSDs on at least %d hosts"
                    .formatted(code, code.shards()));
  }
}
