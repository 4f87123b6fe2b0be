package io.troupe.osd.set;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.CheckedCopy;
import io.troupe.osd.store.BlockFile;
import io.troupe.osd.store.Peer;
import io.troupe.osd.store.Space;
import io.troupe.osd.store.StoredCopy;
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
 * upgrade the master runs the member's {@link Healer} for it, over the network.
 */
final class LegacyMember {
  private static final long MARK_NANOS = Duration.ofSeconds(15).toNanos();

  private final SetMember master;
  private final Copies copies;
  private final NodeId node;
  private final CopyState first;
  private final LocalCopy disk;
  private final StoredCopy stored;
  private final Healer healer;
  private long markedAt;

  LegacyMember(SetMember master, Copies copies, NodeId node, CopyState state) throws IOException {
    this.master = master;
    this.copies = copies;
    this.node = node;
    this.first = state;
    this.markedAt = master.now() - MARK_NANOS;
    this.disk = new LocalCopy(new RemoteDisk(copies, node), 0);
    this.stored =
        new StoredCopy(
            master.id().set(),
            master.records(),
            disk,
            new Space(disk, 0),
            master.stored().objectsAtOnce(),
            new Sources());
    this.healer = new Healer(disk, stored, RecentObjects.none(), "");
  }

  boolean continuesIn(CopyState state) {
    return state.follows(first);
  }

  /** Adds the progress that the member would report if it healed itself. */
  MemberReport amend(MemberReport report) {
    MemberReport.Progress progress = healer.progress();
    return progress.examinedTo() >= report.state().completeTo() ? report.with(progress) : report;
  }

  /** See {@link SetMember#heal}. */
  Optional<Duration> heal(CopyState state) throws IOException {
    CopyState mirrored = CopyState.of(disk, disk.incarnation());
    if (mirrored.completeTo() < state.completeTo()) {
      CopyState.advance(disk, mirrored, mirrored.marked(state.completeTo()));
    }
    return master.paced(healer);
  }

  /** Advances the watermark on the member's disk, from which it continues after its upgrade. */
  void mark(CopyState seen, long to) throws IOException {
    if (seen.takesMarks() && seen.completeTo() < to && master.now() - markedAt >= MARK_NANOS) {
      markedAt = master.now();
      CopiedFile.await(copies.mark(node, seen, seen.marked(to)));
    }
  }

  CheckedCopy check(FileId file, long from, long below) throws IOException {
    return stored.check(file, from, below);
  }

  private final class Sources implements StoredCopy.Role {
    @Override
    public long storedBytes() {
      return master.stored().role().storedBytes();
    }

    @Override
    public List<Peer> peers() {
      return Stream.concat(
              Stream.of(new MasterDisk(master)),
              master.stored().role().peers().stream().filter(peer -> !peer.node().equals(node)))
          .toList();
    }
  }

  private record MasterDisk(SetMember master) implements Peer {
    @Override
    public NodeId node() {
      return master.id().node();
    }

    @Override
    public boolean isOnline() {
      return true;
    }

    @Override
    public boolean isGone() {
      return false;
    }

    @Override
    public CompletionStage<Void> read(int segment, long offset, MemorySegment into) {
      try {
        into.fill((byte) 0);
        if (master.local().has(segment)) {
          try (BlockFile file = master.local().open(segment)) {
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
