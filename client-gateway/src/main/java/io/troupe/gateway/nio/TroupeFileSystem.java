package io.troupe.gateway.nio;

import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.fs.InodeFileSystem;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/** A volume as a {@code java.nio.file} file system. */
final class TroupeFileSystem extends FileSystem {
  private final FileSystemProvider provider;
  private final Location location;
  private final Tree tree;
  private final Locks locks;

  /** The resources that this file system owns and closes. */
  private final Closeable resources;

  private final AtomicBoolean closed = new AtomicBoolean();
  private final Set<TroupeChannel> channels = ConcurrentHashMap.newKeySet();

  /** The streams that may have writes in flight, by inode. */
  private final Map<Long, Set<ChannelOutput>> outputs = new ConcurrentHashMap<>();

  TroupeFileSystem(
      FileSystemProvider provider,
      Location location,
      InodeFileSystem fs,
      Access access,
      Closeable resources) {
    this.provider = provider;
    this.location = location;
    this.tree = new Tree(fs, access, this::settle);
    this.locks = new Locks(fs);
    this.resources = resources;
  }

  /**
   * Returns the path-based operations.
   *
   * @throws ClosedFileSystemException after close
   */
  Tree tree() {
    if (closed.get()) {
      throw new ClosedFileSystemException();
    }
    return tree;
  }

  Locks locks() {
    return locks;
  }

  String volume() {
    return location.volume();
  }

  URI uri(TroupePath absolute) {
    return location.uri(absolute.bytes());
  }

  // ---- open files

  TroupeChannel open(TroupePath path, OpenMode mode, int permissions) throws IOException {
    TroupeChannel channel = new TroupeChannel(path, tree().open(path, mode, permissions), mode);
    channels.add(channel);
    if (closed.get()) {
      channel.close(); // the concurrent close may have missed it
      throw new ClosedFileSystemException();
    }
    return channel;
  }

  void closed(TroupeChannel channel) {
    channels.remove(channel);
  }

  ChannelOutput output(TroupeChannel channel, boolean append) throws IOException {
    return output(
        channel, append ? channel.file().appendingStream() : channel.file().outputStream(0));
  }

  /** Registers a stream, so that other users of the file wait for its writes. */
  ChannelOutput output(TroupeChannel channel, OutputStream out) {
    ChannelOutput output = new ChannelOutput(channel, out);
    outputs.compute(
        output.inode(),
        (inode, others) -> {
          Set<ChannelOutput> all = others == null ? ConcurrentHashMap.newKeySet() : others;
          all.add(output);
          return all;
        });
    return output;
  }

  /** Forgets a stream that has no more writes in flight. */
  void written(ChannelOutput output) {
    outputs.computeIfPresent(
        output.inode(),
        (inode, all) -> {
          all.remove(output);
          return all.isEmpty() ? null : all;
        });
  }

  /** Waits for all streams' writes to the inode. Failures are left to the streams' owners. */
  void settle(long inode) {
    for (ChannelOutput output : outputs.getOrDefault(inode, Set.of())) {
      try {
        output.settle();
      } catch (IOException e) {
        // The stream's next call reports the failure.
      }
    }
  }

  FileStat stat(TroupePath path, boolean follow) throws IOException {
    Attributes a = tree().existing(path, follow).there().orElseThrow();
    if (outputs.containsKey(a.inode())) {
      settle(a.inode());
      a = Failures.value(tree.inodes().getAttributes(a.inode()), path);
    }
    return new FileStat(location.toString(), a);
  }

  /** Flushes and closes all open files, and closes the client if this file system created it. */
  @Override
  public void close() throws IOException {
    if (closed.getAndSet(true)) {
      return;
    }
    List<Closeable> all = new ArrayList<>();
    outputs.values().forEach(all::addAll);
    all.addAll(channels);
    all.add(resources);
    IOException failure = null;
    for (Closeable c : all) {
      try {
        c.close();
      } catch (IOException e) {
        if (failure == null) {
          failure = e;
        } else {
          failure.addSuppressed(e);
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  @Override
  public boolean isOpen() {
    return !closed.get();
  }

  // ---- properties

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public boolean isReadOnly() {
    return tree.inodes().isReadOnly();
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return List.of(TroupePath.root(this));
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    return List.of(new VolumeStore(this));
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return NamedAttributes.VIEWS;
  }

  @Override
  public Path getPath(String first, String... more) {
    StringBuilder all = new StringBuilder(first);
    for (String next : more) {
      if (!next.isEmpty()) {
        all.append(all.isEmpty() ? "" : "/").append(next);
      }
    }
    return TroupePath.of(this, Text.bytes(all.toString()));
  }

  @Override
  public PathMatcher getPathMatcher(String syntaxAndPattern) {
    return Globs.matcher(syntaxAndPattern);
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    return new Principals();
  }

  @Override
  public WatchService newWatchService() {
    throw new UnsupportedOperationException("changes of a volume cannot be watched");
  }

  @Override
  public String toString() {
    return location.toString();
  }
}
