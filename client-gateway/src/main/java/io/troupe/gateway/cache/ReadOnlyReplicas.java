package io.troupe.gateway.cache;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.cache.CacheLocator;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.VersionList;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.UpgradeRequired;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Fills, inspects and unpins the read-only replicas of a volume's regular files, which may be in
 * snapshots. A site is named as in {@code troupe.node.site}; the empty name stands for the OSDs
 * without one. Thread-safe.
 */
public final class ReadOnlyReplicas {
  /** The end of a pin that does not expire. Some file systems store it as the year 2038. */
  public static final Instant FOR_EVER = Instant.parse("2200-01-01T00:00:00Z");

  /** Each stripe column of a file migrates separately. */
  private static final int MAX_PASSES = 1 + StripingPolicy.MAX_WIDTH;

  /**
   * A file and the location of its data.
   *
   * @param snapshot 0 for a live file
   */
  public record LocatedFile(FileId id, int snapshot, AttributesAndLayout description) {}

  private interface PageOperation
      extends Function<ReplicaPage, CompletionStage<Result<ReplicaCompleteness>>> {}

  private final ClusterRpcClient cluster;
  private final StripedIo io;
  private final RetryExecutor retry;
  private final LongFunction<CompletionStage<Result<LocatedFile>>> locate;

  /** Creates an instance whose dependencies all reply in the gateway actor. */
  public ReadOnlyReplicas(
      ClusterRpcClient cluster,
      StripedIo io,
      RetryExecutor retry,
      LongFunction<CompletionStage<Result<LocatedFile>>> locate) {
    this.cluster = cluster;
    this.io = io;
    this.retry = retry;
    this.locate = locate;
  }

  /** Returns the sites in which an OSD with a cache is online, sorted. */
  public CompletionStage<Result<List<String>>> sites() {
    if (!ClusterFeature.SITES.isEnabled(cluster.view())) {
      return UpgradeRequired.refusal();
    }
    if (!cluster.mailbox().isCurrent()) {
      return cluster.mailbox().forward(new AdminRequest.ListSites());
    }
    return AsyncResultCombinators.map(
        retry.whileUnanswered(
            () -> cluster.<SiteTopology>askDirectory(DirServiceCommand.GetSites::new)),
        topology -> CacheLocator.of(cluster.view(), topology).sites());
  }

  /**
   * Copies a file's current data into the caches of a site, and pins it there. After a failure,
   * what has arrived stays pinned. Fails with ENOSPC if a cache is full, EBUSY if the file keeps
   * changing or migrating, and EACCES for a restricted key.
   *
   * @param progress receives each change of the number of pinned bytes; must not block
   */
  public CompletionStage<Result<ReplicaCompleteness>> fill(
      long inode, String site, Instant pinnedUntil, LongConsumer progress) {
    if (!cluster.mailbox().isCurrent()) {
      return cluster
          .mailbox()
          .forward(new AdminRequest.PinFile(inode, site, pinnedUntil, progress));
    }
    // At least 1, because 0 would pin nothing, and the fill would never end.
    long untilMillis =
        pinnedUntil.isAfter(Instant.ofEpochMilli(1))
            ? (pinnedUntil.isAfter(FOR_EVER) ? FOR_EVER : pinnedUntil).toEpochMilli()
            : 1;
    AtomicLong reportedBytes = new AtomicLong();
    return forEachPage(
        inode,
        site,
        page ->
            new ReplicaPageFill(
                    page, retry, untilMillis, progress.andThen(reportedBytes::addAndGet))
                .start(),
        () -> progress.accept(-reportedBytes.getAndSet(0)));
  }

  /** Returns how much of a file's current data the readers in a site find in its caches. */
  public CompletionStage<Result<ReplicaCompleteness>> completeness(long inode, String site) {
    if (!cluster.mailbox().isCurrent()) {
      return cluster.mailbox().forward(new AdminRequest.GetCompleteness(inode, site));
    }
    return forEachPage(
        inode,
        site,
        page ->
            AsyncResultCombinators.map(
                retry.whileUnanswered(page::query), ReplicaPage.Status::completeness));
  }

  /**
   * Lets the online caches of a site evict a file's data. Fails with EACCES for a restricted key.
   */
  public CompletionStage<Result<Done>> unpin(long inode, String site) {
    if (!cluster.mailbox().isCurrent()) {
      return cluster.mailbox().forward(new AdminRequest.UnpinFile(inode, site));
    }
    return AsyncResultCombinators.map(
        forEachPage(
            inode,
            site,
            page ->
                AsyncResultCombinators.map(
                    retry.whileUnanswered(page::unpin), done -> ReplicaCompleteness.NOTHING)),
        nothing -> Done.DONE);
  }

