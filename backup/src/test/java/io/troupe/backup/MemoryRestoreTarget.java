package io.troupe.backup;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.backup.restore.RestoreTarget;
import io.troupe.gateway.fs.FileLocks;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A new volume in memory, with the calls that a restore makes. Its client can crash: names and
 * attributes then survive, but data that was not synced reads as zeros.
 */
final class MemoryRestoreTarget implements RestoreTarget, RestoreOnlyFileSystem {
  private static final class Node {
    final Map<Name, Long> entries = new TreeMap<>();
    final Map<Name, byte[]> xattrs = new TreeMap<>();
    int mode;
    int links;
    int uid;
    int gid;
    FileTime atime = FileTime.EPOCH;
    FileTime mtime = FileTime.EPOCH;
    byte[] content = new byte[0];
    byte[] synced = content;
  }

  /** Ends the grace period of a conflicting lock at once. */
  private static final Timer NO_DELAY =
      new Timer() {
        @Override
        public long nanos() {
          return 0;
        }

        @Override
        public void after(Duration delay, Runnable action) {
          action.run();
        }
      };

  /** The index is the inode number. */
  private final List<Node> nodes = new ArrayList<>(List.of(new Node(), new Node()));

  private FileLocks locks = FileLocks.localOnly(NO_DELAY);
  private Name snapshotDirectory = SnapshotInodeNumbers.DIRECTORY_NAME;
  private long callsLeft = Long.MAX_VALUE;
  private long calls;
  private long writtenBytes;

  MemoryRestoreTarget() {
    node(MemoryVolume.ROOT).mode = FileType.DIRECTORY.bits();
    node(MemoryVolume.ROOT).links = 2;
  }

  /** Lets this many further calls succeed. */
  synchronized void failAfter(long count) {
    callsLeft = count;
  }

  /** Replaces a failed client by a new one. */
  synchronized void crash() {
    callsLeft = Long.MAX_VALUE;
    locks = FileLocks.localOnly(NO_DELAY);
    nodes.stream()
        .filter(node -> (node.mode & ~FileType.PERMISSION_MASK) == FileType.REGULAR.bits())
        .forEach(node -> node.content = Arrays.copyOf(node.synced, node.content.length));
  }

  synchronized void chmodRoot(int permissions) {
    node(MemoryVolume.ROOT).mode = FileType.DIRECTORY.bits() | permissions;
  }

  synchronized long calls() {
    return calls;
  }

  synchronized long writtenBytes() {
    return writtenBytes;
  }

  @Override
  public InodeFileSystem fileSystem() {
    return this;
  }

  @Override
  public synchronized FileLocks locks() {
    return locks;
  }

  private synchronized <T> CompletionStage<Result<T>> call(Supplier<T> operation) {
    calls++;
    if (callsLeft-- <= 0) {
      return AsyncResultCombinators.failed(Errno.EIO);
    }
    try {
      return AsyncResultCombinators.ok(operation.get());
    } catch (FsException e) {
      return AsyncResultCombinators.failed(e.errno());
    }
  }

  @Override
  public CompletionStage<Result<Done>> sync() {
    return call(
        () -> {
          nodes.forEach(node -> node.synced = node.content);
          return Done.DONE;
        });
  }

  @Override
  public CompletionStage<Result<Attributes>> getAttributes(long inode) {
    return call(() -> attributes(inode));
  }

