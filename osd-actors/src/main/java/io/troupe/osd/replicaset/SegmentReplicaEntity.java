package io.troupe.osd.replicaset;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.osd.coding.ShardClient;
import io.troupe.osd.replica.ObjectRequestWithPayload;
import io.troupe.osd.replica.ReplicaEntity;
import io.troupe.osd.replica.ThreadLocalReadBuffer;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.OsdDiskReserveGuard;
import io.troupe.osd.store.SegmentFileHandle;
import io.troupe.transport.ReadRedirect;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * A member's replica of one segment, written by the set's master. It treats the blocks as opaque.
 */
final class SegmentReplicaEntity {
  /** The size of the objects by which requests address a segment. */
  static final int OBJECT_BYTES = ReadRedirect.PART;

  /**
   * A pseudo-segment for requests about the whole replica. It reads as the {@link
   * ReplicaStatusReport}. A master of an older release writes two {@link ReplicaWatermark}s to it
   * to advance the watermark.
   */
  static final int CONTROL_SEGMENT = 0;

  private static final int MAX_SEGMENTS_PER_REPLY = 4096;

  /** Each length may take a seek. */
  private static final int MAX_LENGTHS_PER_REPLY = 256;

  /** Limits dirty pages, whose eventual write-out delays every sync on the same disk. */
  private static final long WRITE_OUT_BYTES = 4 << 20;

  /** Smaller writes would wait for the disk longer than it takes to copy them. */
  private static final int WRITTEN_THROUGH_BYTES = 512 << 10;

  private record Forced(Optional<String> failure) implements ReplicaCommand.Local {}

  /** The entity's access to this node's member of the set. */
  interface MemberCallbacks {
    /** See {@link LocalReplicaMaintainer#report}. */
    ReplicaStatusReport report() throws IOException;

    /** Records a write or a client read, so that background work yields the disk. */
    void recordActivity();

    /** Whether to accept a read redirected by a master with the given load. */
    boolean acceptsRedirect(long load, int bytes);

    /** Verifies and repairs objects; blocks. */
    Result<ReplicaScrubResult> check(ReplicaCommand.CheckCopy request);
  }

  private final ActorContext<ReplicaCommand> context;
  private final LocalReplicaDisk disk;
  private final int id;
  private final long replicaId;

  /** Null until the first write, so that a late reader does not recreate a deleted segment. */
  private @Nullable SegmentFileHandle file;

  private final Executor syncing;
  private final Executor reading;
  private final MemberCallbacks memberCallbacks;

  /** Protects the reserve. The master limits client writes, but backfill needs space too. */
  private final OsdDiskReserveGuard space;

  /** If it changes between a write and its sync, the master must repeat the write. */
  private long incarnation;

  /** The requests that wait for the running sync, and those that wait for the next one. */
  private List<ActorRef<Result<DataSyncReply>>> syncs = List.of();

  private List<ActorRef<Result<DataSyncReply>>> next = new ArrayList<>();

  /** The entity stops only after the running sync, because its successor must know the outcome. */
  private boolean stopping;

  /** Bytes written since the last write-out began. */
  private long waitingBytes;

  private SegmentReplicaEntity(
      ActorContext<ReplicaCommand> context,
      LocalReplicaDisk disk,
      int id,
      long replicaId,
      @Nullable SegmentFileHandle file,
      Executor syncing,
      Executor reading,
      MemberCallbacks memberCallbacks,
      OsdDiskReserveGuard space) {
    this.context = context;
    this.disk = disk;
    this.id = id;
    this.replicaId = replicaId;
    this.file = file;
    this.syncing = syncing;
    this.reading = reading;
    this.memberCallbacks = memberCallbacks;
    this.space = space;
    this.incarnation = disk.incarnation();
  }

  /**
   * Creates the entity of a segment, whose file is created by the first write. It runs on a thread
   * that may wait for the disk.
   *
   * @param syncing threads for longer disk waits
   * @param reading threads for redirected reads
   * @param reserveBytes see {@link OsdDiskReserveGuard}
   */
  static Behavior<ReplicaCommand> create(
      LocalReplicaDisk disk,
      int id,
      Executor syncing,
      Executor reading,
      MemberCallbacks memberCallbacks,
      long reserveBytes,
      OsdDiskReserveGuard.Purpose purpose) {
    return Behaviors.setup(
        context -> {
          try {
            OsdDiskReserveGuard space = new OsdDiskReserveGuard(disk, reserveBytes, purpose);
            SegmentFileHandle file = disk.has(id) ? disk.open(id) : null;
            SegmentReplicaEntity entity =
                new SegmentReplicaEntity(
                    context,
                    disk,
                    id,
                    ReplicaInstanceId.of(disk),
                    file,
                    syncing,
                    reading,
                    memberCallbacks,
                    space);
            ActorRef<ReplicaCommand> self = context.getSelf();
            Runnable stop = () -> self.tell(new ReplicaEntity.Stop());
            disk.addRetirementListener(stop);
            return Behaviors.receive(ReplicaCommand.class)
                .onSignal(
                    PostStop.class,
                    s -> {
                      disk.removeRetirementListener(stop);
                      return entity.close();
                    })
                .onAnyMessage(entity::receive)
                .build();
          } catch (IOException e) {
            return Behaviors.receiveMessage(command -> notOpened(context, id, command, e));
          }
        });
  }

