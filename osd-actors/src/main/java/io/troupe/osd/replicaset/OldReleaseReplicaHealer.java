package io.troupe.osd.replicaset;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.osd.coding.Replies;
import io.troupe.osd.store.OsdDiskReserveGuard;
import io.troupe.osd.store.RecoverySourcePeer;
import io.troupe.osd.store.ReplicaRepairContext;
import io.troupe.osd.store.SegmentFileHandle;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * A member of a release that does not heal itself, for one of its incarnations. During a rolling
 * upgrade the master runs the member's {@link ReplicaHealer} for it, over the network.
 */
final class OldReleaseReplicaHealer {
  private static final long WATERMARK_INTERVAL_NANOS = Duration.ofSeconds(15).toNanos();

  private final LocalReplicaMaintainer master;
  private final PeerSegmentClient replicaSetClient;
  private final NodeId node;
  private final ReplicaWatermark first;
  private final LocalReplicaDisk disk;
  private final ReplicaRepairContext stored;
  private final ReplicaHealer healer;
  private long markedAt;

  OldReleaseReplicaHealer(
      LocalReplicaMaintainer master,
      PeerSegmentClient replicaSetClient,
      NodeId node,
      ReplicaWatermark state)
      throws IOException {
    this.master = master;
    this.replicaSetClient = replicaSetClient;
    this.node = node;
    this.first = state;
    this.markedAt = master.now() - WATERMARK_INTERVAL_NANOS;
    this.disk = new LocalReplicaDisk(new RemoteReplicaDisk(replicaSetClient, node), 0);
    this.stored =
        new ReplicaRepairContext(
            master.id().set(),
            master.records(),
            disk,
            new OsdDiskReserveGuard(disk, 0, OsdDiskReserveGuard.Purpose.RECOVERY),
            master.stored().objectsPerStep(),
            new RepairSources());
    this.healer = new ReplicaHealer(disk, stored, RecentlyChangedObjects.none(), "");
  }

  boolean continuesIn(ReplicaWatermark state) {
    return state.follows(first);
  }

  /** Adds the progress that the member would report if it healed itself. */
  ReplicaStatusReport amend(ReplicaStatusReport report) {
    ReplicaStatusReport.Progress progress = healer.progress();
    return progress.examinedTo() >= report.state().completeTo() ? report.with(progress) : report;
  }

  /** See {@link LocalReplicaMaintainer#heal}. */
  Optional<Duration> heal(ReplicaWatermark state) throws IOException {
    ReplicaWatermark mirrored = ReplicaWatermark.of(disk, disk.incarnation());
    if (mirrored.completeTo() < state.completeTo()) {
      ReplicaWatermark.advance(disk, mirrored, mirrored.withWatermark(state.completeTo()));
    }
    return master.paced(healer);
  }

  /** Advances the watermark on the member's disk, from which it continues after its upgrade. */
  void advanceWatermark(ReplicaWatermark seen, long to) throws IOException {
    if (seen.supportsWatermarks()
        && seen.completeTo() < to
        && master.now() - markedAt >= WATERMARK_INTERVAL_NANOS) {
      markedAt = master.now();
      Replies.await(replicaSetClient.advanceWatermark(node, seen, seen.withWatermark(to)));
    }
  }

  ReplicaScrubResult check(FileId file, long from, long below) throws IOException {
    return stored.check(file, from, below);
  }

  private final class RepairSources implements ReplicaRepairContext.ReplicaRole {
    @Override
    public long storedBytes() {
      return master.stored().role().storedBytes();
    }

    @Override
    public List<RecoverySourcePeer> peers() {
      return Stream.concat(
              Stream.of(new MasterDisk(master)),
              master.stored().role().peers().stream()
                  .filter(recoverySource -> !recoverySource.node().equals(node)))
          .toList();
    }
  }

  private record MasterDisk(LocalReplicaMaintainer master) implements RecoverySourcePeer {
    @Override
    public NodeId node() {
      return master.id().node();
    }

    @Override
    public boolean isOnline() {
      return true;
    }

    @Override
    public boolean isLost() {
      return false;
    }

    @Override
    public CompletionStage<Void> read(int segment, long offset, MemorySegment into) {
      try {
        into.fill((byte) 0);
        if (master.local().has(segment)) {
          try (SegmentFileHandle file = master.local().open(segment)) {
            file.read(offset, into.asByteBuffer());
          }
        }
        return CompletableFuture.completedFuture(null);
      } catch (IOException e) {
        return CompletableFuture.failedFuture(
            new FsException(Errno.EIO, String.valueOf(e.getMessage())));
      }
    }

    @Override
    public boolean holds(long below) {
      return master.stored().role().completeTo() >= below;
    }
  }
}
