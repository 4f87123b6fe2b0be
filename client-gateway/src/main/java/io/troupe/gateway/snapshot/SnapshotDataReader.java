package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.data.SparseFileScanner;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.StripedIo;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Reads the data and the extents of files in snapshots, without opening them. Confined to the
 * gateway actor.
 */
public final class SnapshotDataReader {
  private static final long MAX_READ_BYTES = 64L << 20;

  /**
   * As for live files, stat(2) neither waits long for an OSD nor lists all extents of a huge file.
   */
  private static final Duration STAT_TIMEOUT = Duration.ofMillis(500);

  private static final int EXTENT_PAGES_PER_STAT = 4;

  private static final int MAX_SPARSE_FILES = 1024;

  private record Version(int snapshot, long inode) {}

  private final Map<Version, Long> gaplessBytes = new ConcurrentHashMap<>();
  private final SnapshotRpcClient rpc;
  private final SnapshotLayoutCache layouts;
  private final StripedIo io;

  public SnapshotDataReader(SnapshotRpcClient rpc, StripedIo io) {
    this.rpc = rpc;
    this.layouts = new SnapshotLayoutCache(rpc);
    this.io = io.withFilter(delegate -> new LayoutCheckingObjectIo(delegate, layouts));
  }

  /**
   * Checks the location before each attempt, because the retries for a silent OSD may never end.
   */
  private record LayoutCheckingObjectIo(ObjectIo delegate, SnapshotLayoutCache layouts)
      implements ObjectIo {
    @Override
    public CompletionStage<Result<ObjectIoResult>> transfer(
        OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
      long inode = request.file().inode();
      return AsyncResultCombinators.then(
          layouts.get(request.snapshot(), inode),
          xlocs ->
              xlocs.version() != request.viewVersion()
                  ? AsyncResultCombinators.failed(Errno.EAGAIN, "the file's data was migrated")
                  : delegate
                      .transfer(osd, request, memory, timeout)
                      .thenApply(
                          reply -> {
                            layouts.onReply(inode, reply);
                            return reply;
                          }));
    }

    @Override
    public boolean isAlive(OsdId osd) {
      return delegate.isAlive(osd);
    }
  }

  SnapshotLayoutCache layouts() {
    return layouts;
  }

  /**
   * Reads a range of a regular file.
   *
   * @param file the attributes in the snapshot
   * @return the number of bytes, which is less than requested only at the end of the file
   */
  CompletionStage<Result<Integer>> read(
      int snapshot, Attributes file, long offset, MemorySegment destination) {
    if (offset < 0 || destination.byteSize() > MAX_READ_BYTES) {
      return AsyncResultCombinators.failed(
          Errno.EINVAL,
          "offset or length out of range; one call transfers at most "
              + MAX_READ_BYTES
              + " bytes, not "
              + destination.byteSize());
    }
    int length = (int) Math.clamp(file.sizeBytes() - offset, 0, destination.byteSize());
    if (length == 0) {
      return AsyncResultCombinators.ok(0);
    }
    FileId id = new FileId(rpc.volume(), file.inode());
    MemorySegment range = destination.asSlice(0, length);
    return AsyncResultCombinators.then(
        withLayout(
            snapshot, file.inode(), xlocs -> io.readSnapshot(id, xlocs, snapshot, offset, range)),
        unwritten ->
            unwritten.offset() == Long.MAX_VALUE
                ? AsyncResultCombinators.ok(length)
                : AsyncResultCombinators.then(
                    gaplessBytes(snapshot, file.inode()),
                    gapless ->
                        CompletableFuture.completedFuture(
                            unwritten.offset() < gapless
                                ? unwritten.asLoss(id)
                                : Result.ok(length))));
  }

  /**
   * Returns {@link AttributesAndLayout#gaplessBytes} of a file, which never changes in a snapshot.
   */
  private CompletionStage<Result<Long>> gaplessBytes(int snapshot, long inode) {
    Version version = new Version(snapshot, inode);
    Long known = gaplessBytes.get(version);
    return known != null
        ? AsyncResultCombinators.ok(known)
        : AsyncResultCombinators.map(
            describe(snapshot, inode),
            layout -> {
              if (gaplessBytes.size() >= MAX_SPARSE_FILES) {
                gaplessBytes.clear();
              }
              gaplessBytes.put(version, layout.gaplessBytes());
              return layout.gaplessBytes();
            });
  }

