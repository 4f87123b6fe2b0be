package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletionStage;

/**
 * Caches where the data of files in snapshots is stored. All snapshots of a file have the same
 * location, but a layout may grow before the next snapshot. No open protects a read of a snapshot,
 * and an OSD eventually forgets that a file has migrated away, so a location expires. Thread-safe.
 */
final class SnapshotLayoutCache {
  /** Stays below a minute, even when added to the timeout of a request to an OSD. */
  static final Duration MAX_AGE = Duration.ofSeconds(30);

  /** Limits how often a silent OSD makes the client ask the MRC. */
  private static final Duration MIN_AGE_AFTER_TIMEOUT = Duration.ofSeconds(1);

  /** Covers the files that a backup has scanned but not yet read. */
  private static final int MAX_ENTRIES = 65_536;

  private record Cached(int snapshot, ReplicaLocationList xlocs, long requestedNanos) {}

  private final SnapshotRpcClient rpc;
  private final SequencedMap<Long, Cached> entries = new LinkedHashMap<>();

  SnapshotLayoutCache(SnapshotRpcClient rpc) {
    this.rpc = rpc;
  }

  long nanos() {
    return rpc.retry().timer().nanos();
  }

  /** Returns a recent location of a regular file; ESTALE if the MRC no longer has the snapshot. */
  CompletionStage<Result<ReplicaLocationList>> get(int snapshot, long inode) {
    return find(snapshot, inode)
        .map(AsyncResultCombinators::ok)
        .orElseGet(
            () ->
                AsyncResultCombinators.then(
                    describe(snapshot, inode),
                    layout ->
                        layout
                            .xlocs()
                            .map(AsyncResultCombinators::ok)
                            .orElseGet(
                                () ->
                                    AsyncResultCombinators.failed(
                                        Errno.EINVAL,
                                        "inode " + inode + " is not a regular file"))));
  }

  /** Asks the MRC, and caches the location. */
  CompletionStage<Result<AttributesAndLayout>> describe(int snapshot, long inode) {
    long now = nanos();
    return AsyncResultCombinators.map(
        rpc.<AttributesAndLayout>readAt(snapshot, inode, r -> new VolumeCommand.Describe(inode, r)),
        layout -> {
          put(snapshot, layout, now);
          return layout;
        });
  }

  private synchronized Optional<ReplicaLocationList> find(int snapshot, long inode) {
    return Optional.ofNullable(entries.get(inode))
        .filter(cached -> cached.snapshot() >= snapshot && !isOlder(cached, MAX_AGE))
        .map(Cached::xlocs);
  }

  synchronized void put(int snapshot, AttributesAndLayout layout, long requestedNanos) {
    layout
        .xlocs()
        .ifPresent(
            xlocs ->
                entries.putLast(
                    layout.attributes().inode(), new Cached(snapshot, xlocs, requestedNanos)));
    if (entries.size() > MAX_ENTRIES) {
      entries.pollFirstEntry();
    }
  }

  /** Drops the location if an OSD's reply suggests that it is outdated. */
  synchronized void onReply(long inode, Result<?> reply) {
    Cached cached = entries.get(inode);
    if (cached != null
        && reply instanceof Result.Failed<?> f
        && (f.errno() == Errno.EAGAIN
            || f.errno() == Errno.ESTALE
            || (f.errno() == Errno.ETIMEDOUT && isOlder(cached, MIN_AGE_AFTER_TIMEOUT)))) {
      entries.remove(inode);
    }
  }

  private boolean isOlder(Cached cached, Duration age) {
    return nanos() - cached.requestedNanos() >= age.toNanos();
  }
}
