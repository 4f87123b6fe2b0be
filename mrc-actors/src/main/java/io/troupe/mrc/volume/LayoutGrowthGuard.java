package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.LayoutGrowthLimits;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.FileSizeLocationUpdater;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Keeps the growth of layouts from changing the place of any object within the size of a file or of
 * its snapshots. A client before release 0.4 takes the first span for endless, so no file gets a
 * second one while such a client is connected.
 */
final class LayoutGrowthGuard {
  /** Clients renew their sessions and report their sizes every few seconds. */
  private static final Duration OLDER_CLIENT_TIMEOUT = Duration.ofSeconds(15);

  private final NamespaceReader namespace;
  private final PartitionOpenFileTracker opens;
  private final FileSizeRecovery sizes;
  private final LongSupplier nanos;
  private final BooleanSupplier isEnabled;
  private long olderClientUntilNanos;

  LayoutGrowthGuard(
      NamespaceReader namespace,
      PartitionOpenFileTracker opens,
      FileSizeRecovery sizes,
      LongSupplier nanos,
      BooleanSupplier isEnabled) {
    this.namespace = namespace;
    this.opens = opens;
    this.sizes = sizes;
    this.nanos = nanos;
    this.isEnabled = isEnabled;
    this.olderClientUntilNanos = nanos.getAsLong();
  }

  /** Notes a client's request. Until all nodes are upgraded, every client acts as an older one. */
  void heardFrom(boolean knowsSpans) {
    if (!knowsSpans || !isEnabled.getAsBoolean()) {
      olderClientUntilNanos = nanos.getAsLong() + OLDER_CLIENT_TIMEOUT.toNanos();
    }
  }

  Result<LayoutGrowthLimits> limits(VolumeCommand.GetGrowthLimits c) {
    Result<AttributesAndLayout> live = namespace.describe(c.inode());
    boolean isDeleted = live instanceof Result.Failed<?> f && f.errno() == Errno.ENOENT;
    // A file that only snapshots have can still be split.
    return limits(isDeleted ? namespace.describeRetained(c.inode()) : live, c.releases());
  }

  private Result<LayoutGrowthLimits> limits(Result<AttributesAndLayout> found, boolean releases) {
    if (found instanceof Result.Failed<AttributesAndLayout> f) {
      return f.as();
    }
    AttributesAndLayout file = found.orThrow();
    long inode = file.attributes().inode();
    if (file.xlocs().isEmpty()) {
      return Result.failed(Errno.EINVAL, "only regular files have a layout");
    }
    if (!isEnabled.getAsBoolean()) {
      return Result.failed(Errno.EAGAIN, "layouts grow only once all nodes are upgraded");
    }
    if (sizes.isRunning(inode)) {
      return FileSizeRecovery.refusal(inode);
    }
    ReplicaLocationList layout = file.xlocs().get();
    boolean maySpread =
        layout.isSpread()
            || (nanos.getAsLong() - olderClientUntilNanos >= 0 && opens.allKnowSpans(inode));
    boolean isReleased = maySpread && releases;
    long used = Math.max(file.attributes().sizeBytes(), namespace.largestSize(inode));
    return Result.ok(
        new LayoutGrowthLimits(
            file,
            Math.max(used, isReleased ? layout.permanentBytes() : layout.placedBytes()),
            maySpread,
            opens.mayBeShared(inode)));
  }

  /** Synced, because data in a span that the MRC has forgotten would be lost. */
  QueuedMetadataChange<ReplicaLocationList> store(VolumeCommand.SetLayout c) {
    return QueuedMetadataChange.reclaiming(n -> store(n.sizes(), c), c.replyTo()::tell).synced();
  }

  private Result<ReplicaLocationList> store(
      FileSizeLocationUpdater records, VolumeCommand.SetLayout c) {
    Result<LayoutGrowthLimits> found = limits(records.describe(c.inode()), c.releases());
    if (found instanceof Result.Failed<LayoutGrowthLimits> f) {
      return f.as();
    }
    if (!allows(found.orThrow(), c)) {
      return Result.failed(
          Errno.EAGAIN, "file " + c.inode() + " changed while its layout was being extended");
    }
    opens.holdOpens(c.inode());
    records.setLayout(c.inode(), c.layout());
    return Result.ok(c.layout());
  }

  /**
   * Begins a truncate. A shorter layout must share its commit, because only the truncate may
   * discard the unreported writes that the dropped parts have.
   */
  Result<AttributesAndLayout> beginTruncate(NamespaceWriter n, VolumeCommand.BeginTruncate c) {
    if (c.unusedFromObject() == 0
        || !(n.sizes().describe(c.inode()) instanceof Result.Ok<AttributesAndLayout>(var file))) {
      return n.beginTruncate(c, opens.writtenBytes(c));
    }
    ReplicaLocationList layout = file.xlocs().orElseThrow();
    long used = Math.max(file.attributes().sizeBytes(), namespace.largestSize(c.inode()));
    if (used > c.unusedFromObject() * layout.striping().objectSizeBytes()) {
      return Result.failed(
          Errno.EAGAIN,
          "an OSD with data of file " + c.inode() + " or of its snapshots is unreachable");
    }
    return n.beginTruncate(c, opens.writtenBytes(c))
        .map(
            _ -> {
              n.sizes().setLayout(c.inode(), layout.shortened(c.unusedFromObject()));
              return n.sizes().describe(c.inode()).orThrow();
            });
  }

  private static boolean allows(LayoutGrowthLimits limits, VolumeCommand.SetLayout c) {
    ReplicaLocationList before = limits.file().xlocs().orElseThrow();
    ReplicaLocationList after = c.layout();
    long fixed = Math.ceilDiv(limits.fixedBytes(), before.striping().objectSizeBytes());
    return after.version() == before.version() + 1
        && c.truncateEpoch() == limits.file().attributes().truncateEpoch()
        && (limits.maySpread() || !after.isSpread())
        && after.endingAt(fixed).equals(before.endingAt(fixed))
        && after.placedBytes() >= Math.min(before.placedBytes(), limits.fixedBytes());
  }
}
