package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.gateway.actor.AdminRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Collects information about a volume's snapshots from the object stores that can serve requests.
 *
 * @param view fixes which stores must answer, and which are {@linkplain #offlineStores offline}
 */
record ObjectStoreScanner(SnapshotRpcClient rpc, ClusterView view) {
  /** Bounds the memory of a page to about 64 MiB. Each further page scans the stores again. */
  static final int FILES_PER_PAGE = 1 << 20;

  private static final int MAX_PASSES = 8;

  ObjectStoreScanner(SnapshotRpcClient rpc) {
    this(rpc, rpc.cluster().view());
  }

  /** Returns the stores that a scan may not cover. */
  Set<OsdId> offlineStores() {
    return view.stores().stream()
        .filter(store -> !view.canServe(store))
        .collect(Collectors.toSet());
  }

  /** Whether the store is among {@link #offlineStores}. Cheap for a store that is online. */
  boolean isOffline(OsdId store) {
    return !view.canServe(store) && view.stores().contains(store);
  }

  /**
   * Returns, in ascending order from an inode number on, the files whose data differs between two
   * snapshots.
   */
  CompletionStage<Result<PrefetchingPageIterator.Page<Long>>> changedFiles(
      int since, int snapshot, long fromInode, int maxFiles) {
    if (!rpc.mrc().mailbox().isCurrent()) {
      return rpc.mrc()
          .mailbox()
          .forward(new AdminRequest.ListChangedFiles(view, since, snapshot, fromInode, maxFiles));
    }
    NavigableSet<Long> files = new TreeSet<>();
    var scanned =
        scanUntilStable(
            1,
            files,
            () ->
                this.<StoreSnapshotRequest.ChangedFiles>scanAll(
                    (position, r) ->
                        new StoreSnapshotRequest.ListChanged(since, snapshot, position, r),
                    page -> {
                      page.inodes().stream()
                          .filter(inode -> inode >= fromInode)
                          .forEach(files::add);
                      while (files.size() > maxFiles) {
                        files.removeLast();
                      }
                      return page.next();
                    }));
    return AsyncResultCombinators.map(
        scanned,
        done -> {
          List<Long> first = List.copyOf(files);
          return new PrefetchingPageIterator.Page<>(
              first,
              first.size() < maxFiles
                  ? Optional.empty()
                  : Optional.of(
                      () -> changedFiles(since, snapshot, first.getLast() + 1, maxFiles)));
        });
  }

  /**
   * Repeats a scan until a repetition finds neither a new file nor a new store. One pass misses a
   * file that migrates from a store that is not scanned yet to one that is. The next pass finds
   * that file at its target.
   */
  private CompletionStage<Result<Done>> scanUntilStable(
      int pass, NavigableSet<Long> files, Supplier<CompletionStage<Result<Done>>> scan) {
    List<OsdId> stores = storesToScan();
    int countBefore = files.size();
    long lastBefore = files.isEmpty() ? 0 : files.getLast();
    return scan.get()
        .thenCompose(
            result -> {
              // In a full page, a new file displaces the last one.
              boolean isStable =
                  pass > 1
                      && files.size() == countBefore
                      && (files.isEmpty() || files.getLast() == lastBefore)
                      && stores.containsAll(storesToScan());
              if (isStable || result instanceof Result.Failed<Done>) {
                return CompletableFuture.completedFuture(result);
              }
              return pass < MAX_PASSES
                  ? scanUntilStable(pass + 1, files, scan)
                  : AsyncResultCombinators.failed(
                      Errno.EBUSY,
                      "cannot list the changed files, because too many are migrating; try again later");
            });
  }

  /** Uses the current view, because a migration may have a target that {@link #view} lacks. */
  private List<OsdId> storesToScan() {
    ClusterView now = rpc.cluster().view();
    return now.stores().stream()
        .filter(store -> now.canServe(store) || view.canServe(store))
        .toList();
  }

  /** See {@link VolumeSnapshots#exclusiveBytes}. */
  CompletionStage<Result<Map<Integer, Long>>> exclusiveBytes() {
    if (!rpc.mrc().mailbox().isCurrent()) {
      return rpc.mrc().mailbox().forward(new AdminRequest.MeasureSnapshots(view));
    }
    Map<Integer, Long> sums = new HashMap<>();
    var scanned =
        this.<StoreSnapshotRequest.Measured>scanAll(
            StoreSnapshotRequest.Measure::new,
            page -> {
              page.sizes().forEach(size -> sums.merge(size.snapshot(), size.bytes(), Long::sum));
              return page.next();
            });
    return AsyncResultCombinators.map(scanned, done -> Map.copyOf(sums));
  }

  /**
   * Scans the stores in parallel.
   *
   * @param consume runs in the gateway actor, and returns the position of the next page
   */
  private <P> CompletionStage<Result<Done>> scanAll(
      BiFunction<Optional<byte[]>, ActorRef<Result<P>>, StoreSnapshotRequest> request,
      Function<P, Optional<byte[]>> consume) {
    return AsyncResultCombinators.allOf(
        storesToScan().stream().map(store -> scan(store, request, consume)).toList());
  }

  private <P> CompletionStage<Result<Done>> scan(
      OsdId store,
      BiFunction<Optional<byte[]>, ActorRef<Result<P>>, StoreSnapshotRequest> request,
      Function<P, Optional<byte[]>> consume) {
    CompletableFuture<Result<Done>> done = new CompletableFuture<>();
    scanFrom(store, Optional.empty(), request, consume, done);
    return done;
  }

  /** Completes one future for all pages, because a chain of stages would overflow the stack. */
  private <P> void scanFrom(
      OsdId store,
      Optional<byte[]> position,
      BiFunction<Optional<byte[]>, ActorRef<Result<P>>, StoreSnapshotRequest> request,
      Function<P, Optional<byte[]>> consume,
      CompletableFuture<Result<Done>> done) {
    var unused =
        AsyncResultCombinators.map(
                rpc.<P>askStore(store, r -> request.apply(position, r)), consume::apply)
            .whenComplete(
                (next, failure) -> {
                  if (failure != null) {
                    done.completeExceptionally(failure);
                  } else if (next instanceof Result.Ok<Optional<byte[]>>(var at)
                      && at.isPresent()) {
                    scanFrom(store, at, request, consume, done);
                  } else {
                    done.complete(next.map(end -> Done.DONE));
                  }
                });
  }
}
