package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.directory.ClusterCatalogState.MaintenanceWindow;
import io.troupe.sharding.reachability.BrokenLinks;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides on an operator's requests to suspend or resume the replacement of OSDs. Pure. */
final class HostMaintenancePlanner {
  /** Limited because data lacks a copy while its host is stopped. */
  private static final Duration MAX_DURATION = Duration.ofDays(30);

  /** A failed hand-over pauses the DIR, so attempts are this far apart. */
  private static final Duration HANDOVER_INTERVAL = Duration.ofSeconds(10);

  private final ServiceLiveness liveness;
  private Instant nextHandover = Instant.MIN;
  private int handovers;

  HostMaintenancePlanner(ServiceLiveness liveness) {
    this.liveness = liveness;
  }

  /**
   * Starts, extends or ends a maintenance; empty if nothing changes.
   *
   * @param self the DIR's master
   * @param wallClock the system time, which unlike {@code now} means the same to a later master
   */
  Result<Optional<ClusterCatalogState>> set(
      ClusterCatalogState state,
      DirServiceCommand.SetMaintenance request,
      NodeId self,
      Instant wallClock,
      Instant now) {
    if (!ClusterFeature.MAINTENANCE.isEnabled(state.protocol())) {
      return Result.failed(
          Errno.EAGAIN,
          "maintenance needs a newer version of Troupe than some of the registered nodes run");
    }
    if (request.seconds() < 0 || request.seconds() > MAX_DURATION.toSeconds()) {
      return Result.failed(
          Errno.EINVAL, "a maintenance can last up to " + MAX_DURATION.toDays() + " days");
    }
    String host = request.host();
    List<MaintenanceWindow> windows = new ArrayList<>(state.maintenance());
    windows.removeIf(w -> w.host().equals(host));
    if (request.seconds() == 0) {
      return Result.ok(ifChanged(state, state.withMaintenance(windows)));
    }
    if (state.services().stream().noneMatch(s -> !s.isGivenUp() && s.host().equals(host))) {
      return Result.failed(Errno.ENOENT, "no node is on host " + host);
    }
    windows.add(new MaintenanceWindow(host, wallClock.getEpochSecond() + request.seconds()));
    ClusterCatalogState next = state.withMaintenance(windows);
    Set<NodeId> before = available(state, now);
    Set<NodeId> after = available(next, now);
    for (ReplicationGroupCatalogEntry entry : groups(state, self)) {
      PartitionRecord group = entry.record();
      long spare = group.spare(after::contains);
      if (!request.force() && spare < 0 && spare < group.spare(before::contains)) {
        return Result.failed(
            Errno.EBUSY,
            "%s would be unavailable without %s: %s; --force accepts the outage"
                .formatted(entry.name(), host, cause(state, group, before)));
      }
    }
    return Result.ok(ifChanged(state, next));
  }

  private static String cause(
      ClusterCatalogState state, PartitionRecord group, Set<NodeId> available) {
    if (group.members().size() == 1) {
      return "it is not replicated";
    }
    String absent =
        state.services().stream()
            .filter(s -> group.members().contains(s.node()) && !available.contains(s.node()))
            .map(
                s ->
                    s.address() + (state.isInMaintenance(s) ? " is in maintenance" : " is offline"))
            .collect(Collectors.joining(" and "));
    return "it would lose its quorum, because "
        + (absent.isEmpty() ? "at least half of its members are on that host" : absent);
  }

  private static List<ReplicationGroupCatalogEntry> groups(ClusterCatalogState state, NodeId self) {
    return ReplicationGroupCatalogEntry.all(
        state.dirGroup().or(() -> Optional.of(PartitionRecord.first(List.of(self)))),
        state.volumes().stream().filter(v -> v.state() != VolumeRecord.State.REMOVING).toList(),
        state.sets());
  }

  private Set<NodeId> available(ClusterCatalogState state, Instant now) {
    return state.services().stream()
        .filter(s -> liveness.status(s, now).online() && !state.isInMaintenance(s))
        .map(NodeRegistration::node)
        .collect(Collectors.toSet());
  }

  /** Exempts the OSDs whose replacement is paused from that limit, until they return. */
  Optional<ClusterCatalogState> resumeReplacement(ClusterCatalogState state, Instant now) {
    return ifChanged(
        state,
        state.withReplaceable(
            Stream.concat(
                    state.replaceable().stream(), liveness.pausedReplacements(state, now).stream())
                .toList()));
  }

  /** Removes expired maintenance, and the exemptions of returned or decommissioned OSDs. */
  Optional<ClusterCatalogState> expire(ClusterCatalogState state, Instant wallClock, Instant now) {
    List<NodeId> offline = new ArrayList<>(state.replaceable());
    offline.removeAll(liveness.confirmedOnline(state, Role.OSD, now));
    state.services().stream().filter(s -> !s.has(Role.OSD)).forEach(s -> offline.remove(s.node()));
    return ifChanged(
        state,
        state
            .withReplaceable(offline)
            .withMaintenance(
                state.maintenance().stream()
                    .filter(w -> w.endSeconds() > wallClock.getEpochSecond())
                    .toList()));
  }

  /**
   * The member that should take over the DIR now, if its master {@code self} is in maintenance or
   * at a broken link.
   */
  Optional<NodeId> dirSuccessor(
      ClusterCatalogState state,
      NodeId self,
      List<MemberStatus> members,
      BrokenLinks links,
      Instant now) {
    boolean isInMaintenance = state.nodesInMaintenance().contains(self);
    if (now.isBefore(nextHandover) || (!isInMaintenance && links.peersOf(self).isEmpty())) {
      return Optional.empty();
    }
    List<NodeId> candidates =
        members.stream()
            .filter(MemberStatus::isCompleteReplica)
            .map(MemberStatus::node)
            .filter(available(state, now)::contains)
            .filter(node -> isInMaintenance || links.peersOf(node).isEmpty())
            .toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    nextHandover = now.plus(HANDOVER_INTERVAL);
    return Optional.of(candidates.get(handovers++ % candidates.size()));
  }

  private static Optional<ClusterCatalogState> ifChanged(
      ClusterCatalogState state, ClusterCatalogState next) {
    return Optional.of(next).filter(n -> !n.equals(state));
  }
}
