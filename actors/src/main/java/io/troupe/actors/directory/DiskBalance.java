package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.placement.RendezvousHashing;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Plans one round of one mover's moves from full disks to empty ones. A mover is an OSD, for its
 * unreplicated files, or the master of a coded set, for its shards.
 *
 * <p>A move takes neither disk across the mean fill of the disks that could hold the data, so each
 * move lowers the variance, and balancing ends. Movers do not coordinate: each one draws the
 * targets that it may use in this round, and assumes that all others move as much as it does. Pure,
 * and not thread-safe.
 */
public final class DiskBalance {
  /** Long enough for the view to show the previous round's moves. */
  public static final Duration ROUND = Duration.ofSeconds(10);

  /** Well above the error of the view, and so above the differences within one file system. */
  private static final double MIN_GAP = 0.05;

  /** The reserves alone take a fifth of a small disk. */
  private static final double MIN_SOURCE_FILL = 0.3;

  /** A disk with less movable data is full for another reason. */
  private static final double MIN_MOVABLE_FILL = 0.01;

  /** Together they saturate a hard disk. */
  private static final int MOVERS_PER_TARGET = 4;

  /** About what a mover copies in a round. A larger file gets its turn less often. */
  private static final double BYTES_PER_TURN = 512 << 20;

  /** The space of an OSD. Reserves and foreign files count as used. */
  public record Disk(NodeId osd, long capacityBytes, long freeBytes) {
    public static Disk of(NodeRegistration osd) {
      return new Disk(osd.node(), osd.capacityBytes(), osd.freeBytes());
    }

    /** Returns the used fraction. */
    public double fill() {
      return 1 - (double) freeBytes / capacityBytes;
    }

    /** Whether the difference to the other disk justifies a move. */
    public boolean isMuchFullerThan(Disk other) {
      return fill() >= MIN_SOURCE_FILL && fill() - other.fill() > MIN_GAP;
    }

    /** Whether moving that much data would make a difference to this disk. */
    public boolean isSignificant(long bytes) {
      return bytes >= MIN_MOVABLE_FILL * capacityBytes;
    }

    /** Returns the bytes above a fill; negative if the disk is emptier. */
    public double bytesAbove(double fill) {
      return (fill() - fill) * capacityBytes;
    }

    private Disk plus(long bytes) {
      return new Disk(osd, capacityBytes, freeBytes - bytes);
    }
  }

  private final List<Disk> reported;

  /** The disks after the planned and the assumed moves. */
  private final Map<NodeId, Disk> disks = new LinkedHashMap<>();

  /** The largest move to each target that this mover has drawn. */
  private final Map<NodeId, Double> turns = new LinkedHashMap<>();

  private final int movers;
  private final int moversPerSource;
  private final SplittableRandom random;

  private DiskBalance(List<Disk> all, int movers, int moversPerSource, long seed) {
    this.reported = all;
    this.movers = movers;
    this.moversPerSource = moversPerSource;
    this.random = new SplittableRandom(seed);
    for (Disk disk : all) {
      disks.put(disk.osd(), disk);
      double rounds =
          movers <= MOVERS_PER_TARGET
              ? Double.POSITIVE_INFINITY
              : MOVERS_PER_TARGET / (movers * random.nextDouble());
      if (rounds >= 1) {
        turns.put(disk.osd(), rounds * BYTES_PER_TURN);
      }
    }
  }

  /** Starts an OSD's round. The seed must differ between movers and between rounds. */
  public static DiskBalance forFiles(List<Disk> disks, long seed) {
    return new DiskBalance(disks, disks.size() - 1, 1, seed);
  }

  /** Starts a coded set's round. */
  public static DiskBalance forShards(List<Disk> disks, int codedSets, long seed) {
    return new DiskBalance(disks, codedSets, codedSets, seed);
  }

  /** Returns why no file or shard moves for the sake of balance at present. */
  public static Optional<String> pauseReason(ClusterView view) {
    if (!ClusterFeature.BALANCING.isEnabled(view)) {
      return Optional.of("not all nodes are upgraded");
    }
    if (view.services().stream().anyMatch(RegisteredNode::isInMaintenance)) {
      return Optional.of("a host is in maintenance");
    }
    return view.services().stream()
            .anyMatch(s -> s.record().has(Role.OSD) && !s.online() && !s.gone())
        ? Optional.of("an OSD is offline")
        : Optional.empty();
  }

