package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.gateway.backlog.RejectedMetadataChangeTracker;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.opens.OpenFileTable;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Turns {@link RejectedMetadataChangeTracker} into the errors of calls on inodes and handles.
 * Confined to the gateway actor.
 */
final class RejectedMetadataChangeReporter {
  private final RejectedMetadataChangeTracker refused;
  private final OpenFileTable files;

  /** The inodes of inherited handles that cannot be reopened, because their create was refused. */
  private final Map<Long, Long> lostHandles = new HashMap<>();

  /** Handles that were open when a change of their file was refused, until their next fsync. */
  private final Set<Long> unreportedHandles = new HashSet<>();

  private long syncedBatches;

  RejectedMetadataChangeReporter(RejectedMetadataChangeTracker refused, OpenFileTable files) {
    this.refused = refused;
    this.files = files;
  }

  /** Makes a call, unless the inode's creation was refused. */
  <T> CompletionStage<Result<T>> onInode(long inode, Supplier<CompletionStage<Result<T>>> call) {
    return refused.isLost(inode)
        ? CompletableFuture.completedFuture(RejectedMetadataChangeTracker.error(inode))
        : call.get();
  }

  <T> CompletionStage<Result<T>> onHandle(long handle, Supplier<CompletionStage<Result<T>>> call) {
    return refused.batches() == 0 ? call.get() : onInode(inodeOf(handle), call);
  }

  private long inodeOf(long handle) {
    OpenInode open = files.ofHandle(handle);
    return open == null ? lostHandles.getOrDefault(handle, 0L) : open.file().inode();
  }

  void inherited(long handle, long inode) {
    if (refused.isLost(inode)) {
      lostHandles.put(handle, inode);
    } else if (refused.isUnreported(inode)) {
      unreportedHandles.add(handle);
    }
  }

  void released(long handle) {
    if (refused.batches() != 0) {
      lostHandles.remove(handle);
      unreportedHandles.remove(handle);
    }
  }

  /** A close reports a refusal to a handle that was open at the time, and leaves it for fsync. */
  Result<Done> closed(long handle, Result<Done> result) {
    if (refused.batches() == 0) {
      return result;
    }
    long inode = inodeOf(handle);
    return refused.isLost(inode) || unreportedHandles.contains(handle)
        ? RejectedMetadataChangeTracker.error(inode)
        : result;
  }

  /** Marks the open handles of the files that a refusal has just affected. */
  void refused(Set<Long> inodes) {
    files.handles().stream()
        .filter(h -> inodes.contains(inodeOf(h)))
        .forEach(unreportedHandles::add);
  }

  Result<Done> fileSynced(long handle, Result<Done> result) {
    if (refused.batches() == 0) {
      return result;
    }
    long inode = inodeOf(handle);
    return inodeSynced(
        inode,
        unreportedHandles.remove(handle) ? RejectedMetadataChangeTracker.error(inode) : result);
  }

  Result<Done> inodeSynced(long inode, Result<Done> result) {
    return refused.takeUnreported(inode) || refused.isLost(inode)
        ? RejectedMetadataChangeTracker.error(inode)
        : result;
  }

  /** A sync of the whole volume reports each refusal once, and leaves the inodes' errors. */
  boolean takeVolumeRefusal() {
    boolean isNew = syncedBatches != refused.batches();
    syncedBatches = refused.batches();
    return isNew;
  }
}
