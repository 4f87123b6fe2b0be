package io.troupe.bench.scale;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The progress of backfills on disks without client load. As on a real OSD, a new member reads the
 * whole set from the first online member. The backfills that read or write a disk share its speed.
 */
final class SimulatedBackfills {
  private static final double DISK_BYTES_PER_SECOND = 200e6;

  /** A backfill lasts whole steps, which stands for the time that membership changes take. */
  private static final long STEP_SECONDS = 60;

  record Step(Duration time, List<ReplicaSet> finished) {}

  private final Predicate<NodeId> isOnline;
  private final ToLongFunction<ReplicaSet> bytes;
  private final Map<Integer, Double> bytesLeft = new HashMap<>();

  SimulatedBackfills(Predicate<NodeId> isOnline, ToLongFunction<ReplicaSet> bytes) {
    this.isOnline = isOnline;
    this.bytes = bytes;
  }

  Step untilOneEnds(List<ReplicaSet> changing) {
    Map<NodeId, Integer> users = new HashMap<>();
    changing.stream().flatMap(this::disks).forEach(osd -> users.merge(osd, 1, Integer::sum));
    List<ReplicaSet> finished = new ArrayList<>();
    long seconds = 0;
    while (finished.isEmpty()) {
      seconds += STEP_SECONDS;
      for (ReplicaSet set : changing) {
        int sharing = disks(set).mapToInt(osd -> users.getOrDefault(osd, 1)).max().orElse(1);
        double left =
            bytesLeft.getOrDefault(set.number(), (double) bytes.applyAsLong(set))
                - STEP_SECONDS * DISK_BYTES_PER_SECOND / sharing;
        bytesLeft.put(set.number(), left);
        if (left <= 0) {
          bytesLeft.remove(set.number());
          finished.add(set);
        }
      }
    }
    return new Step(Duration.ofSeconds(seconds), finished);
  }

  private Stream<NodeId> disks(ReplicaSet set) {
    List<NodeId> members = set.keepers().members();
    return Stream.concat(
        members.stream().filter(isOnline).limit(1),
        set.replicas().stream().filter(osd -> !members.contains(osd)));
  }
}