  /**
   * Lets the online caches of a site evict all data of a volume, also that of deleted files and of
   * snapshots. Fails with EACCES for a restricted key.
   */
  public CompletionStage<Result<Done>> unpinVolume(VolumeId volume, String site) {
    if (!ClusterFeature.SAFE_WRITE_BACK.isEnabled(cluster.view())) {
      return UpgradeRequired.refusal();
    }
    if (!cluster.mailbox().isCurrent()) {
      return cluster.mailbox().forward(new AdminRequest.UnpinVolume(volume, site));
    }
    ObjectRequest root =
        ObjectRequest.of(
            ObjectRequest.Kind.READ,
            ObjectTarget.live(new FileId(volume, FileId.ROOT_INODE), 0, 0),
            new ObjectExtent(0, 0, 0));
    return retry.whileUnanswered(
        () -> ReplicaPage.tellAllCaches(cluster, io, site, root, new CacheRequest.UnpinVolume()));
  }

  private CompletionStage<Result<ReplicaCompleteness>> forEachPage(
      long inode, String site, PageOperation operation) {
    return forEachPage(inode, site, operation, () -> {});
  }

  private CompletionStage<Result<ReplicaCompleteness>> forEachPage(
      long inode, String site, PageOperation operation, Runnable onRestart) {
    if (!ClusterFeature.SITES.isEnabled(cluster.view())) {
      return UpgradeRequired.refusal();
    }
    return repeatWhileMigrated(() -> pass(inode, site, operation), onRestart, MAX_PASSES);
  }

  /** Starts again from the first page, because a migration gives all objects new versions. */
  private static CompletionStage<Result<ReplicaCompleteness>> repeatWhileMigrated(
      Supplier<CompletionStage<Result<ReplicaCompleteness>>> pass,
      Runnable onRestart,
      int passesLeft) {
    return pass.get()
        .thenCompose(
            result -> {
              if (!(result instanceof Result.Failed<ReplicaCompleteness> f
                  && f.errno() == Errno.EREMCHG)) {
                return CompletableFuture.completedFuture(result);
              }
              if (passesLeft == 1) {
                return AsyncResultCombinators.failed(
                    Errno.EBUSY, "the file is being migrated; try again later");
              }
              onRestart.run();
              return repeatWhileMigrated(pass, onRestart, passesLeft - 1);
            });
  }

  /**
   * Checks the location after any outcome, because a file that has left an OSD looks deleted or
   * empty there.
   */
  private CompletionStage<Result<ReplicaCompleteness>> pass(
      long inode, String site, PageOperation operation) {
    return AsyncResultCombinators.then(
        locate.apply(inode),
        file -> {
          if (file.description().xlocs().isEmpty()) {
            return AsyncResultCombinators.failed(Errno.EINVAL, "not a regular file");
          }
          CompletableFuture<Result<ReplicaCompleteness>> done = new CompletableFuture<>();
          continueAt(inode, file, site, operation, 0, ReplicaCompleteness.NOTHING, done);
          return done.thenCompose(
              result ->
                  AsyncResultCombinators.then(
                      checkLocation(inode, file),
                      unchanged -> CompletableFuture.completedFuture(result)));
        });
  }

  private CompletionStage<Result<Done>> checkLocation(long inode, LocatedFile before) {
    return AsyncResultCombinators.then(
        locate.apply(inode),
        now ->
            AsyncResultCombinators.okIf(
                now.description().xlocs().equals(before.description().xlocs()),
                Done.DONE,
                Errno.EREMCHG));
  }

  /** Works on one page of all stripe columns at a time. */
  private void continueAt(
      long inode,
      LocatedFile file,
      String site,
      PageOperation operation,
      long first,
      ReplicaCompleteness before,
      CompletableFuture<Result<ReplicaCompleteness>> done) {
    ReplicaLocationList location = file.description().xlocs().orElseThrow();
    long objects =
        Math.ceilDiv(
            file.description().attributes().sizeBytes(), location.striping().objectSizeBytes());
    if (first >= objects) {
      done.complete(Result.ok(before));
      return;
    }
    CompletionStage<Result<ReplicaCompleteness>> sum = AsyncResultCombinators.ok(before);
    for (OsdId store : location.osds()) {
      if (location.nextObject(location.osds().indexOf(store), first)
          >= Math.min(objects, first + VersionList.PAGE_OBJECTS)) {
        continue;
      }
      sum =
          sum.thenCombine(
              operation.apply(
                  new ReplicaPage(
                      cluster,
                      io,
                      site,
                      new StripeColumn(file.id(), file.snapshot(), store),
                      file.description(),
                      first,
                      () -> checkLocation(inode, file))),
              (others, own) ->
                  others instanceof Result.Ok<ReplicaCompleteness>(ReplicaCompleteness soFar)
                      ? own.map(soFar::plus)
                      : others);
    }
    var unused =
        sum.whenCompleteAsync(
            (result, failure) -> {
              if (failure != null) {
                done.completeExceptionally(failure);
              } else if (result
                  instanceof Result.Ok<ReplicaCompleteness>(ReplicaCompleteness soFar)) {
                continueAt(
                    inode, file, site, operation, first + VersionList.PAGE_OBJECTS, soFar, done);
              } else {
                done.complete(result);
              }
            },
            cluster.mailbox());
  }
}
