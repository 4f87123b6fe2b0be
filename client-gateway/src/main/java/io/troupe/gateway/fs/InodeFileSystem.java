package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;

import io.troupe.actors.access.PermissionBits;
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
import io.troupe.gateway.succession.Succession;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Asynchronous access to one volume by inode number. Every call returns at once; its stage
 * completes on a thread of the implementation (possibly before the call returns), never
 * exceptionally for an expected failure, and always within the configured request timeout. Sizes
 * and times include the writes that this client has not yet reported to the MRC.
 *
 * <p>Thread-safe. A segment that is passed in belongs to the call until its stage completes.
 */
public interface InodeFileSystem {
  /** Returns the clock that provides file timestamps. */
  default Clock clock() {
    return Clock.systemUTC();
  }

  /** Returns the delegations, for a caller that caches results. */
  default Delegations delegations() {
    return Delegations.NONE;
  }

  /** Returns the takeover interface; empty if no other process can continue this one's work. */
  default Optional<Succession> succession() {
    return Optional.empty();
  }

  /** Returns the root inode, which is a subdirectory if the key is restricted to one. */
  default long root() {
    return FileId.ROOT_INODE;
  }

  /**
   * Authorizes and audits an open. Must be called before a file or directory is opened for a user.
   *
   * @param rights a mask of {@link PermissionBits}
   */
  default CompletionStage<Result<Done>> mayOpen(long inode, int uid, int rights) {
    return done();
  }

  /** Whether this client's key is restricted, so that the cluster checks its permissions. */
  default boolean isRestricted() {
    return false;
  }

  /** Whether files that this user creates show that user as their owner, under the key's map. */
  default boolean ownsCreatedFiles(int uid) {
    return true;
  }