  /** Returns an inode's attributes in the snapshot, and the current location of its data. */
  public CompletionStage<Result<AttributesAndLayout>> describe(int snapshot, long inode) {
    return layouts.describe(snapshot, inode);
  }

  /** Finds the next hole or data at or after an offset; ENXIO if there is none. */
  CompletionStage<Result<Long>> seek(int snapshot, Attributes file, long offset, boolean hole) {
    return offset < 0 || offset >= file.sizeBytes()
        ? AsyncResultCombinators.failed(Errno.ENXIO, "offset is outside the file")
        : AsyncResultCombinators.then(
            scanner(snapshot, file),
            scanner ->
                AsyncResultCombinators.then(
                    gaplessBytes(snapshot, file.inode()),
                    // Lost data counts as data, so that a sparse copy reads it and gets the error.
                    gapless ->
                        hole
                            ? scanner.nextHole(Math.max(offset, gapless))
                            : offset < gapless
                                ? AsyncResultCombinators.ok(offset)
                                : scanner.nextData(offset)));
  }

  /** Returns the allocated size of a regular file; ETIMEDOUT if that takes too long. */
  public CompletionStage<Result<Long>> allocatedBytes(int snapshot, Attributes file) {
    CompletableFuture<Result<Long>> allocated =
        AsyncResultCombinators.then(
                scanner(snapshot, file), scanner -> scanner.allocatedBytes(EXTENT_PAGES_PER_STAT))
            .toCompletableFuture();
    rpc.retry()
        .timer()
        .after(
            STAT_TIMEOUT,
            () -> allocated.complete(Result.failed(Errno.ETIMEDOUT, "an OSD did not reply")));
    return allocated;
  }

  private CompletionStage<Result<SparseFileScanner>> scanner(int snapshot, Attributes file) {
    return AsyncResultCombinators.map(
        layouts.get(snapshot, file.inode()),
        xlocs ->
            new SparseFileScanner(
                xlocs,
                file.sizeBytes(),
                (osd, from) ->
                    extents(snapshot, 0, file.inode(), xlocs, xlocs.osds().indexOf(osd), from)));
  }

  /**
   * Lists extents of one column of a layout; see {@link ReplicaCommand.FindSnapshotExtents}. If the
   * column may have been split since, a page ends with its span.
   */
  CompletionStage<Result<ReplicaExtents>> extents(
      int snapshot,
      int since,
      long inode,
      ReplicaLocationList layout,
      int column,
      long fromObject) {
    long first = layout.nextObject(column, fromObject);
    if (first == Long.MAX_VALUE) {
      return AsyncResultCombinators.ok(new ReplicaExtents(List.of(), first));
    }
    return withLayout(
        snapshot,
        inode,
        now -> {
          long end =
              now.osds().size() == layout.osds().size()
                  ? Long.MAX_VALUE
                  : Math.min(now.endOfSpan(first), layout.endOfSpan(first));
          return rpc.cluster()
              .<ReplicaExtents>askReplica(
                  now.osdOf(first),
                  new FileId(rpc.volume(), inode),
                  r -> new ReplicaCommand.FindSnapshotExtents(snapshot, since, first, r))
              .thenApply(
                  reply -> {
                    layouts.onReply(inode, reply);
                    return SnapshotRpcClient.eagainIfTransient(reply.map(page -> page.below(end)));
                  });
        });
  }

  /** Repeats a request to OSDs while they refuse the location. Only the MRC's ESTALE is final. */
  private <T> CompletionStage<Result<T>> withLayout(
      int snapshot, long inode, Function<ReplicaLocationList, CompletionStage<Result<T>>> request) {
    return rpc.retry()
        .whileUnanswered(
            () ->
                AsyncResultCombinators.then(
                    layouts.get(snapshot, inode),
                    xlocs ->
                        AsyncResultCombinators.recover(
                            request.apply(xlocs),
                            Errno.ESTALE,
                            f -> AsyncResultCombinators.failed(Errno.EAGAIN, f.detail()))));
  }
}
