package io.troupe.gateway.fs;

import io.troupe.actors.access.Rights;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.succession.Succession;
import java.lang.foreign.MemorySegment;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One volume, by inode number, asynchronous. Every call returns at once; its stage completes on a
 * thread of the implementation (possibly before the call returns), never exceptionally for an
 * expected failure, and always within the configured request timeout. Sizes and times include what
 * this client has written and not yet reported to the MRC.
 *
 * <p>Safe for use by many threads. Segments handed in belong to the call until its stage completes.
 */
public interface InodeFileSystem {
  /** The time that files get here for what is done now. */
  default Clock clock() {
    return Clock.systemUTC();
  }

  /** For who keeps what this answers. */
  default Delegations delegations() {
    return Delegations.NONE;
  }

  /** Empty where no other process can go on for this one. */
  default Optional<Succession> succession() {
    return Optional.empty();
  }

  /** Where paths begin: a key may be for one directory of a volume. */
  default long root() {
    return FileId.ROOT_INODE;
  }

  /**
   * To be asked before a file or directory is opened for a user: the cluster may refuse that, or
   * want to know.
   *
   * @param rights of {@link Rights}
   */
  default CompletionStage<Result<Done>> mayOpen(long inode, int uid, int rights) {
    return CompletableFuture.completedFuture(Result.ok(Done.DONE));
  }

  /** Whether this client's key is restricted, so that the cluster checks its permissions. */
  default boolean isRestricted() {
    return false;
  }

  /** Whether files that this user creates show that user as their owner, under the key's map. */
  default boolean ownsCreatedFiles(int uid) {
    return true;
  }

  /** Whether this client's key forbids all changes. */
  default boolean isReadOnly() {
    return false;
  }

  CompletionStage<Result<Attributes>> lookup(long parent, Name name);

  CompletionStage<Result<Attributes>> getAttributes(long inode);

