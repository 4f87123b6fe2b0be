package io.troupe.mrc.placement;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.placement.RendezvousHashing;
import io.troupe.mrc.placement.PlacementCandidates.Candidate;
import java.util.ArrayList;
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

  private record Scored(OsdId osd, double score) {}

  private static final Comparator<Scored> HIGHEST_FIRST =
      Comparator.comparingDouble(Scored::score).reversed().thenComparing(s -> s.osd().toString());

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

    List<OsdId> chosen = highest(candidates, width, inode);
    if (chosen.size() < width) {
      return Result.failed(Errno.ENOSPC, "fewer than " + width + " OSDs have free space");
    }
    return Result.ok(new ReplicaLocationList(1, List.of(new ReplicaLocation(striping, chosen))));
  }

  static boolean hasSpace(Candidate c) {
    return c.freeBytes() >= MIN_FREE_BYTES;
  }

  /** Takes one pass, since a large cluster has thousands of candidates for every file. */
  private static List<OsdId> highest(List<Candidate> candidates, int count, long inode) {
    List<Scored> best = new ArrayList<>(count + 1);
    double threshold = Double.NEGATIVE_INFINITY;
    for (Candidate c : candidates) {
      double uniform = uniform(c, inode);
      // The score is below weight / (1 - uniform), which spares most candidates the logarithm.
      if (hasSpace(c) && c.weight() >= threshold * (1 - uniform)) {
        best.add(new Scored(c.osd(), RendezvousHashing.score(c.weight(), uniform)));
        best.sort(HIGHEST_FIRST);
        if (best.size() > count) {
          best.removeLast();
          threshold = best.getLast().score();
        }
      }
    }
    return best.stream().map(Scored::osd).toList();
  }

  /** Returns a candidate's rank for a file; the highest wins. */
  public static double score(Candidate c, long inode) {
    return RendezvousHashing.score(c.weight(), uniform(c, inode));
  }

  private static double uniform(Candidate c, long inode) {
    long h = c.osd().uuid().getMostSignificantBits() ^ c.osd().uuid().getLeastSignificantBits();
    h = mix(h ^ mix(inode));
    return ((h >>> 11) + 0.5) * 0x1.0p-53;
  }

  /** The finalizer of MurmurHash3. */
  private static long mix(long z) {
    z = (z ^ (z >>> 33)) * 0xff51afd7ed558ccdL;
    z = (z ^ (z >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return z ^ (z >>> 33);
  }
}
