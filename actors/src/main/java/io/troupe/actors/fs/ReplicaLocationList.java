package io.troupe.actors.fs;

import io.troupe.actors.id.OsdId;
import java.util.List;

/**
 * The location of a file's data: its list of replicas.
 *
 * @param version the view number, incremented by every change of the list
 */
public record ReplicaLocationList(int version, List<ReplicaLocation> replicas) {
  public ReplicaLocationList {
    replicas = List.copyOf(replicas);
    if (replicas.isEmpty()) {
      throw new IllegalArgumentException("a file's location list needs at least one replica");
    }
  }

  public ReplicaLocation first() {
    return replicas.getFirst();
  }

  /** Whether the OSD stores any part of the file. */
  public boolean has(OsdId osd) {
    return replicas.stream().anyMatch(r -> r.osds().contains(osd));
  }

  /** Returns the next view, in which one OSD replaces another. */
  public ReplicaLocationList moved(OsdId from, OsdId to) {
    return new ReplicaLocationList(
        version + 1,
        replicas.stream()
            .map(
                r ->
                    new ReplicaLocation(
                        r.striping(), r.osds().stream().map(o -> o.equals(from) ? to : o).toList()))
            .toList());
  }
}
