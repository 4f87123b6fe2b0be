package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Finds out which ranges of a file are allocated, and whether its OSDs have free space. */
public record FileAllocationQueries(ClusterRpcClient cluster, MetadataRpcClient mrc) {
  /** The timeout for determining a file's allocated size. */
  private static final int STAT_TIMEOUT_MILLIS = 500;

  /**
   * Limits the requests per OSD, each for a few hundred objects, because a listing stats every
   * file.
   */
  private static final int PARTS_PER_STAT = 4;

  /** The amount that a fast disk can write within a few heartbeats. */
  private static final long AMPLE_BYTES = 1L << 30;

  /**
   * Whether the file's OSDs have that much free space, according to their last reports to the DIR.
   */
  public boolean hasFreeSpace(OpenInode open, long bytes) {
    return bytes <= 0 || fits(open.content().target().xlocs(), open.content().sizeBytes(), bytes);
  }

  /** Adds up the parts on each disk, because a file's replica sets may have the same members. */
  boolean fits(ReplicaLocationList layout, long offset, long bytes) {
    Map<NodeId, Long> needed = new HashMap<>();
    for (OsdId osd : layout.osds()) {
      long share = Math.min(bytes, layout.bytesOn(osd, offset, offset + bytes)) / dataShards(osd);
      for (RegisteredNode disk : disksOf(osd)) {
        if (needed.merge(disk.record().node(), share, Long::sum) > disk.record().freeBytes()) {
          return false;
        }
      }
    }
    return true;
  }

  boolean layoutsGrow() {
    return ClusterFeature.GROWING_LAYOUTS.isEnabled(cluster.view());
  }

  /** Whether this client may write up to the offset with its layout of the file. */
  boolean isPlaced(OpenInode open, long end) {
    return end <= open.content().layout().writableBytes() || hasFixedLayout(open);
  }

  /** Whether this client's layout locates all data that it must see below the offset. */
  boolean isLocated(OpenInode open, long end) {
    FileWriteState file = open.content();
    return Math.min(end, file.confirmedBytes()) <= file.layout().readableBytes()
        || hasFixedLayout(open);
  }

  private boolean hasFixedLayout(OpenInode open) {
    return open.content().target().xlocs().spans().isEmpty() && !layoutsGrow();
  }

  /** Runs an action once the layout covers the known size, which another client may have raised. */
  public <T> CompletionStage<Result<T>> withLayout(
      OpenInode open, Supplier<CompletionStage<Result<T>>> action) {
    long size = open.content().confirmedBytes();
    if (isLocated(open, size)) {
      return action.get();
    }
    int epoch = open.content().truncateEpoch();
    long inode = open.file().inode();
    return then(
        mrc.about(inode)
            .<AttributesAndLayout>ask(
                open.file().partition(), r -> new VolumeCommand.Describe(inode, r)),
        d -> {
          open.content().applyDescription(d);
          if (epoch == open.content().truncateEpoch()) {
            open.content().layout().located(size);
          }
          return withLayout(open, action);
        });
  }

  private static int dataShards(OsdId osd) {
    return osd.isSet() ? ReplicaSet.codeOf(osd.set()).map(ErasureCode::dataShards).orElse(1) : 1;
  }

  /**
   * Returns false if an OSD is known to be offline, or could fill up before it reports that to the
   * DIR.
   */
  public boolean hasAmpleSpace(OsdId osd) {
    return cluster.nodeOf(osd).flatMap(cluster.view()::service).filter(s -> !s.online()).isEmpty()
        && hasFreeSpace(osd, AMPLE_BYTES);
  }

