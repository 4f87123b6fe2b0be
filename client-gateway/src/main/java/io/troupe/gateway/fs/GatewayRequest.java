package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.Name;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.succession.Succession;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The requests that a {@link VolumeGatewayActor} answers. {@link InodeFileSystem} and {@link
 * VolumeFileSystem} document the operations.
 *
 * @param <T> the value of a successful reply
 */
sealed interface GatewayRequest<T> {
  /** Reads the metadata of a live inode, or of one in a snapshot. */
  sealed interface InodeRead<T> extends GatewayRequest<T> {}

  record Lookup(long parent, Name name) implements InodeRead<Attributes> {}

  record GetAttributes(long inode) implements InodeRead<Attributes> {}

  record ReadDirectory(long inode, long afterCookie, int maxEntries)
      implements InodeRead<DirectoryPage> {}

  record ReadDirectoryByName(long inode, Name from, int maxEntries)
      implements InodeRead<DirectoryPage> {}

  record ReadLink(long inode) implements InodeRead<byte[]> {}

  record GetXattr(long inode, Name name) implements InodeRead<byte[]> {}

  record ListXattrs(long inode) implements InodeRead<List<Name>> {}

  record MayOpen(long inode, int uid, int rights) implements InodeRead<Done> {}

  record Describe(long inode) implements InodeRead<String> {}

  record GetNewFileRedundancy(long directory) implements InodeRead<Integer> {}

  record Open(long inode) implements InodeRead<OpenedFile> {}

  record Fetch(long directory, Name name, int uid, Name xattr, int maxBytes)
      implements InodeRead<FetchedFile> {}

  record GetAllocatedBytes(Attributes file) implements InodeRead<Long> {}

  /** Changes names or attributes. A snapshot that is being taken holds it back. */
  sealed interface InodeChange<T> extends GatewayRequest<T> {}

  record Create(
      long parent, Name name, int mode, Caller caller, boolean exclusive, boolean truncate)
      implements InodeChange<OpenedFile> {}

  record MakeNode(long parent, Name name, int mode, int rdev, Caller caller)
      implements InodeChange<Attributes> {}

  record MakeDirectory(long parent, Name name, int mode, Caller caller)
      implements InodeChange<Attributes> {}

  record MakeSymlink(long parent, Name name, byte[] target, Caller caller)
      implements InodeChange<Attributes> {}

  record Link(long inode, long newParent, Name newName, Optional<ExpectedInode> replaces)
      implements InodeChange<Attributes> {}

  record Unlink(long parent, Name name) implements InodeChange<Done> {}

  record RemoveDirectory(long parent, Name name, Optional<ExpectedInode> expected)
      implements InodeChange<Done> {}

  record Rename(long parent, Name name, long newParent, Name newName, RenameMode mode)
      implements InodeChange<Done> {}

  record SetAttributes(long inode, AttributeChange change) implements InodeChange<Attributes> {}

  record ReportNoGaps(Attributes file) implements InodeChange<Attributes> {}

  record SetXattr(long inode, Name name, byte[] value, XattrMode mode)
      implements InodeChange<Done> {}

  record RemoveXattr(long inode, Name name) implements InodeChange<Done> {}

  record Truncate(long inode, long sizeBytes, boolean isByWriter)
      implements InodeChange<Attributes> {}

  record OpenTruncated(long inode) implements InodeChange<OpenedFile> {}

  /** Reads through a handle. */
  sealed interface DataRead<T> extends GatewayRequest<T> {}

  record Read(long handle, long offset, MemorySegment destination) implements DataRead<Integer> {}

  record ReadStream(long handle, Object stream, long offset, MemorySegment destination)
      implements DataRead<Integer> {}

  record Seek(long handle, long offset, boolean hole) implements DataRead<Long> {}

  record HasHoles(long handle) implements DataRead<Boolean> {}

  /** Changes data through a handle. A snapshot that is being taken holds it back. */
  sealed interface DataChange<T> extends GatewayRequest<T> {}

  record Write(
      long handle, long offset, MemorySegment source, boolean clearPrivileges, WriteMode mode)
      implements DataChange<Integer> {}

  record Append(long handle, MemorySegment source, boolean clearPrivileges, WriteMode mode)
      implements DataChange<Long> {}

  record Allocate(long handle, long offset, long length, boolean keepsSize, boolean clearPrivileges)
      implements DataChange<Done> {}

  record Punch(long handle, long offset, long length, boolean clearPrivileges)
      implements DataChange<Done> {}

  record Copy(long from, long fromOffset, long to, long toOffset, long length)
      implements DataChange<Long> {}

  /** Sends earlier changes to the servers, or to their disks. */
  sealed interface Sync extends GatewayRequest<Done> {}

  record Flush(long handle) implements Sync {}

  record Release(long handle) implements Sync {}

  record SyncFile(long handle, FlushDurabilityLevel level) implements Sync {}

  record SyncDirectory(long inode) implements Sync {}

  record SyncVolume() implements Sync {}

  record SyncData() implements Sync {}

  record SyncMetadata() implements Sync {}

  /** An operation of {@link FileLocks}. */
  sealed interface Locking<T> extends GatewayRequest<T> {}

  record SetLock(long inode, Lock lock, boolean waits, long request) implements Locking<Boolean> {}

  record CancelLock(long request) implements Locking<Done> {}

  record FindConflict(long inode, Lock lock) implements Locking<Optional<Lock>> {}

  record Unlock(long inode, LockOwner owner, long start, long end) implements Locking<Done> {}

  record UnlockHandle(long inode, long handle) implements Locking<Done> {}

  record DropLocks() implements Locking<Done> {}

  /** Concerns the volume, the session, or the {@link Succession} of mount processes. */
  sealed interface Control<T> extends GatewayRequest<T> {}

  record GetStatistics(long inode) implements Control<VolumeStatistics> {}

  record Scrub(long inode) implements Control<CheckedContent> {}

  record PrepareReplicas(int copies, int width) implements Control<Done> {}

  record SetReplicas(long inode, int copies) implements Control<ReplicasStatus> {}

  record EndSession() implements Control<Done> {}

  record HasUnflushedChanges() implements Control<Boolean> {}

  record HasReportedOpens() implements Control<Boolean> {}

  record IsDone() implements Control<Boolean> {}

  record RecoverDeadMounts() implements Control<Done> {}

  record PrepareTakeover() implements Control<Done> {}

  record TakeOver(
      Succession.Identity dead,
      List<Succession.Inherited> handles,
      Map<Long, List<Lock>> locks,
      Duration cachesExpireIn)
      implements Control<List<Long>> {}
}
