package io.troupe.mrc.placement;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import java.util.List;

/** Chooses the OSDs of a new file. Deterministic. */
public interface PlacementPolicy {
  /**
   * An eligible OSD.
   *
   * @param freeBytes the free space in its last report
   * @param loadMibPerSecond its recent disk throughput; for a replica set that of the busiest
   *     member, since each write goes to all
   */
  record Candidate(OsdId osd, long freeBytes, int loadMibPerSecond) {}

  /**
   * Chooses distinct OSDs, in stripe order.
   *
   * @param candidates the online OSDs
   * @param inode the new file, whose number spreads files over OSDs
   * @return EAGAIN if fewer OSDs are online than the stripe width, since others may return soon;
   *     ENOSPC if too few have free space
   */
  Result<ReplicaLocationList> place(
      StripingPolicy striping, List<Candidate> candidates, long inode);
}
