package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.StoreSnapshotRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects information about a volume's snapshots from all object stores that are online. */
record ObjectStoreScanner(SnapshotRpcClient rpc) {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStoreScanner.class);

  /** Returns the files from an inode number on whose data differs between two snapshots. */
  CompletionStage<Result<SortedSet<Long>>> changedFiles(int since, int snapshot, long fromInode) {
    return rpc.mrc()
        .mailbox()
        .call(
            () -> {
              SortedSet<Long> files = new TreeSet<>();
              var scanned =
                  this.<StoreSnapshotRequest.ChangedFiles>scanAll(
                      (position, r) ->
                          new StoreSnapshotRequest.ListChanged(since, snapshot, position, r),
                      page -> {
                        page.inodes().stream()
                            .filter(inode -> inode >= fromInode)
                            .forEach(files::add);
                        return page.next();
                      });
              return AsyncResultCombinators.map(scanned, done -> files);
            });
  }

  /** See {@link VolumeSnapshots#exclusiveBytes}. */
  CompletionStage<Result<Map<Integer, Long>>> exclusiveBytes() {
    return rpc.mrc()
        .mailbox()
        .call(
            () -> {
              Map<Integer, Long> sums = new HashMap<>();
              var scanned =
                  this.<StoreSnapshotRequest.Measured>scanAll(
                      StoreSnapshotRequest.Measure::new,
                      page -> {
                        page.sizes()
                            .forEach(size -> sums.merge(size.snapshot(), size.bytes(), Long::sum));
                        return page.next();
                      });
              return AsyncResultCombinators.map(scanned, done -> Map.copyOf(sums));
            });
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
        onlineStores().stream().map(store -> scan(store, request, consume)).toList());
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

  private List<OsdId> onlineStores() {
    DirectoryView view = rpc.cluster().view();
    Map<OsdId, Boolean> isOnline = new LinkedHashMap<>();
    view.services().stream()
        .filter(s -> s.record().has(Role.OSD))
        .forEach(s -> isOnline.put(OsdId.of(s.record().node()), s.online()));
    view.sets().forEach(set -> isOnline.put(OsdId.ofSet(set.number()), view.spare(set) >= 0));
    List<OsdId> stores = new ArrayList<>();
    isOnline.forEach(
        (store, online) -> {
          if (online) {
            stores.add(store);
          } else {
            LOG.warn(
                "volume={} store={} event=store-skipped cause=\"the object store is offline\"",
                rpc.volume(),
                store);
          }
        });
    return stores;
  }
}
