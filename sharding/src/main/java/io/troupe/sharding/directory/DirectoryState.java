package io.troupe.sharding.directory;

import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.serialization.Added;
import io.troupe.actors.serialization.KryoSerializable;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.pekko.Essential;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * What the DIR keeps over restarts.
 *
 * @param keepers the nodes on which it is; empty where one keeps it without a log
 * @param protocol the {@link Protocol} that the cluster uses
 * @param sets of OSDs
 * @param draining OSDs that are to hold nothing any more
 */
public record DirectoryState(
    List<ServiceRecord> services,
    List<VolumeRecord> volumes,
    Optional<PartitionRecord> keepers,
    @Added int protocol,
    @Added List<OsdSet> sets,
    @Added List<NodeId> draining)
    implements KryoSerializable, Essential {
  /** As it was written before the nodes that keep it could be exchanged. */
  record Former(List<ServiceRecord> services, List<VolumeRecord> volumes)
      implements KryoSerializable {}

  /** Of one, without its texts. */
  private static final int SERVICE = 100;

  private static final int VOLUME = 110;
  private static final int PARTITION = 20;
  private static final int MEMBER = 30;

  static final DirectoryState EMPTY =
      new DirectoryState(
          List.of(), List.of(), Optional.empty(), Protocol.FIRST, List.of(), List.of());

  public DirectoryState {
    services = List.copyOf(services);
    volumes = List.copyOf(volumes);
    protocol = Math.max(protocol, Protocol.FIRST);
    sets = List.copyOf(sets);
    draining = List.copyOf(draining);
  }

  /** What a disk has, in whichever form. */
  static DirectoryState read(Object stored) {
    return stored instanceof Former f
        ? new DirectoryState(
            f.services(), f.volumes(), Optional.empty(), Protocol.FIRST, List.of(), List.of())
        : (DirectoryState) stored;
  }

  /** More than its bytes on disk are. */
  long sizeBytes() {
    long size = keepers.map(DirectoryState::bytes).orElse(0L);
    for (ServiceRecord s : services) {
      size += SERVICE + bytes(s.address());
      size += bytes(s.zone());
      size += s.stream().map(e -> bytes(e.hostId() + e.driverDirectory() + e.udp())).orElse(0L);
    }
    for (VolumeRecord v : volumes) {
      size += VOLUME + bytes(v.name());
      for (PartitionRecord p : v.partitions()) {
        size += bytes(p);
      }
    }
    size += (long) MEMBER * draining.size();
    for (OsdSet s : sets) {
      size += bytes(s.keepers()) + (long) MEMBER * s.witnesses().size();
    }
    return size;
  }

  private static long bytes(PartitionRecord p) {
    return PARTITION + (long) MEMBER * (p.members().size() + p.wanted().size());
  }

  private static long bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /** How many partitions without a log each MRC keeps. */
  Map<NodeId, Long> alone() {
    return volumes.stream()
        .flatMap(v -> v.partitions().stream())
        .filter(p -> !p.isReplicated())
        .collect(Collectors.groupingBy(p -> p.members().getFirst(), Collectors.counting()));
  }

  /** One that is being removed only where there is no other of that name. */
  Optional<VolumeRecord> volume(String name) {
    return volumes.stream()
        .filter(v -> v.name().equals(name))
        .min(Comparator.comparing(v -> v.state() == VolumeRecord.State.REMOVING));
  }

  DirectoryState with(VolumeRecord volume) {
    List<VolumeRecord> next = new ArrayList<>(volumes);
    next.removeIf(v -> v.id().equals(volume.id()));
    next.add(volume);
    return new DirectoryState(services, next, keepers, protocol, sets, draining);
  }

  /** With another durability of a volume; empty where it has that one. */
  Result<Optional<DirectoryState>> changed(String name, MetadataDurability durability) {
    return changed(
        name, Protocol.DURABILITY, "to change the durability", policy -> policy.with(durability));
  }

  /** The same of a feature. */
  Result<Optional<DirectoryState>> changed(String name, VolumeFeature feature, boolean isOn) {
    return changed(name, Protocol.GRANTS, "that", policy -> policy.with(feature, isOn));
  }

  private Result<Optional<DirectoryState>> changed(
      String name, int needed, String what, UnaryOperator<VolumePolicy> change) {
    Optional<VolumeRecord> found = volume(name).filter(v -> v.state() == VolumeRecord.State.ACTIVE);
    if (found.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no volume " + name);
    }
    if (protocol < needed) {
      return Result.failed(
          Errno.EAGAIN,
          what + " needs a newer version of Troupe than some of the registered nodes run");
    }
    return Result.ok(
        found
            .map(v -> v.with(change.apply(v.policy())))
            .filter(v -> !v.equals(found.get()))
            .map(this::with));
  }

  DirectoryState without(VolumeRecord volume) {
    return new DirectoryState(
        services,
        volumes.stream().filter(v -> !v.id().equals(volume.id())).toList(),
        keepers,
        protocol,
        sets,
        draining);
  }

  Optional<VolumeRecord> volume(VolumeId id) {
    return volumes.stream().filter(v -> v.id().equals(id)).findFirst();
  }

  /** With sets that are new or others now. */
  DirectoryState with(List<OsdSet> changed) {
    List<OsdSet> next = new ArrayList<>(sets);
    next.removeIf(s -> changed.stream().anyMatch(c -> c.number() == s.number()));
    next.addAll(changed);
    return new DirectoryState(services, volumes, keepers, protocol, next, draining);
  }

  DirectoryState withServices(List<ServiceRecord> others) {
    return new DirectoryState(others, volumes, keepers, protocol, sets, draining);
  }

  DirectoryState draining(NodeId node, boolean now) {
    List<NodeId> next = new ArrayList<>(draining);
    next.remove(node);
    if (now) {
      next.add(node);
    }
    return new DirectoryState(services, volumes, keepers, protocol, sets, next);
  }

  DirectoryState keptBy(PartitionRecord others) {
    return new DirectoryState(services, volumes, Optional.of(others), protocol, sets, draining);
  }

  /**
   * With the newest that all its nodes speak. One that is away has to understand it later.
   *
   * @param hasEnded whether one is not expected back
   */
  DirectoryState withSpokenProtocol(Predicate<ServiceRecord> hasEnded) {
    int spoken =
        services.stream()
            .filter(s -> !s.isGivenUp() && !hasEnded.test(s))
            .mapToInt(ServiceRecord::protocol)
            .min()
            .orElse(protocol);
    return spoken <= protocol
        ? this
        : new DirectoryState(services, volumes, keepers, spoken, sets, draining);
  }

  DirectoryState with(ServiceRecord service) {
    List<ServiceRecord> next = new ArrayList<>(services);
    next.removeIf(s -> s.node().equals(service.node()));
    next.add(service);
    return withServices(next);
  }
}
