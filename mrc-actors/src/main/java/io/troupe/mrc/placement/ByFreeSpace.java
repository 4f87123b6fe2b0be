package io.troupe.mrc.placement;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.OsdId;
import java.util.Comparator;
import java.util.List;

/**
 * Weighted rendezvous hashing: each OSD draws a number from its uuid and the inode, scaled by its
 * free space, and the highest win. So files spread by free space, and a fuller OSD only loses
 * files, it does not shuffle the others'. The space of one that is busy counts less.
 */
public final class ByFreeSpace implements PlacementPolicy {
  /** With less than this an OSD counts as full. */
  private static final long MIN_FREE_BYTES = 1 << 20;

  /**
   * The busiest gets so many times fewer files than an idle one with as much room. Not none: load
   * is some seconds old, and all MRCs would turn to the same idle OSD.
   */
  private static final double BUSIEST_FEWER = 4;

  /** Any disk does so much: where all do less, their differences matter less. */
  private static final int BUSY_MIB_PER_SECOND = 64;

  @Override
  public Result<XLocSet> place(StripingPolicy striping, List<Candidate> candidates, long inode) {
    int width = striping.width();
    if (candidates.size() < width) {
      return Result.failed(
          Errno.EAGAIN, "a file needs " + width + " OSDs, online are " + candidates.size());
    }
    int busiest =
        candidates.stream()
            .mapToInt(Candidate::loadMibPerSecond)
            .reduce(BUSY_MIB_PER_SECOND, Math::max);
    List<OsdId> chosen =
        candidates.stream()
            .filter(c -> c.freeBytes() >= MIN_FREE_BYTES)
            .sorted(
                Comparator.comparingDouble((Candidate c) -> score(c, busiest, inode))
                    .reversed()
                    .thenComparing(c -> c.osd().toString()))
            .limit(width)
            .map(Candidate::osd)
            .toList();
    if (chosen.size() < width) {
      return Result.failed(Errno.ENOSPC, "fewer than " + width + " OSDs have room");
    }
    return Result.ok(new XLocSet(1, List.of(new ReplicaLocation(striping, chosen))));
  }

  private static double score(Candidate c, int busiest, long inode) {
    long h = c.osd().uuid().getMostSignificantBits() ^ c.osd().uuid().getLeastSignificantBits();
    h = mix(h ^ mix(inode));
    double uniform = ((h >>> 11) + 0.5) * 0x1.0p-53;
    double weight = c.freeBytes() / (1 + (BUSIEST_FEWER - 1) * c.loadMibPerSecond() / busiest);
    return -weight / Math.log(uniform);
  }

  /** The finalizer of MurmurHash3. */
  private static long mix(long z) {
    z = (z ^ (z >>> 33)) * 0xff51afd7ed558ccdL;
    z = (z ^ (z >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return z ^ (z >>> 33);
  }
}