  /**
   * A page of a listing.
   *
   * @param afterCookie 0, or the cookie of the last entry seen
   * @param maxEntries 1..4096
   */
  CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries);

  CompletionStage<Result<byte[]>> readLink(long inode);

  CompletionStage<Result<byte[]>> getXattr(long inode, Name name);

  CompletionStage<Result<List<Name>>> listXattrs(long inode);

  CompletionStage<Result<Done>> setXattr(long inode, Name name, byte[] value, XattrMode mode);

  CompletionStage<Result<Done>> removeXattr(long inode, Name name);

  /**
   * Creates a regular file and opens it; opens the one that is there unless {@code exclusive}. One
   * that is called {@link Name#NONE} has no name before it is linked, and goes with its last close.
   *
   * @param truncate the one that is there is cut to nothing
   */
  CompletionStage<Result<OpenedFile>> create(
      long parent, Name name, int mode, Caller caller, boolean exclusive, boolean truncate);

  CompletionStage<Result<Attributes>> makeNode(
      long parent, Name name, int mode, int rdev, Caller caller);

  CompletionStage<Result<Attributes>> makeDirectory(
      long parent, Name name, int mode, Caller caller);

  CompletionStage<Result<Attributes>> makeSymlink(
      long parent, Name name, byte[] target, Caller caller);

  CompletionStage<Result<Attributes>> link(long inode, long newParent, Name newName);

  CompletionStage<Result<Done>> unlink(long parent, Name name);

  CompletionStage<Result<Done>> removeDirectory(long parent, Name name);

  CompletionStage<Result<Done>> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode);

  CompletionStage<Result<Attributes>> setAttributes(long inode, AttributeChange change);

  CompletionStage<Result<Attributes>> truncate(long inode, long sizeBytes);

  /**
   * Opens a regular file; permissions are the caller's to check.
   *
   * @param truncate cut it to nothing before the answer
   */
  CompletionStage<Result<OpenedFile>> open(long inode, boolean truncate);

  /**
   * Reads into the segment from its start.
   *
   * @param handle of {@link OpenedFile}
   * @return number of bytes, less than the segment's length only at the end of the file
   */
  CompletionStage<Result<Integer>> read(long handle, long offset, MemorySegment destination);

  /**
   * Returns the whole content of a small file, if it has been prefetched and is still current. This
   * counts as a read for further prefetching, and never waits.
   */
  default Optional<MemorySegment> prefetched(long handle) {
    return Optional.empty();
  }

  /**
   * Writes the whole segment, or fails; after a failure the range holds old or new bytes. A mount
   * may buffer the write; the next write, flush or fsync of the file then reports a failure.
   *
   * @param clearPrivileges the write takes set-user-id and set-group-id away
   * @return the segment's length
   */
  CompletionStage<Result<Integer>> write(
      long handle, long offset, MemorySegment source, boolean clearPrivileges);

  /** Like {@link #write}, but never buffered: the OSDs have the data when the stage completes. */
  default CompletionStage<Result<Integer>> writeThrough(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return write(handle, offset, source, clearPrivileges);
  }

  /**
   * Writes the whole segment behind the end of the file, wherever that is by then: no other append
   * to the file, by whatever client, gets the same place or a part of it. Those of one client
   * follow each other in the order of the calls.
   *
   * @return the offset at which it was written
   */
  CompletionStage<Result<Long>> append(long handle, MemorySegment source, boolean clearPrivileges);

  /**
   * What close waits for: all writes of this client to the file, and its size, are as durable as
   * any change of metadata that is acknowledged.
   */
  CompletionStage<Result<Done>> flush(long handle);

  /** The file's content and metadata are durable, with all that was done before. */
  CompletionStage<Result<Done>> fsync(long handle);

  /** The file's data and size are durable; its times and other attributes may not be. */
  default CompletionStage<Result<Done>> fdatasync(long handle) {
    return fsync(handle);
  }

  /** What was acknowledged of a directory's entries is durable. */
  CompletionStage<Result<Done>> fsyncDirectory(long inode);

  /** All that was acknowledged to this client is durable, content and metadata. */
  CompletionStage<Result<Done>> sync();

  /**
   * Flushes and gives the handle back. Where the flush fails the handle is gone all the same; what
   * was not flushed is tried again in the background for some minutes.
   */
  CompletionStage<Result<Done>> release(long handle);

  /** The locks of its files, by whatever program of this client. */
  ClientLocks locks();

  /**
   * As fallocate(2): the file reaches over the range then, and what was never written there is
   * zeros. ENOSPC where there is no room now for what it grows by. Nothing is kept free for it:
   * each write takes new room, also over what is there.
   *
   * @param keepsSize the file does not grow
   * @param clearPrivileges as by a write
   */
  CompletionStage<Result<Done>> allocate(
      long handle, long offset, long length, boolean keepsSize, boolean clearPrivileges);

  /**
   * The range reads as zeros then, as far as the file reaches; it does not grow. Whole blocks of 4
   * KiB give their space back. After a failure some of it may be as it was.
   *
   * @param clearPrivileges as by a write
   */
  CompletionStage<Result<Done>> punch(
      long handle, long offset, long length, boolean clearPrivileges);

  /**
   * Has the cluster copy a range, as copy_file_range(2): it is durable then. Perhaps less is copied
   * than is asked for; nothing only at the end of the file.
   *
   * @return how many bytes; EOPNOTSUPP where the caller is to copy them itself
   */
  default CompletionStage<Result<Long>> copy(
      long from, long fromOffset, long to, long toOffset, long length) {
    return CompletableFuture.completedFuture(Result.failed(Errno.EOPNOTSUPP));
  }

  /**
   * The next hole, or the next content, at or behind an offset, as lseek(2) has it. The end of the
   * file is a hole; holes may be taken for content.
   *
   * @return ENXIO behind the end, and where no content follows
   */
  CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole);

  /**
   * How much space a regular file takes; ETIMEDOUT if an OSD is silent, EAGAIN while writes to the
   * file are buffered.
   */
  CompletionStage<Result<Long>> allocatedBytes(Attributes file);

  CompletionStage<Result<VolumeStatistics>> statistics();

  /** The same where that inode lies, within the quotas around it. */
  default CompletionStage<Result<VolumeStatistics>> statistics(long inode) {
    return statistics();
  }

  /** What {@code troupe info} prints of an inode: size, striping, replicas, objects on each OSD. */
  CompletionStage<Result<String>> describe(long inode);

  /**
   * Reads the content of an inode from the disks of all OSDs that have it, as far as it was synced,
   * and mends what is damaged in some copies. Takes as long as that takes.
   */
  default CompletionStage<Result<CheckedContent>> check(long inode) {
    return CompletableFuture.completedFuture(
        Result.failed(Errno.EOPNOTSUPP, "there are no copies to be checked"));
  }
}