  /**
   * Distinguishes the inodes that have had this number, which must come from a lookup or a listing.
   * Only the numbers of files in snapshots are reused.
   */
  default long generation(long inode) {
    return 0;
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
   * Creates a regular file and opens it, or opens an existing one unless {@code exclusive}. A file
   * created as {@link Name#NONE} has no name until it is linked, and is otherwise deleted at its
   * last close.
   *
   * @param truncate whether to truncate an existing file to zero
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
   * Like {@link #truncate}, for a caller that has the file open for writing. The change may be
   * buffered like a {@link #write}, so that only an fsync makes it durable.
   */
  default CompletionStage<Result<Attributes>> truncateOpenFile(long inode, long sizeBytes) {
    return truncate(inode, sizeBytes);
  }

  /**
   * Opens a regular file. The caller must check permissions.
   *
   * @param truncate whether to truncate the file to zero before returning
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
   * Like {@link #read}, for up to 8 MiB and with read-ahead. The data includes this client's
   * earlier writes, but may predate another client's overwrite.
   *
   * @param stream any object that distinguishes the sequential readers of the handle
   */
  default CompletionStage<Result<Integer>> readStream(
      long handle, Object stream, long offset, MemorySegment destination) {
    return read(handle, offset, destination);
  }

  /** Frees the data that was read ahead for a stream. Releasing the handle does so too. */
  default void closeStream(long handle, Object stream) {}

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
   * Like {@link #write}, for a caller that syncs the file next, as with O_SYNC. It waits for the
   * OSDs as that fsync would. An OSD may sync a small write at once, which saves the fsync a round
   * trip.
   */
  default CompletionStage<Result<Integer>> writeBeforeSync(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return writeThrough(handle, offset, source, clearPrivileges);
  }

  /**
   * Appends the whole segment at the current end of the file. Appends of all clients never overlap,
   * and those of one client are applied in call order.
   *
   * @return the offset of the written data
   */
  CompletionStage<Result<Long>> append(long handle, MemorySegment source, boolean clearPrivileges);

  /**
   * Like {@link #append(long, MemorySegment, boolean)}, but the mode may allow the data to be
   * buffered.
   */
  default CompletionStage<Result<Long>> append(
      long handle, MemorySegment source, boolean clearPrivileges, WriteMode mode) {
    return append(handle, source, clearPrivileges);
  }

  /**
   * Flushes for a close: makes this client's writes to the file, and its size, as durable as an
   * acknowledged metadata change.
   */
  CompletionStage<Result<Done>> flush(long handle);

  /** Makes the file's data and metadata durable, including all earlier operations. */
  CompletionStage<Result<Done>> fsync(long handle);

  /** Makes the file's data and size durable, but not necessarily its times and other attributes. */
  default CompletionStage<Result<Done>> fdatasync(long handle) {
    return fsync(handle);
  }

  /** Makes the acknowledged changes of a directory's entries durable. */
  CompletionStage<Result<Done>> fsyncDirectory(long inode);

  /** Makes all data and metadata durable that were acknowledged to this client. */
  CompletionStage<Result<Done>> sync();

  /**
   * Grows whenever a {@link #sync} finds lost changes, which later syncs do not report again. A
   * sync that fails but keeps the changes does not count. Any thread may call this.
   */
  default long lossesFoundBySync() {
    return 0;
  }

  /** Whether this client holds acknowledged changes that it has yet to flush. Asks no server. */
  default CompletionStage<Boolean> hasUnflushedChanges() {
    return CompletableFuture.completedFuture(false);
  }

  /**
   * Flushes and releases the handle. If the flush fails, the handle is still released, and the
   * flush is retried in the background for some minutes.
   */
  CompletionStage<Result<Done>> release(long handle);

  /** Returns the file locks of all programs that use this client. */
  FileLocks locks();

  /**
   * Extends the file over the range, like fallocate(2); unwritten parts read as zeros. Fails with
   * ENOSPC if the growth exceeds the current free space. No disk space is reserved, because every
   * write allocates new blocks, even an overwrite.
   *
   * @param keepsSize whether to leave the size unchanged
   * @param clearPrivileges see {@link #write}
   */
  CompletionStage<Result<Done>> allocate(
      long handle, long offset, long length, boolean keepsSize, boolean clearPrivileges);

  /**
   * Zeroes the part of the range that lies within the file, and frees whole 4 KiB blocks. The file
   * does not grow. After a failure, parts of the range may be unchanged.
   *
   * @param clearPrivileges see {@link #write}
   */
  CompletionStage<Result<Done>> punch(
      long handle, long offset, long length, boolean clearPrivileges);

  /**
   * Copies a range durably on the server side, like copy_file_range(2). The copy may be short, but
   * is empty only at the end of the file.
   *
   * @return the number of bytes copied; EOPNOTSUPP if the caller must copy them itself
   */
  default CompletionStage<Result<Long>> copy(
      long from, long fromOffset, long to, long toOffset, long length) {
    return failed(Errno.EOPNOTSUPP);
  }

  /**
   * Finds the next hole or data at or after an offset, like lseek(2). The end of the file counts as
   * a hole, and holes may be reported as data.
   *
   * @return ENXIO beyond the end of the file, or if no data follows
   */
  CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole);

  /**
   * Returns the allocated size of a regular file; ETIMEDOUT if an OSD does not reply, EAGAIN while
   * writes to the file are buffered.
   */
  CompletionStage<Result<Long>> allocatedBytes(Attributes file);

  CompletionStage<Result<VolumeStatistics>> statistics();

  /** Returns the statistics as limited by the quotas that apply to the inode. */
  default CompletionStage<Result<VolumeStatistics>> statistics(long inode) {
    return statistics();
  }

  /**
   * Returns the text of {@code troupe info}: size, striping, replicas, and the objects on each OSD.
   */
  CompletionStage<Result<String>> describe(long inode);

  /**
   * Scrubs a file: reads its synced data from all replicas and repairs damaged ones. The request
   * timeout does not limit the total duration.
   */
  default CompletionStage<Result<CheckedContent>> check(long inode) {
    return failed(Errno.EOPNOTSUPP, "this file system has no replicas to verify");
  }

  /** Tells the file system its mount point, by which {@code troupe top} names it. */
  default void mountedAt(Path directory) {}
}
