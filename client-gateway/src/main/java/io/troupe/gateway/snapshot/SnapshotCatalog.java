package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.volume.SnapshotRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Maps the names and slots of snapshots to their numbers. The cached list needs no timeout, because
 * the MRC refuses a removed number. Confined to the gateway actor, except for {@link #boundNumber}.
 */
public final class SnapshotCatalog {
  private final SnapshotRpcClient rpc;

  /**
   * A slot keeps a removed snapshot until a later one is reached by name, so that old inode numbers
   * give ESTALE.
   */
  private final AtomicIntegerArray numberBySlot = new AtomicIntegerArray(SnapshotInfo.SLOTS + 2);

  private List<SnapshotInfo> cached = List.of();

  public SnapshotCatalog(SnapshotRpcClient rpc) {
    this.rpc = rpc;
  }

  /** Fetches the snapshots, oldest first. */
  public CompletionStage<Result<List<SnapshotInfo>>> refresh() {
    return AsyncResultCombinators.map(
        rpc.<SnapshotList>askCoordinator(SnapshotRequest.ListAll::new),
        list -> {
          cached = list.snapshots();
          return cached;
        });
  }

  /** Returns the list of the last {@link #refresh}, which may be outdated. */
  public List<SnapshotInfo> cached() {
    return cached;
  }

  /**
   * Makes the inode numbers with the snapshot's slot refer to it, unless a later snapshot has that
   * slot.
   */
  public void bind(int snapshot) {
    numberBySlot.accumulateAndGet(SnapshotInfo.slotOf(snapshot), snapshot, Math::max);
  }

  /** Returns the snapshot that the inode number refers to, or 0 if none is known. */
  public int boundNumber(long inode) {
    return numberBySlot.get(SnapshotInodeNumbers.slot(inode));
  }

  /** Returns the snapshot of an inode, which an earlier process of the mount may have looked up. */
  public CompletionStage<Result<Integer>> numberOf(long inode) {
    if (boundNumber(inode) != 0) {
      return AsyncResultCombinators.ok(boundNumber(inode));
    }
    return AsyncResultCombinators.then(
        refresh(),
        all -> {
          all.stream()
              .filter(s -> SnapshotInfo.slotOf(s.number()) == SnapshotInodeNumbers.slot(inode))
              .forEach(s -> bind(s.number()));
          return boundNumber(inode) == 0
              ? AsyncResultCombinators.failed(Errno.ESTALE, "the snapshot was removed")
              : AsyncResultCombinators.ok(boundNumber(inode));
        });
  }
}
