package io.troupe.mrc.placement;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.placement.RendezvousHashing;
import io.troupe.mrc.placement.PlacementCandidates.Candidate;
import java.util.Comparator;
import java.util.List;

/**
 * Places files by weighted rendezvous hashing. Each OSD's score is a hash of its UUID and the
 * inode, scaled by its weight, and the highest scores win. An OSD whose weight drops only loses
 * files, without reshuffling the others. Deterministic.
 */
public final class RendezvousPlacement {
  /** With less than this an OSD counts as full. */
  private static final long MIN_FREE_BYTES = 1 << 20;

  private RendezvousPlacement() {}

  /**
   * Chooses distinct OSDs, in stripe order.
   *
   * @param inode the new file, whose number spreads files over OSDs
   * @return EAGAIN if there are fewer candidates than the stripe width, since others may return
   *     soon; ENOSPC if too few have free space
   */
  public static Result<ReplicaLocationList> place(
      StripingPolicy striping, List<Candidate> candidates, long inode) {
    int width = striping.width();
    if (candidates.size() < width) {
      return Result.failed(
          Errno.EAGAIN,
          "a new file needs %d OSDs or replica sets, but only %d can take new files"
              .formatted(width, candidates.size()));
    }

    List<OsdId> chosen =
        candidates.stream()
            .filter(c -> c.freeBytes() >= MIN_FREE_BYTES)
            .sorted(
                Comparator.comparingDouble((Candidate c) -> score(c, inode))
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

  private static double score(Candidate c, long inode) {
    long h = c.osd().uuid().getMostSignificantBits() ^ c.osd().uuid().getLeastSignificantBits();
    h = mix(h ^ mix(inode));
    double uniform = ((h >>> 11) + 0.5) * 0x1.0p-53;
    return RendezvousHashing.score(c.weight(), uniform);
  }

  /** The finalizer of MurmurHash3. */
  private static long mix(long z) {
    z = (z ^ (z >>> 33)) * 0xff51afd7ed558ccdL;
    z = (z ^ (z >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return z ^ (z >>> 33);
  }
}
