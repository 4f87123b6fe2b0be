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
  private final VolumeUri volumeUri;
  private final NioPathOperations operations;
  private final NioFileLockTable nioFileLockTable;

  /** The resources that this file system owns and closes. */
  private final Closeable resources;

  private final AtomicBoolean closed = new AtomicBoolean();
  private final Set<TroupeFileChannel> channels = ConcurrentHashMap.newKeySet();

  /** The streams that may have writes in flight, by inode. */
  private final Map<Long, Set<TroupeOutputStream>> outputs = new ConcurrentHashMap<>();

  TroupeFileSystem(
      FileSystemProvider provider,
      VolumeUri volumeUri,
      InodeFileSystem fs,
      FileCreationDefaults fileCreationDefaults,
      Closeable resources) {
    this.provider = provider;
    this.volumeUri = volumeUri;
    this.operations = new NioPathOperations(fs, fileCreationDefaults, this::awaitWrites);
    this.nioFileLockTable = new NioFileLockTable(fs);
    this.resources = resources;
  }

  /**
   * Returns the path-based operations.
   *
   * @throws ClosedFileSystemException after close
   */
  NioPathOperations operations() {
    if (closed.get()) {
      throw new ClosedFileSystemException();
    }
    return operations;
  }

  NioFileLockTable locks() {
    return nioFileLockTable;
  }

  String volume() {
    return volumeUri.volume();
  }

  URI uri(TroupePath absolute) {
    return volumeUri.uri(absolute.bytes());
  }

  // ---- open files

  TroupeFileChannel open(TroupePath path, NioOpenMode mode, int permissions) throws IOException {
    TroupeFileChannel channel =
        new TroupeFileChannel(
            path, operations.inodes(), operations().open(path, mode, permissions), mode);
    channels.add(channel);
    if (closed.get()) {
      channel.close(); // the concurrent close may have missed it
      throw new ClosedFileSystemException();
    }
    return channel;
  }

  void unregisterChannel(TroupeFileChannel channel) {
    channels.remove(channel);
  }

  TroupeOutputStream output(TroupeFileChannel channel, boolean append) throws IOException {
    return output(
        channel, append ? channel.file().appendingStream() : channel.file().outputStream(0));
  }

  /** Registers a stream, so that other users of the file wait for its writes. */
  TroupeOutputStream output(TroupeFileChannel channel, OutputStream out) {
    TroupeOutputStream output = new TroupeOutputStream(channel, out);
    outputs.compute(
        output.inode(),
        (inode, others) -> {
          Set<TroupeOutputStream> all = others == null ? ConcurrentHashMap.newKeySet() : others;
          all.add(output);
          return all;
        });
    return output;
  }

  /** Forgets a stream that has no more writes in flight. */
  void unregisterOutput(TroupeOutputStream output) {
    outputs.computeIfPresent(
        output.inode(),
        (inode, all) -> {
          all.remove(output);
          return all.isEmpty() ? null : all;
        });
  }

  /** Waits for all streams' writes to the inode. Failures are left to the streams' owners. */
  void awaitWrites(long inode) {
    for (TroupeOutputStream output : outputs.getOrDefault(inode, Set.of())) {
      try {
        output.awaitWrites();
      } catch (IOException e) {
        // The stream's next call reports the failure.
      }
    }
  }

  TroupeFileAttributes stat(TroupePath path, boolean follow) throws IOException {
    Attributes a = operations().existing(path, follow).attributes().orElseThrow();
    if (outputs.containsKey(a.inode())) {
      awaitWrites(a.inode());
      a = NioErrorMapper.value(operations.inodes().getAttributes(a.inode()), path);
    }
    return new TroupeFileAttributes(volumeUri.toString(), a);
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
    return operations.inodes().isReadOnly();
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
    return List.of(new TroupeFileStore(this));
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return NioNamedAttributeAccessor.VIEWS;
  }

  @Override
  public Path getPath(String first, String... more) {
    StringBuilder all = new StringBuilder(first);
    for (String next : more) {
      if (!next.isEmpty()) {
        all.append(all.isEmpty() ? "" : "/").append(next);
      }
    }
    return TroupePath.of(this, PathStringCodec.encode(all.toString()));
  }

  @Override
  public PathMatcher getPathMatcher(String syntaxAndPattern) {
    return PathMatcherFactory.matcher(syntaxAndPattern);
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    return new NumericPrincipalLookup();
  }

  @Override
  public WatchService newWatchService() {
    throw new UnsupportedOperationException(
        "WatchService is not supported; use TroupeVolume.watch instead");
  }

  @Override
  public String toString() {
    return volumeUri.toString();
  }
}