  /** Refuses with EBUSY, because the segment's data is unknown rather than lost. */
  private static Behavior<ReplicaCommand> notOpened(
      ActorContext<ReplicaCommand> context, int id, ReplicaCommand command, IOException why) {
    context.getLog().warn("segment={} event=not-opened cause=\"{}\"", id, why.getMessage());
    ReplicaEntity.refuse(command, Errno.EBUSY, String.valueOf(why.getMessage()));
    return Behaviors.stopped();
  }

  private Behavior<ReplicaCommand> receive(ReplicaCommand command) {
    if (disk.isRetired()) {
      ReplicaEntity.refuse(
          command, Errno.EBUSY, "this OSD's membership of the replica set has ended");
      return Behaviors.stopped();
    }
    if (command instanceof ObjectRequestWithPayload t
        && id == CONTROL_SEGMENT
        && t.request().redirect().isEmpty()) {
      syncing.execute(() -> handleControlRequest(t));
      return Behaviors.same();
    }
    if (file == null
        && (command instanceof ObjectRequestWithPayload
            || !(command instanceof ReplicaCommand.Local))) {
      try {
        file = open(command).orElse(null);
      } catch (IOException e) {
        return notOpened(context, id, command, e);
      }
    }
    if (command instanceof ObjectRequestWithPayload t && t.request().redirect().isPresent()) {
      readForClient(t, t.request().redirect().get());
      return Behaviors.same();
    }
    switch (command) {
      case ObjectRequestWithPayload t -> transfer(t);
      case ReplicaCommand.Sync s -> {
        next.add(s.replyTo());
        sync();
      }
      case Forced(Optional<String> failure) -> {
        forced(failure);
        return stopping && syncs.isEmpty() ? Behaviors.stopped() : Behaviors.same();
      }
      case ReplicaCommand.GetShardSpace g -> g.replyTo().tell(freeBytes());
      case ReplicaCommand.Free f -> free(f);
      case ReplicaCommand.CheckCopy c ->
          syncing.execute(() -> c.replyTo().tell(memberCallbacks.check(c)));
      case ReplicaCommand.Delete d -> {
        d.replyTo().tell(delete());
        return Behaviors.stopped();
      }
      case ReplicaEntity.Stop s -> {
        stopping = true;
        return syncs.isEmpty() ? Behaviors.stopped() : Behaviors.same();
      }
      case ReplicaCommand.Local other -> {}
      case ReplicaCommand.Truncate t -> refuse(t);
      case ReplicaCommand.DeleteFiles d -> refuse(d);
      case ReplicaCommand.Describe d -> refuse(d);
      case ReplicaCommand.FindExtents f when id == CONTROL_SEGMENT ->
          f.replyTo().tell(segments(f.fromObject(), f.checks()));
      case ReplicaCommand.FindExtents f -> refuse(f);
      case ReplicaCommand.Move m -> refuse(m);
      case ReplicaCommand.Receive r -> refuse(r);
      case ReplicaCommand.Keep k -> refuse(k);
      case ReplicaCommand.Discard d -> refuse(d);
      case ReplicaCommand.SyncOf s -> refuse(s);
      case ReplicaCommand.GetSyncedEnd g -> refuse(g);
      case ReplicaCommand.CopyRange c -> refuse(c);
      case ReplicaCommand.Snapshots _,
          ReplicaCommand.TrimVersions _,
          ReplicaCommand.ListVolumes _,
          ReplicaCommand.FindSnapshotExtents _,
          ReplicaCommand.RuleOutTruncate _,
          ReplicaCommand.GetFreeSpace _,
          ReplicaCommand.Fence _,
          ReplicaCommand.GetStripeHealth _,
          ReplicaCommand.Coding _ ->
          refuse(command);
    }
    return Behaviors.same();
  }