  /** Returns the disks that are online, healthy and not draining. */
  public static List<Disk> usableDisks(ClusterView view) {
    return view.online(Role.OSD).stream()
        .filter(
            s ->
                !s.drains()
                    && s.record().storageFault().isEmpty()
                    && s.record().capacityBytes() > 0)
        .map(s -> Disk.of(s.record()))
        .toList();
  }

  /**
   * Returns the disks that take part now. Those of a set that is being repaired or moved do not:
   * they are busy, and their fill is about to change.
   */
  public static List<Disk> availableDisks(ClusterView view) {
    if (pauseReason(view).isPresent()) {
      return List.of();
    }
    Set<NodeId> busy = backfillingOsds(view);
    return usableDisks(view).stream().filter(disk -> !busy.contains(disk.osd())).toList();
  }

  /**
   * Returns the present and future members of the sets that are being repaired or moved. A backfill
   * to a full or offline OSD does not count, as it may never end unless files move.
   */
  public static Set<NodeId> backfillingOsds(ClusterView view) {
    return view.setsWithQuorum().stream()
        .filter(set -> !set.keepers().isSettled() && canProceed(view, set))
        .flatMap(set -> set.keepers().keepers().stream())
        .collect(Collectors.toSet());
  }

  private static boolean canProceed(ClusterView view, ReplicaSet set) {
    return set.replicas().stream()
        .filter(osd -> !set.keepers().members().contains(osd))
        .allMatch(
            osd ->
                view.service(osd)
                    .filter(s -> s.online() && s.record().freeBytes() > 0)
                    .isPresent());
  }

  /** Returns the fill that all of these disks would have in perfect balance. */
  public static double meanFill(List<Disk> disks) {
    return 1
        - disks.stream().mapToDouble(Disk::freeBytes).sum()
            / disks.stream().mapToDouble(Disk::capacityBytes).sum();
  }

  /**
   * Whether it is worth looking for something to move off a disk.
   *
   * @param movableBytes this mover's data there
   */
  public boolean isSource(NodeId osd, long movableBytes) {
    Disk source = disks.get(osd);
    return source != null
        && source.isSignificant(movableBytes * moversPerSource)
        && !targets(source, 0).isEmpty();
  }

  /**
   * Chooses the target of a file or shard, in proportion to what each lacks, and counts the move.
   *
   * @param accepts whether the rules of placement allow the data on another OSD
   */
  public Optional<NodeId> plan(NodeId from, long bytes, Predicate<NodeId> accepts) {
    Disk source = disks.get(from);
    if (source == null) {
      return Optional.empty();
    }
    List<Disk> targets =
        targets(source, bytes).stream().filter(d -> accepts.test(d.osd())).toList();
    if (targets.isEmpty()) {
      return Optional.empty();
    }
    double mean =
        meanFill(
            reported.stream().filter(d -> d.osd().equals(from) || accepts.test(d.osd())).toList());
    Optional<Disk> chosen =
        targets.stream()
            .filter(d -> bytes <= Math.min(source.bytesAbove(mean), -d.bytesAbove(mean)))
            .map(
                d ->
                    Map.entry(
                        d,
                        RendezvousHashing.score(
                            -d.bytesAbove(mean), random.nextDouble(Double.MIN_NORMAL, 1))))
            .max(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey);
    chosen.ifPresent(
        target -> {
          // Capped, so that the assumed moves of the others cannot reverse the roles of the disks.
          disks.put(
              from,
              source.plus(-Math.min(bytes * moversPerSource, (long) source.bytesAbove(mean))));
          disks.put(
              target.osd(), target.plus(Math.min(bytes * movers, (long) -target.bytesAbove(mean))));
        });
    return chosen.map(Disk::osd);
  }

  /** Returns the fill that a disk of this round is expected to have after the planned moves. */
  public double fill(NodeId osd) {
    return Objects.requireNonNull(disks.get(osd)).fill();
  }

  private List<Disk> targets(Disk source, long bytes) {
    return turns.entrySet().stream()
        .filter(turn -> bytes <= turn.getValue())
        .map(turn -> Objects.requireNonNull(disks.get(turn.getKey())))
        .filter(source::isMuchFullerThan)
        .toList();
  }
}
