package io.troupe.gateway.nio;

import com.typesafe.config.Config;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.client.TroupeClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.LinkOption;
import java.nio.file.NotDirectoryException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileOwnerAttributeView;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.nio.file.spi.FileSystemProvider;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Makes volumes available through {@link Path}. {@code FileSystems.newFileSystem(URI, env)} opens a
 * volume by a URI such as {@code troupe://node1:7600/home}, {@code Path.of(URI)} returns a path in
 * an open volume, and closing the {@link FileSystem} releases its resources.
 *
 * <p>The map of {@code newFileSystem} accepts these keys:
 *
 * <ul>
 *   <li>{@value #CONFIG}: a {@link Config} that overrides the client's default settings.
 *   <li>{@value #CLIENT}: an existing {@link TroupeClient} to use; it stays open.
 *   <li>{@value #UID} and {@value #GID}: the numeric owner and group of new files; default 0.
 *   <li>{@value #UMASK}: the umask for new files; default 022.
 * </ul>
 */
public final class TroupeFileSystemProvider extends FileSystemProvider {
  /** The URI scheme. */
  public static final String SCHEME = "troupe";

  /** Key of the client's configuration. */
  public static final String CONFIG = "config";

  /** Key of an existing client. */
  public static final String CLIENT = "client";

  /** Key of the owner of new files. */
  public static final String UID = "uid";

  /** Key of the group of new files. */
  public static final String GID = "gid";

  /** Key of the umask. */
  public static final String UMASK = "umask";

  private static final int DEFAULT_FILE_MODE = 0666;
  private static final int DEFAULT_DIRECTORY_MODE = 0777;

  /** The open file systems. A value is empty while its file system is being opened. */
  private final Map<VolumeUri, Optional<TroupeFileSystem>> open = new HashMap<>();

  /** For {@link java.util.ServiceLoader}. */
  public TroupeFileSystemProvider() {}

  @Override
  public String getScheme() {
    return SCHEME;
  }

  // ---- file systems

  /** Opens a volume. Any path after the volume name is ignored. */
  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> env) throws IOException {
    VolumeUri volumeUri = VolumeUri.parse(uri).volumeUri();
    NioFileSystemOptions nioFileSystemOptions = NioFileSystemOptions.of(env);
    synchronized (open) {
      if (open.putIfAbsent(volumeUri, Optional.empty()) != null) {
        throw new FileSystemAlreadyExistsException(volumeUri.toString());
      }
    }
    TroupeFileSystem created = null;
    try {
      created = nioFileSystemOptions.open(this, volumeUri, () -> forget(volumeUri));
      return created;
    } finally {
      synchronized (open) {
        if (created == null) {
          open.remove(volumeUri);
        } else {
          open.put(volumeUri, Optional.of(created));
        }
      }
    }
  }

  private void forget(VolumeUri volumeUri) {
    synchronized (open) {
      open.remove(volumeUri);
    }
  }

  private TroupeFileSystem fileSystem(VolumeUri volumeUri) {
    synchronized (open) {
      return open.getOrDefault(volumeUri, Optional.empty())
          .orElseThrow(() -> new FileSystemNotFoundException(volumeUri.toString()));
    }
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    return fileSystem(VolumeUri.parse(uri).volumeUri());
  }

  @Override
  public Path getPath(URI uri) {
    VolumeUri.VolumeAndPath volumeAndPath = VolumeUri.parse(uri);
    return TroupePath.of(fileSystem(volumeAndPath.volumeUri()), volumeAndPath.path());
  }

  // ---- data

  private static TroupeFileChannel channel(
      Path path, NioOpenMode mode, FileAttribute<?>... attributes) throws IOException {
    TroupePath p = TroupePath.of(path);
    TroupeFileSystem fs = p.fileSystem();
    return fs.open(p, mode, fs.operations().creationDefaults().mode(DEFAULT_FILE_MODE, attributes));
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return channel(path, NioOpenMode.of(options), attributes);
  }

  @Override
  public FileChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return channel(path, NioOpenMode.of(options), attributes);
  }

  /** Without an executor, each operation runs on its own virtual thread. */
  @Override
  public AsynchronousFileChannel newAsynchronousFileChannel(
      Path path,
      Set<? extends OpenOption> options,
      @Nullable ExecutorService executor,
      FileAttribute<?>... attributes)
      throws IOException {
    if (options.contains(StandardOpenOption.APPEND)) {
      throw new UnsupportedOperationException("an asynchronous channel cannot APPEND");
    }
    NioOpenMode mode = NioOpenMode.of(options);
    Executor threads = executor != null ? executor : Thread::startVirtualThread;
    return new TroupeAsyncFileChannel(channel(path, mode, attributes), mode, threads);
  }

  @Override
  public InputStream newInputStream(Path path, OpenOption... options) throws IOException {
    NioOpenMode mode = NioOpenMode.of(new HashSet<>(List.of(options)));
    if (mode.write()) {
      throw new UnsupportedOperationException(
          "an input stream cannot be opened with WRITE or APPEND");
    }
    return new TroupeInputStream(channel(path, mode));
  }

  @Override
  public OutputStream newOutputStream(Path path, OpenOption... options) throws IOException {
    Set<OpenOption> all = new HashSet<>(List.of(options));
    if (all.isEmpty()) {
      all.add(StandardOpenOption.CREATE);
      all.add(StandardOpenOption.TRUNCATE_EXISTING);
    }
    if (all.contains(StandardOpenOption.READ)) {
      throw new IllegalArgumentException("an output stream cannot be opened with READ");
    }
    all.add(StandardOpenOption.WRITE);
    NioOpenMode mode = NioOpenMode.of(all);
    TroupeFileChannel channel = channel(path, mode);
    return mode.synced()
        ? Channels.newOutputStream(channel)
        : channel.path().fileSystem().output(channel, mode.append());
  }

  // ---- names

  private static NioPathOperations operations(Path path) {
    return TroupePath.of(path).fileSystem().operations();
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
    TroupePath path = TroupePath.of(directory);
    Attributes a = operations(path).attributes(path, true);
    if (!a.isDirectory()) {
      throw new NotDirectoryException(path.toString());
    }
    return new TroupeDirectoryStream(path, a.inode(), filter);
  }

  @Override
  public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
    NioPathOperations operations = operations(directory);
    operations.makeDirectory(
        TroupePath.of(directory),
        operations.creationDefaults().mode(DEFAULT_DIRECTORY_MODE, attributes));
  }

  @Override
  public void createSymbolicLink(Path link, Path target, FileAttribute<?>... attributes)
      throws IOException {
    if (attributes.length > 0) {
      throw new UnsupportedOperationException("a symbolic link cannot be created with attributes");
    }
    operations(link).makeSymlink(TroupePath.of(link), TroupePath.of(target).bytes());
  }

  @Override
  public void createLink(Path link, Path existing) throws IOException {
    operations(link).link(TroupePath.of(link), TroupePath.of(existing));
  }

  @Override
  public Path readSymbolicLink(Path link) throws IOException {
    return operations(link).readLink(TroupePath.of(link));
  }

  @Override
  public void delete(Path path) throws IOException {
    operations(path).delete(TroupePath.of(path));
  }

  @Override
  public void copy(Path source, Path target, CopyOption... options) throws IOException {
    CopyMoveOperation.copy(source, target, options);
  }

  @Override
  public void move(Path source, Path target, CopyOption... options) throws IOException {
    CopyMoveOperation.move(source, target, options);
  }

  // ---- attributes

  @Override
  public boolean isSameFile(Path path, Path other) throws IOException {
    if (path.equals(other)) {
      return true;
    }
    TroupePath p = TroupePath.of(path);
    return other instanceof TroupePath o
        && p.fileSystem() == o.fileSystem()
        && operations(p).attributes(p, true).inode() == operations(o).attributes(o, true).inode();
  }

  @Override
  public boolean isHidden(Path path) {
    Path name = path.getFileName();
    return name != null && name.toString().startsWith(".");
  }

  @Override
  public FileStore getFileStore(Path path) throws IOException {
    TroupePath p = TroupePath.of(path);
    Attributes unused = operations(p).attributes(p, true);
    return new TroupeFileStore(p.fileSystem());
  }

  /** Reports what an open would do: only a restricted key is refused reading or writing. */
  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    operations(path).checkAccess(TroupePath.of(path), List.of(modes));
  }

  @Override
  public <V extends FileAttributeView> @Nullable V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    TroupePath p = TroupePath.of(path);
    boolean follow = NioOpenMode.follows(options);
    if (type == BasicFileAttributeView.class) {
      return type.cast(new TroupeFileAttributeView("basic", p, follow));
    }
    if (type == PosixFileAttributeView.class) {
      return type.cast(new TroupeFileAttributeView("posix", p, follow));
    }
    if (type == FileOwnerAttributeView.class) {
      return type.cast(new TroupeFileAttributeView("owner", p, follow));
    }
    return type == UserDefinedFileAttributeView.class
        ? type.cast(new UserXattrView(p, follow))
        : null;
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    if (type != BasicFileAttributes.class && type != PosixFileAttributes.class) {
      throw new UnsupportedOperationException("unsupported file attributes type: " + type);
    }
    TroupePath p = TroupePath.of(path);
    return type.cast(p.fileSystem().stat(p, NioOpenMode.follows(options)));
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options)
      throws IOException {
    return NioNamedAttributeAccessor.read(
        TroupePath.of(path), attributes, NioOpenMode.follows(options));
  }

  @Override
  public void setAttribute(Path path, String attribute, Object value, LinkOption... options)
      throws IOException {
    NioNamedAttributeAccessor.set(
        TroupePath.of(path), attribute, value, NioOpenMode.follows(options));
  }
}
