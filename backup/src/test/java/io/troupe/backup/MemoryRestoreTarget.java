package io.troupe.backup;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.backup.restore.RestoreTarget;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.locks.FileLockBackend;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A new volume in memory, with the calls that a restore makes. Its client can crash: names and
 * attributes then survive, but data that was not synced reads as zeros.
 */
final class MemoryRestoreTarget implements RestoreTarget {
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

  private ClientLocks locks = new ClientLocks(FileLockBackend.LOCAL_ONLY, NO_DELAY);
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
    locks = new ClientLocks(FileLockBackend.LOCAL_ONLY, NO_DELAY);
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
    return (InodeFileSystem)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {InodeFileSystem.class},
            (_, method, args) -> {
              try {
                return switch (method.getName()) {
                  case "root" -> MemoryVolume.ROOT;
                  case "locks" -> locks;
                  default -> AsyncResultCombinators.ok(call(method.getName(), args));
                };
              } catch (FsException e) {
                return AsyncResultCombinators.failed(e.errno());
              }
            });
  }

  private synchronized Object call(String method, Object[] args) {
    calls++;
    if (callsLeft-- <= 0) {
      throw new FsException(Errno.EIO, "");
    }
    if (method.equals("sync")) {
      nodes.forEach(node -> node.synced = node.content);
      return Done.DONE;
    }
    long inode = (long) args[0];
    Node node = node(inode);
    return switch (method) {
      case "getAttributes" -> attributes(inode);
      case "lookup" -> attributes(found(node.entries.get((Name) args[1]), Errno.ENOENT));
      case "readDirectory" ->
          new DirectoryPage(
              node.entries.entrySet().stream()
                  .map(e -> new DirectoryEntry(e.getKey(), 1, attributes(e.getValue())))
                  .toList(),
              inode,
              true);
      case "makeDirectory" -> add(node, (Name) args[1], FileType.DIRECTORY.bits() | (int) args[2]);
      case "makeSymlink" -> {
        Attributes link = add(node, (Name) args[1], FileType.SYMLINK.bits() | 0777);
        node(link.inode()).content = (byte[]) args[2];
        yield link;
      }
      case "create" -> {
        Long existing = node.entries.get((Name) args[1]);
        Attributes file =
            existing != null && !(boolean) args[4]
                ? attributes(existing)
                : add(node, (Name) args[1], FileType.REGULAR.bits() | (int) args[2]);
        // Each handle is another lock owner, and has the inode number in its lower half.
        yield new OpenedFile(calls << 32 | file.inode(), file);
      }
      case "link" -> link(inode, node((long) args[1]), (Name) args[2]);
      case "unlink", "removeDirectory" -> {
        node(found(node.entries.remove((Name) args[1]), Errno.ENOENT)).links--;
        node.mtime = FileTime.EPOCH;
        yield Done.DONE;
      }
      case "write" -> {
        int offset = (int) (long) args[1];
        byte[] data = ((MemorySegment) args[2]).toArray(ValueLayout.JAVA_BYTE);
        node.content =
            Arrays.copyOf(node.content, Math.max(node.content.length, offset + data.length));
        System.arraycopy(data, 0, node.content, offset, data.length);
        writtenBytes += data.length;
        yield data.length;
      }
      case "truncate" -> {
        node.content = Arrays.copyOf(node.content, (int) (long) args[1]);
        yield attributes(inode);
      }
      case "setAttributes" -> {
        AttributeChange change = (AttributeChange) args[1];
        change.mode().ifPresent(m -> node.mode = (node.mode & ~FileType.PERMISSION_MASK) | m);
        node.uid = change.uid().orElseThrow();
        node.gid = change.gid().orElseThrow();
        node.atime = change.atime().orElseThrow();
        node.mtime = change.mtime().orElseThrow();
        yield attributes(inode);
      }
      case "getXattr" -> found(node.xattrs.get((Name) args[1]), Errno.ENODATA);
      case "removeXattr" -> {
        var unused = found(node.xattrs.remove((Name) args[1]), Errno.ENODATA);
        yield Done.DONE;
      }
      case "setXattr" -> {
        node.xattrs.put((Name) args[1], (byte[]) args[2]);
        yield Done.DONE;
      }
      case "release" -> Done.DONE;
      default -> throw new UnsupportedOperationException(method);
    };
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
    return link(nodes.size() - 1, parent, name);
  }

  private Attributes link(long inode, Node parent, Name name) {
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
