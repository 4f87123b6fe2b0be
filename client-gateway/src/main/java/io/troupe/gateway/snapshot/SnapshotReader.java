package io.troupe.gateway.snapshot;

import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import java.lang.foreign.MemorySegment;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletionStage;
import java.util.stream.StreamSupport;

/**
 * Reads one snapshot in bulk, by inode number. Calls and iterators block, and throw {@link
 * FsException}; the error is ESTALE once the snapshot has been removed. Thread-safe, except for the
 * iterators.
 *
 * <p>The parameter {@code since} is the number of an older snapshot that still exists, or 0. With 0
 * a scan returns everything. Otherwise it returns what may differ between the two snapshots, at a
 * cost that depends only on the number of changes.
 */
public interface SnapshotReader {
  /**
   * An inode that a scan has found.
   *
   * @param mayBeWritten false if no object store has recorded a change of the file's data. A
   *     truncate may show only in the attributes
   */
  record ScannedInode(SnapshotInodeChange change, boolean mayBeWritten) {}

  SnapshotInfo info();

  /**
   * Returns the inodes from the given one on, in ascending order. Changes include those of the
   * file's data or extended attributes. While an object store is offline, a scan for changes first
   * reads all inodes, and fails with EIO if that store has data of one.
   */
  Iterator<SnapshotInodeChange> inodes(int since, long fromInode);

  /**
   * Like {@link #inodes}, and also tells which files the object stores know to be unchanged.
   *
   * @param allowsOffline whether the files on an offline store count as written, instead of failing
   *     the scan
   */
  default Iterator<ScannedInode> scanInodes(int since, long fromInode, boolean allowsOffline) {
    return StreamSupport.stream(
            Spliterators.spliteratorUnknownSize(inodes(since, fromInode), Spliterator.ORDERED),
            false)
        .map(change -> new ScannedInode(change, true))
        .iterator();
  }

  /**
   * Throws if the cluster or a store of the file's data is unreachable. Otherwise an EIO of the
   * file means damage, and not an outage.
   */
  default void requireOnline(SnapshotInode file) {}

  /** Whether a store of the file's data is known to be offline. Sends no request. */
  default boolean isOffline(SnapshotInode file) {
    return false;
  }

  /**
   * Returns the entries of the directories from the given one on, ordered by directory and cookie.
   */
  Iterator<SnapshotEntryChange> entries(int since, long fromDirectory);

  /** Returns an inode, or empty if the snapshot does not have it. */
  Optional<SnapshotInode> inode(long inode);

  /**
   * Returns the numbers of a regular file's objects, in ascending order. With {@code since} 0, all
   * other objects are holes. Otherwise all other objects have the same bytes in both snapshots, as
   * far as they lie within both sizes.
   */
  Iterator<Long> objects(SnapshotInode file, int since);

  /**
   * Reads a range of a regular file of up to 64 MiB, without blocking.
   *
   * @return the number of bytes, which is less than requested only at the end of the file
   */
  CompletionStage<Result<Integer>> read(SnapshotInode file, long offset, MemorySegment destination);

  /**
   * Reads up to 256 regular files of at most 64 KiB completely, with one request for each OSD. Does
   * not block.
   */
  List<CompletionStage<Result<byte[]>>> readSmallFiles(List<SnapshotInode> files);
}
