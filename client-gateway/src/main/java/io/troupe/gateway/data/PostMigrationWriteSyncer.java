package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Syncs writes that went to an OSD from which the file has since been migrated. That OSD may be
 * gone, so the file's current OSDs answer for it.
 */
record PostMigrationWriteSyncer(ClusterRpcClient cluster, MetadataRpcClient mrc, Timer timer) {
  /**
   * Returns the reply that the former OSD would give to a sync. Also retries that OSD in parallel,
   * since the MRC may know no newer location.
   *
   * @param syncOriginal sends the sync to the former OSD
   */
  CompletionStage<Result<DataSyncReply>> syncOf(
      OpenInode open,
      OsdId previousOsd,
      Supplier<CompletionStage<Result<DataSyncReply>>> syncOriginal) {
    CompletionStage<Result<Done>> refreshed =
        refreshLocation(open).exceptionally(e -> Result.failed(Errno.EIO, String.valueOf(e)));
    ReplicaLocationList cachedLocations = open.content().target().xlocs();
    if (!cachedLocations.has(previousOsd)) {
      return askCurrentOsds(open, cachedLocations, previousOsd);
    }
    CompletableFuture<Result<DataSyncReply>> first = new CompletableFuture<>();
    var ignored =
        syncOriginal
            .get()
            .exceptionally(e -> Result.failed(Errno.EIO, String.valueOf(e)))
            .thenAccept(first::complete);
    var unused =
        refreshed
            .thenCompose(
                l -> {
                  ReplicaLocationList now = open.content().target().xlocs();
                  return now.has(previousOsd) ? first : askCurrentOsds(open, now, previousOsd);
                })
            .thenAccept(first::complete);
    return first;
  }

  /** Fetches the file's location, at most once a second. */
  private CompletionStage<Result<Done>> refreshLocation(OpenInode open) {
    long now = timer.nanos();
    return open.locationRefresh().isStale(now)
        ? open.locationRefresh().refresh(now, () -> describe(open, now)).reply()
        : done();
  }

  private CompletionStage<Result<Done>> describe(OpenInode open, long now) {
    CompletionStage<Result<AttributesAndLayout>> pendingReply =
        mrc.ask(open.file().partition(), r -> new VolumeCommand.Describe(open.file().inode(), r));
    return map(
        pendingReply,
        d -> {
          open.content().applyDescription(d);
          open.sizeRefresh().markRefreshed(now);
          open.locationRefresh().markRefreshed(now);
          return Done.DONE;
        });
  }

  /** Asks all current OSDs, because only one OSD of a stripe has the former OSD's data. */
  private CompletionStage<Result<DataSyncReply>> askCurrentOsds(
      OpenInode open, ReplicaLocationList now, OsdId previousOsd) {
    CompletionStage<Result<DataSyncReply>> all = ok(DataSyncReply.UNKNOWN);
    for (OsdId osd : now.osds()) {
      if (osd.part() < FileId.FIRST_MIGRATED_PART && osd.part() + previousOsd.part() != 0) {
        continue; // not a possible target of that migration
      }
      CompletionStage<Result<DataSyncReply>> one =
          cluster.askReplica(osd, open.file(), r -> new ReplicaCommand.SyncOf(previousOsd, r));
      all = all.thenCombine(one, PostMigrationWriteSyncer::bestReply);
    }
    return all;
  }

  /** Prefers a definite reply to a failure, and a failure to "unknown". */
  private static Result<DataSyncReply> bestReply(
      Result<DataSyncReply> one, Result<DataSyncReply> other) {
    if (one.equals(Result.ok(DataSyncReply.UNKNOWN))) {
      return other;
    }
    boolean knows =
        other instanceof Result.Ok<DataSyncReply>
            && !other.equals(Result.ok(DataSyncReply.UNKNOWN));
    return one instanceof Result.Failed<DataSyncReply> && knows ? other : one;
  }
}