  @Override
  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    return call(() -> attributes(found(node(parent).entries.get(name), Errno.ENOENT)));
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    return call(
        () ->
            new DirectoryPage(
                node(inode).entries.entrySet().stream()
                    .map(e -> new DirectoryEntry(e.getKey(), 1, attributes(e.getValue())))
                    .toList(),
                inode,
                true));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeDirectory(
      long parent, Name name, int mode, Caller caller) {
    return call(() -> add(node(parent), name, FileType.DIRECTORY.bits() | mode));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeSymlink(
      long parent, Name name, byte[] target, Caller caller) {
    return call(
        () -> {
          Attributes link = add(node(parent), name, FileType.SYMLINK.bits() | 0777);
          node(link.inode()).content = target;
          return link;
        });
  }

  @Override
  public CompletionStage<Result<OpenedFile>> create(
      long parent, Name name, int mode, Caller caller, boolean exclusive, boolean truncate) {
    return call(
        () -> {
          Long existing = node(parent).entries.get(name);
          Attributes file =
              existing != null && !exclusive
                  ? attributes(existing)
                  : add(node(parent), name, FileType.REGULAR.bits() | mode);
          // Each handle is another lock owner, and has the inode number in its lower half.
          return new OpenedFile(calls << 32 | file.inode(), file);
        });
  }

  @Override
  public CompletionStage<Result<Attributes>> link(long inode, long newParent, Name newName) {
    return call(() -> addEntry(inode, node(newParent), newName));
  }

  @Override
  public CompletionStage<Result<Done>> unlink(long parent, Name name) {
    return call(() -> removeEntry(node(parent), name));
  }

  @Override
  public CompletionStage<Result<Done>> removeDirectory(long parent, Name name) {
    return call(() -> removeEntry(node(parent), name));
  }

  @Override
  public CompletionStage<Result<Integer>> write(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return call(
        () -> {
          Node node = node(handle);
          byte[] data = source.toArray(ValueLayout.JAVA_BYTE);
          node.content =
              Arrays.copyOf(
                  node.content, Math.max(node.content.length, (int) offset + data.length));
          System.arraycopy(data, 0, node.content, (int) offset, data.length);
          writtenBytes += data.length;
          return data.length;
        });
  }

  @Override
  public CompletionStage<Result<Attributes>> truncate(long inode, long sizeBytes) {
    return call(
        () -> {
          node(inode).content = Arrays.copyOf(node(inode).content, (int) sizeBytes);
          return attributes(inode);
        });
  }

  @Override
  public CompletionStage<Result<Attributes>> setAttributes(long inode, AttributeChange change) {
    return call(
        () -> {
          Node node = node(inode);
          change.mode().ifPresent(m -> node.mode = (node.mode & ~FileType.PERMISSION_MASK) | m);
          node.uid = change.uid().orElseThrow();
          node.gid = change.gid().orElseThrow();
          node.atime = change.atime().orElseThrow();
          node.mtime = change.mtime().orElseThrow();
          return attributes(inode);
        });
  }

  @Override
  public CompletionStage<Result<byte[]>> getXattr(long inode, Name name) {
    return call(() -> found(node(inode).xattrs.get(name), Errno.ENODATA));
  }

  @Override
  public CompletionStage<Result<Done>> removeXattr(long inode, Name name) {
    return call(
        () -> {
          var unused = found(node(inode).xattrs.remove(name), Errno.ENODATA);
          return Done.DONE;
        });
  }

  @Override
  public CompletionStage<Result<Done>> setXattr(
      long inode, Name name, byte[] value, XattrMode mode) {
    return call(
        () -> {
          node(inode).xattrs.put(name, value);
          return Done.DONE;
        });
  }

  @Override
  public CompletionStage<Result<Done>> release(long handle) {
    return call(() -> Done.DONE);
  }

  private static <T> T found(@Nullable T value, Errno otherwise) {
    return Optional.ofNullable(value).orElseThrow(() -> new FsException(otherwise, ""));
  }

  private Node node(long inode) {
    return nodes.get((int) inode);
  }

  private Attributes add(Node parent, Name name, int mode) {
    Node node = new Node();
    node.mode = mode;
    Optional.ofNullable(parent.xattrs.get(Acl.DEFAULT))
        .ifPresent(acl -> node.xattrs.put(Acl.ACCESS, acl));
    nodes.add(node);
    return addEntry(nodes.size() - 1, parent, name);
  }

  private Done removeEntry(Node parent, Name name) {
    node(found(parent.entries.remove(name), Errno.ENOENT)).links--;
    parent.mtime = FileTime.EPOCH;
    return Done.DONE;
  }

  private Attributes addEntry(long inode, Node parent, Name name) {
    if (name.equals(snapshotDirectory) || parent.entries.putIfAbsent(name, inode) != null) {
      throw new FsException(Errno.EEXIST, "");
    }
    parent.mtime = FileTime.EPOCH;
    node(inode).links++;
    return attributes(inode);
  }

  private Attributes attributes(long inode) {
    Node n = node(inode);
    return new Attributes(
        inode, n.mode, n.links, n.uid, n.gid, 0, n.content.length, 0, n.atime, n.mtime, n.mtime);
  }

  /** Describes each path, as {@link MemoryVolume#tree} does. */
  synchronized Map<String, String> tree() {
    Map<String, String> tree = new TreeMap<>();
    describe(MemoryVolume.ROOT, "", tree);
    return tree;
  }

  private void describe(long inode, String path, Map<String, String> tree) {
    Node node = node(inode);
    tree.put(
        path,
        MemoryVolume.describe(
            attributes(inode),
            node.content,
            node.xattrs.entrySet().stream()
                .map(xattr -> new SnapshotInode.Xattr(xattr.getKey(), xattr.getValue()))
                .toList()));
    node.entries.forEach((name, child) -> describe(child, path + "/" + name, tree));
  }

  synchronized long inodeOf(String path) {
    long inode = MemoryVolume.ROOT;
    for (String name : path.substring(1).split("/", -1)) {
      inode = Objects.requireNonNull(node(inode).entries.get(Name.of(name)));
    }
    return inode;
  }

  @Override
  public void setNewFileReplicas(long directory, int replicas) {}

  synchronized Name snapshotDirectory() {
    return snapshotDirectory;
  }

  @Override
  public synchronized void setSnapshotDirectory(String name) {
    snapshotDirectory = Name.of(name);
  }

  @Override
  public void setQuota(Account account, Amount limit) {}
}