  /** One full member makes a replica set refuse writes, unless that member is offline. */
  boolean hasFreeSpace(OsdId osd, long bytes) {
    for (RegisteredNode disk : disksOf(osd)) {
      if (disk.record().freeBytes() < bytes) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether a master sends each write to several other hosts, which divides its link's speed.
   * Between sites, all masters would share the link.
   */
  boolean fansOut(OsdId osd) {
    return disksOf(osd).stream()
            .filter(disk -> !cluster.topology().isRemote(disk.record().node()))
            .flatMap(disk -> disk.record().stream().stream())
            .map(StreamEndpoint::hostId)
            .distinct()
            .count()
        > 2;
  }

  /** Uses no stream, because every buffered write calls it. */
  private List<RegisteredNode> disksOf(OsdId osd) {
    ClusterView view = cluster.view();
    List<NodeId> nodes =
        osd.isSet()
            ? view.set(osd.set()).map(ReplicaSet::replicas).orElse(List.of())
            : List.of(osd.store().node());
    List<RegisteredNode> disks = new ArrayList<>(nodes.size());
    for (NodeId node : nodes) {
      view.service(node).filter(disk -> disk.online() || !osd.isSet()).ifPresent(disks::add);
    }
    return disks;
  }

  /** Finds the next data or hole at or after an offset; ENXIO beyond the end of the file. */
  public CompletionStage<Result<Long>> seek(OpenInode open, long offset, boolean hole) {
    return withLayout(open, () -> scan(open, offset, hole));
  }

  /**
   * Whether the OSDs lack a range of the file. Unlike {@link #seek}, this fails if one is silent.
   */
  public CompletionStage<Result<Boolean>> hasHoles(OpenInode open) {
    return withLayout(
        open,
        () -> {
          long size = open.content().sizeBytes();
          return countAllocatedBytes(open.file(), open.content().target().xlocs(), size)
              .thenApply(allocated -> allocated.map(bytes -> bytes < size));
        });
  }

  private CompletionStage<Result<Long>> scan(OpenInode open, long offset, boolean hole) {
    long size = open.content().sizeBytes();
    if (offset < 0 || offset >= size) {
      return failed(Errno.ENXIO, "offset is outside the file");
    }
    SparseFileScanner sparseFileScanner = holes(open.file(), open.content().target().xlocs(), size);
    return (hole ? sparseFileScanner.nextHole(offset) : sparseFileScanner.nextData(offset))
        .thenApply(
            found ->
                found instanceof Result.Failed<Long>(Errno errno, String detail)
                        && errno != Errno.ENXIO
                    // An OSD is unreachable. Report everything as data; a read will wait for the
                    // OSD.
                    ? Result.ok(hole ? size : offset)
                    : found);
  }

  /**
   * Returns the allocated size of a file, which need not be open; ETIMEDOUT if that takes too long.
   * The timeout completes the stage outside the gateway actor.
   */
  public CompletionStage<Result<Long>> allocatedBytes(FileId file, Attributes attributes) {
    long size = attributes.sizeBytes();
    CompletionStage<Result<AttributesAndLayout>> located =
        mrc.about(file.inode())
            .read(file.partition(), r -> new VolumeCommand.Describe(file.inode(), r));
    return located
        .thenCompose(
            result -> {
              if (!(result instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d))
                  || d.xlocs().isEmpty()) {
                return ok(size);
              }
              return holes(file, d.xlocs().get(), size).allocatedBytes(PARTS_PER_STAT);
            })
        .toCompletableFuture()
        .completeOnTimeout(
            Result.failed(Errno.ETIMEDOUT, "an OSD did not reply"),
            STAT_TIMEOUT_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  /** Returns a file's allocated size, however many requests that takes. */
  public CompletionStage<Result<Long>> countAllocatedBytes(
      FileId file, ReplicaLocationList layout, long sizeBytes) {
    return holes(file, layout, sizeBytes).allocatedBytes(Integer.MAX_VALUE);
  }

  private SparseFileScanner holes(FileId file, ReplicaLocationList layout, long sizeBytes) {
    return new SparseFileScanner(
        layout,
        sizeBytes,
        (osd, from) ->
            cluster.askReplica(
                osd, file, r -> new ReplicaCommand.FindExtents(from, r, false, true)));
  }
}
