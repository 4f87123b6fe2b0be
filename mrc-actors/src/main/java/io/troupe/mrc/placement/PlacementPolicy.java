package io.troupe.mrc.placement;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.OsdId;
import java.util.List;

/** Chooses the OSDs of a new file. Pure: the same arguments, the same choice. */
public interface PlacementPolicy {
  /**
   * An OSD that could be chosen.
   *
   * @param freeBytes as it said last
   * @param loadMibPerSecond what its disk has lately read and written; of a set that of the busiest
   *     member, since each write goes to all
   */
  record Candidate(OsdId osd, long freeBytes, int loadMibPerSecond) {
    /** One that has nothing to do. */
    public Candidate(OsdId osd, long freeBytes) {
      this(osd, freeBytes, 0);
    }
  }

  /**
   * Chooses distinct OSDs, in stripe order.
   *
   * @param candidates those that are online
   * @param inode of the new file; spreads files over OSDs
   * @return EAGAIN where fewer are online than the width asks for, since others may be back soon;
   *     ENOSPC where those have no room
   */
  Result<XLocSet> place(StripingPolicy striping, List<Candidate> candidates, long inode);
}