  /** The healer may have created the segment meanwhile. A read must not revive a deleted one. */
  private Optional<SegmentFileHandle> open(ReplicaCommand command) throws IOException {
    boolean creates =
        command instanceof ReplicaCommand.Sync
            || (command instanceof ObjectRequestWithPayload t
                && t.request() instanceof ObjectRequest.Write);
    return creates || disk.has(id) ? Optional.of(disk.openOrCreate(id)) : Optional.empty();
  }

  /**
   * Serves a report or a watermark update. The update may use the reserve, so that a full member
   * stays complete.
   */
  private void handleControlRequest(ObjectRequestWithPayload task) {
    if (!task.responder().begin()) {
      return;
    }
    long now = disk.incarnation();
    try {
      if (task.request().kind() == ObjectRequest.Kind.READ) {
        ByteBuffer state = ByteBuffer.allocate(ReplicatedSegmentFile.BLOCK);
        memberCallbacks.report().encode(state);
        int length = Math.min(state.capacity(), task.request().lengthBytes());
        task.responder().ok(MemorySegment.ofArray(state.array()).asSlice(0, length), now);
        return;
      }
      ByteBuffer both = ByteBuffer.wrap(task.payload().toArray(ValueLayout.JAVA_BYTE));
      Optional<ReplicaWatermark> seen = ReplicaWatermark.decode(both);
      Optional<ReplicaWatermark> marked = ReplicaWatermark.decode(both);
      if (seen.isEmpty() || marked.isEmpty()) {
        task.responder()
            .failed(Errno.EINVAL, "malformed update of the replica's recovery watermark");
        return;
      }
      ReplicaWatermark.advance(disk, seen.get(), marked.get());
      task.responder().ok(MemorySegment.NULL, now);
    } catch (IOException e) {
      task.responder().failed(ObjectStoreException.errnoOf(e), String.valueOf(e.getMessage()));
    }
  }

  private Result<Long> freeBytes() {
    try {
      return Result.ok(space.freeBytes());
    } catch (IOException e) {
      return Result.failed(ObjectStoreException.errnoOf(e), String.valueOf(e.getMessage()));
    }
  }

  /** One file that cannot be opened must not fail the list, nor count as empty. */
  private int length(int segment) {
    try (SegmentFileHandle opened = disk.open(segment)) {
      return (int) Math.min(opened.sizeBytes(), Integer.MAX_VALUE);
    } catch (IOException e) {
      return ShardClient.UNKNOWN_LENGTH;
    }
  }

  /** Lists the segments as objects: with their lengths, or of one block each. */
  private Result<ReplicaExtents> segments(long from, boolean withLengths) {
    int limit = withLengths ? MAX_LENGTHS_PER_REPLY : MAX_SEGMENTS_PER_REPLY;
    try {
      List<ReplicaExtents.Extent> found =
          disk.list().stream()
              .filter(s -> s != CONTROL_SEGMENT && s >= from)
              .sorted()
              .limit(limit)
              .map(
                  s ->
                      new ReplicaExtents.Extent(
                          s, 0, withLengths ? length(s) : ReplicatedSegmentFile.BLOCK))
              .toList();
      return Result.ok(
          new ReplicaExtents(
              found,
              found.size() < limit ? Long.MAX_VALUE : found.getLast().object() + 1,
              withLengths,
              0,
              0,
              0,
              0));
    } catch (IOException e) {
      return Result.failed(ObjectStoreException.errnoOf(e), String.valueOf(e.getMessage()));
    }
  }

  private static void refuse(ReplicaCommand command) {
    ReplicaEntity.refuse(
        command, Errno.EINVAL, "a request for a regular file was sent to a segment replica");
  }

  /** Returns the file, which exists after the first write or sync. */
  private SegmentFileHandle file() {
    return Objects.requireNonNull(file);
  }

  /**
   * Serves a redirected read. The client verifies the checksums and falls back to the master, so
   * the read may use the page cache and run outside the entity.
   */
  private void readForClient(ObjectRequestWithPayload task, ReadRedirectRequestFields reader) {
    ObjectRequest r = task.request();
    SegmentFileHandle openFile = file;
    if (openFile == null) {
      task.responder().failed(Errno.ENOENT, "the segment no longer exists");
      return;
    }
    if (!memberCallbacks.acceptsRedirect(reader.about(), r.lengthBytes())) {
      task.responder()
          .failed(Errno.EBUSY, "this OSD is too busy; read from the replica set's master");
      return;
    }
    memberCallbacks.recordActivity();
    reading.execute(
        () -> {
          if (!task.responder().begin()) {
            return;
          }
          try {
            MemorySegment bytes = ThreadLocalReadBuffer.ofThisThread().asSlice(0, r.lengthBytes());
            long offset = r.object() * OBJECT_BYTES + r.offsetInObject();
            openFile.read(offset, bytes.asByteBuffer());
            if (reader.isForRecovery()) {
              openFile.writeOutAndEvict(offset, r.lengthBytes());
            }
            task.responder().ok(bytes, 0);
          } catch (IOException e) { // it may have been deleted, or closed, meanwhile
            task.responder()
                .failed(ObjectStoreException.errnoOf(e), String.valueOf(e.getMessage()));
          }
        });
  }

