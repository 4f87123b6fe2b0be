package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.allOf;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.data.OpenInode.UnsyncedReport;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.opens.OpenFileTable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Takes the writes and sizes of closed files to stable storage. It never gives up on a file that
 * exists. Confined to the gateway actor.
 */
final class ClosedFileSyncer {
  private static final Result<Done> OK = Result.ok(Done.DONE);

  private final OpenFileTable files;
  private final FileFlusher flusher;
  private final MetadataRpcClient mrc;

  /** The partitions whose sizes are being synced in the background. */
  private final Set<PartitionId> syncing = new HashSet<>();

  ClosedFileSyncer(OpenFileTable files, FileFlusher flusher, MetadataRpcClient mrc) {
    this.files = files;
    this.flusher = flusher;
    this.mrc = mrc;
  }

  /** Succeeds when the writes are on stable storage, or the file is found to be deleted. */
  CompletionStage<Result<Done>> sync(OpenInode open) {
    return flush(open, FlushDurabilityLevel.STABLE)
        .thenCompose(
            flushed ->
                flushed instanceof Result.Ok<Done> || FileFlusher.meansDeleted(flushed)
                    ? CompletableFuture.completedFuture(OK)
                    : freeIfDeleted(open).thenApply(isDeleted -> isDeleted ? OK : flushed));
  }

  /** Starts to sync the files that hold copies of writes, so that writers get the space. */
  void freeCopies() {
    files.takeAwaitingSync().forEach(this::syncInBackground);
  }

  /** To be called about once a second for each closed file. */
  void tick(OpenInode open, Instant now) {
    if (open.beginExistenceCheck(now)) {
      var unused = freeIfDeleted(open).thenRun(() -> open.exists(now));
    }
    syncInBackground(open);
  }

  void syncInBackground(OpenInode open) {
    if (!open.isFlushing()) {
      var unused = flush(open, FlushDurabilityLevel.STABLE);
    }
  }

  /** Succeeds when the MRCs have the sizes that closed files have reported on stable storage. */
  CompletionStage<Result<Done>> syncSizes() {
    List<CompletionStage<Result<Done>>> synced = new ArrayList<>();
    unsyncedReports().forEach((partition, reports) -> synced.add(syncSizes(partition, reports)));
    return allOf(synced);
  }

  /** Starts {@link #syncSizes()} for the partitions where it is not running. */
  void syncSizesInBackground() {
    unsyncedReports()
        .forEach(
            (partition, reports) -> {
              if (syncing.add(partition)) {
                var unused =
                    syncSizes(partition, reports)
                        .whenComplete((result, failure) -> syncing.remove(partition));
              }
            });
  }

  private Map<PartitionId, Map<OpenInode, UnsyncedReport>> unsyncedReports() {
    Map<PartitionId, Map<OpenInode, UnsyncedReport>> reports = new LinkedHashMap<>();
    for (OpenInode open : files.all()) {
      open.unsyncedReport()
          .filter(report -> open.releasedAt().isPresent())
          .ifPresent(
              report ->
                  reports
                      .computeIfAbsent(open.file().partition(), p -> new LinkedHashMap<>())
                      .put(open, report));
    }
    return reports;
  }

  /** One sync covers all files, unless the partition has restarted since their reports. */
  private CompletionStage<Result<Done>> syncSizes(
      PartitionId partition, Map<OpenInode, UnsyncedReport> reports) {
    return then(
        then(mrc.sync(partition), synced -> mrc.whileUnanswered(() -> mrc.incarnation(partition))),
        incarnation -> {
          List<CompletionStage<Result<Done>>> checked = new ArrayList<>();
          reports.forEach(
              (open, report) -> {
                if (report.incarnation() == incarnation.number()) {
                  open.reportSynced(report);
                  files.flushed(open, OK);
                } else {
                  checked.add(repeatReportIfLost(open));
                }
              });
          return allOf(checked);
        });
  }

  private CompletionStage<Result<Done>> repeatReportIfLost(OpenInode open) {
    return flush(open, FlushDurabilityLevel.FSYNC)
        .thenApply(flushed -> FileFlusher.meansDeleted(flushed) ? OK : flushed);
  }

  private CompletionStage<Result<Done>> flush(OpenInode open, FlushDurabilityLevel level) {
    return flusher
        .flush(open, level)
        .thenApply(
            flushed -> {
              files.flushed(open, flushed);
              return flushed;
            });
  }

  private CompletionStage<Boolean> freeIfDeleted(OpenInode open) {
    return flusher
        .isDeleted(open.file())
        .thenApply(
            isDeleted -> {
              if (isDeleted) {
                open.unlinked();
                files.flushed(open, Result.failed(Errno.ENOENT));
              }
              return isDeleted;
            });
  }
}
