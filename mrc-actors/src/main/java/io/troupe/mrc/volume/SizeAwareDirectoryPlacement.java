package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.LostAndFoundNames;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Limits a placement to the {@linkplain PartitionGrowth ready} partitions. While this partition is
 * large, the directories that would stay in it go to the emptiest one.
 */
final class SizeAwareDirectoryPlacement implements DirectoryPlacement {
  private static final long SURVEY_NANOS = Duration.ofSeconds(5).toNanos();

  private final int self;
  private final DirectoryPlacement base;
  private final PartitionGrowth growth;
  private final PartitionRuntimeServices context;

  /** Partitions become ready in order, and this one is ready if it has a parent directory. */
  private int confirmed;

  private boolean mayGrow;
  private int emptiest;
  private OptionalLong surveyedAt = OptionalLong.empty();

  SizeAwareDirectoryPlacement(
      int self, DirectoryPlacement base, PartitionGrowth growth, PartitionRuntimeServices context) {
    this.self = self;
    this.base = base;
    this.growth = growth;
    this.context = context;
    this.confirmed = self + 1;
    this.emptiest = self;
  }

  @Override
  public int partitions() {
    return self == 0 || !mayGrow ? growth.ready() : confirmed;
  }

  @Override
  public int place(int depth, long parent, Name name) {
    if (LostAndFoundNames.partitionOf(name).isPresent()) {
      return base.over(growth.ready()).place(depth, parent, name);
    }
    int chosen = base.over(partitions()).place(depth, parent, name);
    return chosen == self ? emptiest : chosen;
  }

  @Override
  public boolean spreads(int depth) {
    return isOverflowing() || base.over(partitions()).spreads(depth);
  }

  @Override
  public boolean isOverflowing() {
    return emptiest != self;
  }

  /**
   * Call periodically. A small partition whose directories do not spread sends nothing.
   *
   * @param inodes the number in this partition
   */
  void survey(long inodes, long largeFrom, int protocol) {
    mayGrow = ClusterFeature.ADDED_PARTITIONS.isEnabled(protocol);
    boolean isLarge = inodes >= largeFrom;
    if (partitions() < growth.ready() && (isLarge || base.spreads(1))) {
      context.<Integer>ask(
          0,
          r -> new VolumeCommand.CountPartitions(false, r),
          reply -> {
            if (reply instanceof Result.Ok<Integer>(Integer ready)) {
              confirmed = Math.max(confirmed, ready);
            }
          });
    }
    if (!isLarge) {
      emptiest = self;
    } else if (partitions() > 1
        && (surveyedAt.isEmpty() || context.nanos() - surveyedAt.getAsLong() >= SURVEY_NANOS)) {
      surveyedAt = OptionalLong.of(context.nanos());
      findEmptiest(inodes, partitions());
    }
  }

  private void findEmptiest(long inodes, int count) {
    // A remote mkdir is slow, so another partition must be a quarter smaller.
    Map<Integer, Long> sizes = new TreeMap<>(Map.of(self, inodes - inodes / 4));
    IntStream.range(0, count)
        .filter(other -> other != self)
        .forEach(
            other ->
                context.<VolumeUsage>ask(
                    other,
                    VolumeCommand.GetUsage::new,
                    reply -> {
                      sizes.put(
                          other,
                          reply instanceof Result.Ok<VolumeUsage>(VolumeUsage u)
                              ? u.inodes()
                              : Long.MAX_VALUE);
                      if (sizes.size() == count) {
                        emptiest =
                            Collections.min(sizes.entrySet(), Map.Entry.comparingByValue())
                                .getKey();
                      }
                    }));
  }
}
