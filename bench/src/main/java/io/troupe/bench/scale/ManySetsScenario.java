package io.troupe.bench.scale;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.serialization.KryoSerializer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** The size of the DIR's largest replies, as sent, for 360 OSDs in sets with random members. */
final class ManySetsScenario {
  private static final int HOSTS = 30;
  private static final int OSDS = 12 * HOSTS;
  private static final double MIB = 1 << 20;

  private ManySetsScenario() {}

  static Map<String, Double> measure() {
    Random random = new Random(1);
    SimulatedCluster cluster = new SimulatedCluster(random);
    for (int i = 0; i < OSDS; i++) {
      cluster.addDisk(i % HOSTS, 20L << 40);
    }
    cluster.settle();
    ClusterView view = cluster.view();
    KryoSerializer serializer = KryoSerializer.withoutActorSystem();
    Map<String, Double> figures = new LinkedHashMap<>();
    for (int count : List.of(3_840, 40_000)) {
      List<ReplicaSet> sets =
          IntStream.rangeClosed(1, count).mapToObj(n -> randomSet(n, view, random)).toList();
      var full =
          new ClusterViewDelta(
              ViewVersion.NONE,
              view.version(),
              view.services(),
              List.of(),
              List.of(),
              List.of(),
              view.keepers(),
              view.protocol(),
              sets);
      var status = Result.ok(sets.stream().map(ManySetsScenario::report).toList());
      figures.put("view of " + count + " sets, MiB", serializer.toBinary(full).length / MIB);
      figures.put("status of " + count + " sets, MiB", serializer.toBinary(status).length / MIB);
    }
    return figures;
  }

  private static ReplicaSet randomSet(int number, ClusterView view, Random random) {
    List<NodeId> members =
        random
            .ints(0, OSDS)
            .distinct()
            .limit(3)
            .mapToObj(i -> view.services().get(i).record().node())
            .toList();
    return new ReplicaSet(
        number, PartitionRecord.first(members), false, List.of(), random.nextLong(1L << 39));
  }

  private static PartitionStatus report(ReplicaSet set) {
    return new PartitionStatus(
        ReplicaSet.log(set.number()),
        set.replicas().getFirst(),
        1,
        1,
        set.replicas().stream().map(n -> new MemberStatus(n, true, 100)).toList(),
        set.recordedBytes());
  }
}
