package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.sharding.NodeRegistrationFixtures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class ClusterViewDeltaTrackerTest {
  private static final VolumePolicy POLICY =
      new VolumePolicy(new StripingPolicy(1 << 20, 1), 0755, 0, 0);

  private static RegisteredNode service(long node, boolean online, long freeBytes) {
    return new RegisteredNode(
        NodeRegistrationFixtures.create(
            new NodeId(new UUID(0, node)),
            List.of(Role.MRC),
            "h:" + node,
            Optional.empty(),
            1 << 20,
            freeBytes),
        online,
        0,
        0,
        false,
        false,
        0,
        false);
  }

  private static RegisteredVolume volume(long id, VolumeRecord.State state) {
    return new RegisteredVolume(
        new VolumeId(new UUID(0, id)),
        "v" + id,
        POLICY,
        List.of(PartitionRecord.first(List.of(new NodeId(new UUID(0, 1))))),
        state);
  }

  /** Readers request deltas at random times, and also receive late and duplicate ones. */
  @Property(tries = 300)
  void deltasReconstructFullView(@ForAll long seed) {
    Random random = new Random(seed);
    ClusterViewDeltaTracker history = new ClusterViewDeltaTracker();
    Map<Long, RegisteredNode> services = new TreeMap<>();
    Map<Long, RegisteredVolume> volumes = new TreeMap<>();
    Optional<PartitionRecord> dirGroup = Optional.empty();
    int protocol = ProtocolVersions.FIRST;
    List<ClusterView> readers = new ArrayList<>(List.of(ClusterView.EMPTY, ClusterView.EMPTY));
    List<ClusterViewDelta> late = new ArrayList<>();
    for (int step = 0; step < 60; step++) {
      long id = random.nextInt(6);
      switch (random.nextInt(8)) {
        case 0 -> services.remove(id);
        case 1, 2 -> services.put(id, service(id, random.nextBoolean(), 1 << 19));
        case 3 -> volumes.remove(id);
        case 4 ->
            volumes.put(
                id,
                volume(
                    id,
                    random.nextBoolean()
                        ? VolumeRecord.State.ACTIVE
                        : VolumeRecord.State.REMOVING));
        case 5 ->
            dirGroup =
                Optional.of(PartitionRecord.first(List.of(new NodeId(new UUID(0, id)))))
                    .filter(k -> random.nextBoolean());
        case 6 -> protocol++;
        default -> history.begin(step + 1);
      }
      history.update(
          List.copyOf(services.values()), List.copyOf(volumes.values()), dirGroup, protocol);
      int reader = random.nextInt(readers.size());
      ClusterView known = readers.get(reader);
      ClusterViewDelta news = history.since(known.version());
      late.add(news);
      ClusterView now = known.with(late.get(random.nextInt(late.size()))).with(news);
      readers.set(reader, now);
      assertThat(now.services()).containsExactlyInAnyOrderElementsOf(services.values());
      assertThat(now.volumes()).containsExactlyInAnyOrderElementsOf(volumes.values());
      assertThat(now.keepers()).isEqualTo(dirGroup);
    }
  }

  @Test
  void insignificantChangeIsNotPublished() {
    ClusterViewDeltaTracker history = new ClusterViewDeltaTracker();
    history.begin(1);
    history.update(
        List.of(service(1, true, 1 << 19), service(2, true, 1 << 19)),
        List.of(volume(1, VolumeRecord.State.ACTIVE)),
        Optional.empty(),
        1);
    ClusterView before = history.view();

    history.update(
        List.of(service(1, true, (1 << 19) - 100), service(2, true, 1 << 19)),
        List.of(volume(1, VolumeRecord.State.ACTIVE)),
        Optional.empty(),
        1);

    assertThat(history.view()).isEqualTo(before);
    assertThat(history.since(before.version())).isEqualTo(ClusterViewDelta.none(before.version()));
  }

  @Test
  void publishesChangeOfNearlyFullDisk() {
    ClusterViewDeltaTracker history = new ClusterViewDeltaTracker();
    history.begin(1);
    history.update(List.of(service(1, true, 4096)), List.of(), Optional.empty(), 1);
    ClusterView before = history.view();

    history.update(List.of(service(1, true, 3000)), List.of(), Optional.empty(), 1);

    assertThat(history.since(before.version()).services()).containsExactly(service(1, true, 3000));
  }

  @Test
  void freeSpaceThresholdScalesWithServiceCount() {
    assertThat(publishesFreeSpace(1, 17L << 20)).isTrue();
    assertThat(publishesFreeSpace(1, 15L << 20)).isFalse();
    assertThat(publishesFreeSpace(100, 17L << 20)).isFalse();
    assertThat(publishesFreeSpace(100, 2L << 30)).isTrue();
  }

  private static boolean publishesFreeSpace(int services, long written) {
    ClusterViewDeltaTracker history = new ClusterViewDeltaTracker();
    history.begin(1);
    history.update(disks(services, 0), List.of(), Optional.empty(), 1);
    ClusterView before = history.view();
    history.update(disks(services, written), List.of(), Optional.empty(), 1);
    return !history.since(before.version()).services().isEmpty();
  }

  private static List<RegisteredNode> disks(int services, long written) {
    List<RegisteredNode> all = new ArrayList<>();
    for (int i = 0; i < services; i++) {
      NodeRegistration r = service(i, true, 0).record();
      all.add(
          new RegisteredNode(
              NodeRegistrationFixtures.create(
                  r.node(), r.roles(), r.address(), r.stream(), 10L << 40, (8L << 40) - written),
              true,
              0,
              0,
              false,
              false,
              0,
              false));
    }
    return all;
  }

  @Test
  void publishesLoadChangeAboveAQuarter() {
    assertThat(publishesLoad(100, 120)).isFalse();
    assertThat(publishesLoad(100, 80)).isFalse();
    assertThat(publishesLoad(100, 130)).isTrue();
    assertThat(publishesLoad(0, 1)).isTrue();
    assertThat(publishesLoad(1, 0)).isTrue();
  }

  private static boolean publishesLoad(int before, int after) {
    ClusterViewDeltaTracker history = new ClusterViewDeltaTracker();
    history.begin(1);
    history.update(busy(before), List.of(), Optional.empty(), 1);
    ViewVersion known = history.view().version();
    history.update(busy(after), List.of(), Optional.empty(), 1);
    return !history.view().version().equals(known);
  }

  private static List<RegisteredNode> busy(int load) {
    NodeRegistration r = service(1, true, 0).record();
    return List.of(
        new RegisteredNode(
            new NodeRegistration(
                r.node(),
                r.roles(),
                r.address(),
                r.stream(),
                1,
                1,
                Optional.empty(),
                "",
                Optional.empty(),
                Optional.empty(),
                0,
                0,
                Optional.empty(),
                load,
                0,
                Optional.empty(),
                List.of()),
            true,
            0,
            0,
            false,
            false,
            0,
            false));
  }
}
