package io.troupe.mrc.placement;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import java.util.Comparator;
import java.util.List;

/**
 * Places files by weighted rendezvous hashing. Each OSD's score is a hash of its UUID and the
 * inode, scaled by its free space, and the highest scores win. An OSD that fills up only loses
 * files, without reshuffling the others. A busy OSD has a lower weight.
 */
public final class FreeSpacePlacement implements PlacementPolicy {
  /** With less than this an OSD counts as full. */
  private static final long MIN_FREE_BYTES = 1 << 20;

  /**
   * Divides the weight of the busiest OSD. It still gets some files: load reports are seconds old,
   * and all MRCs would otherwise choose the same idle OSD.
   */
  private static final double MAX_LOAD_PENALTY = 4;

  /** Any disk sustains this rate. If all OSDs are below it, load differences count less. */
  private static final int BUSY_MIB_PER_SECOND = 64;

  @Override
  public Result<ReplicaLocationList> place(
      StripingPolicy striping, List<Candidate> candidates, long inode) {
    int width = striping.width();
    if (candidates.size() < width) {
      return Result.failed(
          Errno.EAGAIN,
          "a new file needs %d OSDs or replica sets, but only %d can take new files"
              .formatted(width, candidates.size()));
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
      return Result.failed(Errno.ENOSPC, "fewer than " + width + " OSDs have free space");
    }
    return Result.ok(new ReplicaLocationList(1, List.of(new ReplicaLocation(striping, chosen))));
  }

  private static double score(Candidate c, int busiest, long inode) {
    long h = c.osd().uuid().getMostSignificantBits() ^ c.osd().uuid().getLeastSignificantBits();
    h = mix(h ^ mix(inode));
    double uniform = ((h >>> 11) + 0.5) * 0x1.0p-53;
    double weight = c.freeBytes() / (1 + (MAX_LOAD_PENALTY - 1) * c.loadMibPerSecond() / busiest);
    return -weight / Math.log(uniform);
  }

  /** The finalizer of MurmurHash3. */
  private static long mix(long z) {
    z = (z ^ (z >>> 33)) * 0xff51afd7ed558ccdL;
    z = (z ^ (z >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return z ^ (z >>> 33);
  }
}
