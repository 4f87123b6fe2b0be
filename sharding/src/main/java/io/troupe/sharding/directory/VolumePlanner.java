package io.troupe.sharding.directory;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.volume.VolumePolicy;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;

/** Plans new volumes, and changes of the policies and sites of existing ones. Pure. */
final class VolumePlanner {
  /** Limit on volumes being created or removed, since each is retried every second. */
  private static final int MAX_PENDING_VOLUMES = 100;

  private final ServiceLiveness liveness;
  private final ReplicaSetPlanner sets;
  private final CatalogSizeLimit sizeLimit;

  VolumePlanner(ServiceLiveness liveness, ReplicaSetPlanner sets, CatalogSizeLimit sizeLimit) {
    this.liveness = liveness;
    this.sets = sets;
    this.sizeLimit = sizeLimit;
  }

  /**
   * Plans a new volume on the MRCs with the fewest partitions, or returns the error that prevents
   * it.
   */
  Result<RegisteredVolume> planVolume(
      SiteList sites,
      ClusterCatalogState state,
      String name,
      VolumePolicy policy,
      int metadataReplicas,
      int partitions,
      VolumeId id,
      Instant now) {
    Optional<String> problem = validateName(name);
    if (problem.isPresent()) {
      return Result.failed(Errno.EINVAL, "volume name " + problem.get());
    }
    if (state.volume(name).filter(v -> v.state() != VolumeRecord.State.REMOVING).isPresent()) {
      return Result.failed(Errno.EEXIST, "volume " + name + " exists");
    }
    if (isBusy(state)) {
      return Result.failed(
          Errno.EAGAIN,
          MAX_PENDING_VOLUMES + " volumes are already being created or removed; try again later");
    }
    // The same check as in file placement: a volume in which no file can be created is useless.
    int width = policy.striping().width();
    int online = liveness.eligibleOsds(state, now).size();
    if (online < width && policy.replicas() == 1) {
      long registered = state.services().stream().filter(s -> s.has(Role.OSD)).count();
      return Result.failed(
          registered < width ? Errno.EINVAL : Errno.EAGAIN,
          "stripe width %d needs as many OSDs, but only %d of %d are online"
              .formatted(width, online, registered));
    }
    Result<RegisteredVolume> planned =
        PartitionPlacement.partitions(
                new SiteRule(sites, state.policies()::siteOf),
                state,
                metadataReplicas,
                partitions,
                liveness.confirmedOnline(state, Role.MRC, now))
            .map(
                parts ->
                    new RegisteredVolume(id, name, policy, parts, VolumeRecord.State.CREATING));
    return planned instanceof Result.Ok<RegisteredVolume>(RegisteredVolume volume)
            && sizeLimit.isFull(state.with(volume))
        ? Result.failed(Errno.ENOSPC, "the cluster registry (DIR) is full; remove unused volumes")
        : planned;
  }

  private static Optional<String> validateName(String name) {
    int bytes = name.getBytes(StandardCharsets.UTF_8).length;
    if (bytes < 1 || bytes > 255) {
      return Optional.of("must have 1 to 255 bytes, not " + bytes);
    }
    if (name.equals(".") || name.equals("..")) {
      return Optional.of("must not be " + name);
    }
    return name.chars().anyMatch(c -> c == '/' || c == '@' || Character.isISOControl(c))
        ? Optional.of("must not have a slash, '@' or control characters: " + name)
        : Optional.empty();
  }

  static boolean isBusy(ClusterCatalogState state) {
    return state.volumes().stream().filter(v -> v.state() != VolumeRecord.State.ACTIVE).count()
        >= MAX_PENDING_VOLUMES;
  }

  /**
   * Completes the creation or removal that was requested for the given record. Empty if the
   * volume's state has changed since: a late reply to Initialize says nothing about Destroy.
   */
  static Optional<ClusterCatalogState> completeTransition(
      ClusterCatalogState state, RegisteredVolume requested) {
    return state
        .volume(requested.id())
        .filter(v -> v.state() == requested.state())
        .flatMap(
            v ->
                switch (v.state()) {
                  case CREATING -> Optional.of(state.with(v.in(VolumeRecord.State.ACTIVE)));
                  case REMOVING -> Optional.of(state.without(v));
                  case ACTIVE -> Optional.empty();
                });
  }

  /** Changes a volume's policy, and adds the sets that it then needs; empty if nothing changes. */
  Result<Optional<ClusterCatalogState>> changePolicy(
      ClusterCatalogState state, DirServiceCommand.ChangePolicy change, Instant now) {
    Optional<RegisteredVolume> found =
        state.volume(change.volume()).filter(v -> v.state() == VolumeRecord.State.ACTIVE);
    if (found.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no volume " + change.volume());
    }
    RegisteredVolume volume = found.get();

    Result<String> checked = VolumePolicyValidator.check(state, change.kind(), change.policy());
    if (!(checked instanceof Result.Ok<String>(String policy))) {
      return ((Result.Failed<String>) checked).as();
    }
    ClusterCatalogState next =
        state.with(
            state
                .policies()
                .with(
                    volume.id(), state.policies().volume(volume.id()).with(change.kind(), policy)));
    return ifChanged(
        state,
        change.kind() == PolicyKind.PLACEMENT
            ? sets.withSetsOf(next, volume, change.rootRedundancy(), now)
            : Result.ok(next));
  }

  /**
   * Changes a volume's sites, adds the sets that it then needs, and moves its metadata; empty if
   * nothing changes.
   */
  Result<Optional<ClusterCatalogState>> changeSites(
      ClusterCatalogState state, DirServiceCommand.ChangeSites change, Instant now) {
    Optional<RegisteredVolume> volume =
        state.volume(change.volume()).filter(v -> v.state() == VolumeRecord.State.ACTIVE);
    if (volume.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no volume " + change.volume());
    }
    SiteList sites = new SiteList(change.sites());
    if (VolumePolicyValidator.check(state, sites) instanceof Result.Failed<SiteList> f) {
      return f.as();
    }
    Result<RegisteredVolume> moved =
        PartitionPlacement.moveTo(
            new SiteRule(sites, state.policies()::siteOf),
            state,
            volume.get(),
            change.metadataReplicas(),
            liveness.confirmedOnline(state, Role.MRC, now));
    if (moved instanceof Result.Failed<RegisteredVolume> f) {
      return f.as();
    }
    VolumeId id = volume.get().id();
    ClusterCatalogState next =
        state
            .with(moved.orThrow())
            .with(state.policies().with(id, state.policies().volume(id).withSites(sites)));
    return ifChanged(state, sets.withSetsOf(next, volume.get(), change.rootRedundancy(), now));
  }

  private Result<Optional<ClusterCatalogState>> ifChanged(
      ClusterCatalogState state, Result<ClusterCatalogState> planned) {
    if (planned instanceof Result.Failed<ClusterCatalogState> f) {
      return f.as();
    }
    ClusterCatalogState next = planned.orThrow();
    return next.sizeBytes() > state.sizeBytes() && sizeLimit.isFull(next)
        ? Result.failed(Errno.ENOSPC, "the cluster registry (DIR) is full; remove unused volumes")
        : Result.ok(Optional.of(next).filter(n -> !n.equals(state)));
  }
}