  private void transfer(ObjectRequestWithPayload task) {
    if (!task.responder().begin()) {
      return;
    }
    ObjectRequest r = task.request();
    long offset = r.object() * OBJECT_BYTES + r.offsetInObject();
    try {
      if (r.kind() == ObjectRequest.Kind.WRITE) {
        memberCallbacks.recordActivity();
        space.claim(r.lengthBytes());
        write(offset, task.payload());
        task.responder().ok(MemorySegment.NULL, incarnation);
      } else {
        try (Arena arena = Arena.ofConfined()) {
          MemorySegment bytes = arena.allocate(r.lengthBytes());
          if (file != null) {
            file.readFromDisk(offset, bytes.asByteBuffer());
          }
          task.responder().ok(bytes, incarnation);
        }
      }
    } catch (ObjectStoreException e) {
      task.responder().failed(e.errno(), e.detail());
    } catch (IOException e) {
      context.getLog().warn("segment={} event=disk-fault cause=\"{}\"", id, e.getMessage());
      task.responder().failed(ObjectStoreException.errnoOf(e), String.valueOf(e.getMessage()));
    }
  }

  /** Writes data without letting bulk replication evict the pages that clients read. */
  private void write(long offset, MemorySegment bytes) throws IOException {
    if (bytes.byteSize() >= WRITTEN_THROUGH_BYTES) {
      file().writeThrough(offset, bytes.asByteBuffer());
      return;
    }
    file().write(offset, bytes.asByteBuffer());
    waitingBytes += bytes.byteSize();
    if (waitingBytes >= WRITE_OUT_BYTES) {
      // Covers the whole segment, because backfill writes in file order, not in block order.
      waitingBytes = 0;
      file().writeOutAndEvict(0, file().sizeBytes());
    }
  }

  /**
   * Runs one sync at a time while writes continue. The kernel reports a failure only once, so a
   * concurrent sync could falsely succeed.
   */
  private void sync() {
    if (!syncs.isEmpty() || next.isEmpty()) {
      return;
    }
    waitingBytes = 0;
    syncs = next;
    next = new ArrayList<>();
    ActorRef<ReplicaCommand> self = context.getSelf();
    SegmentFileHandle openFile = file();
    syncing.execute(
        () -> {
          Optional<String> failure = Optional.empty();
          try {
            openFile.force();
          } catch (IOException e) {
            failure = Optional.of(String.valueOf(e.getMessage()));
          }
          self.tell(new Forced(failure));
        });
  }

  private void forced(Optional<String> failure) {
    if (failure.isPresent()) {
      incarnation = disk.incarnation();
    }
    Result<DataSyncReply> result =
        failure
            .<Result<DataSyncReply>>map(why -> Result.failed(Errno.EIO, why))
            .orElseGet(() -> Result.ok(new DataSyncReply(incarnation, replicaId, false)));
    syncs.forEach(s -> s.tell(result));
    syncs = List.of();
    sync();
  }

  private void free(ReplicaCommand.Free f) {
    try {
      if (file != null) {
        file.punch(f.ranges());
      }
    } catch (IOException e) {
      context.getLog().warn("segment={} event=punch-failed cause=\"{}\"", id, e.getMessage());
    }
  }

  private Result<Done> delete() {
    try {
      disk.delete(id);
      return Result.ok(Done.DONE);
    } catch (IOException e) {
      return Result.failed(ObjectStoreException.errnoOf(e), String.valueOf(e.getMessage()));
    }
  }

  /** Fails the pending syncs and closes the file. Also called if the replica was retired. */
  private Behavior<ReplicaCommand> close() {
    next.addAll(syncs);
    next.forEach(
        s -> s.tell(Result.failed(Errno.EBUSY, "the segment replica was closed during the sync")));
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      context.getLog().warn("segment={} event=not-closed cause=\"{}\"", id, e.getMessage());
    }
    return Behaviors.same();
  }
}
