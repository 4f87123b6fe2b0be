package io.troupe.gateway.nio;

import io.troupe.gateway.fs.VolumeStatistics;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileOwnerAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reports a volume's space, which is that of all OSDs and is shared with other volumes. */
final class TroupeFileStore extends FileStore {
  private static final Set<Class<? extends FileAttributeView>> VIEWS =
      Set.of(
          BasicFileAttributeView.class,
          FileOwnerAttributeView.class,
          PosixFileAttributeView.class,
          UserDefinedFileAttributeView.class);

  private final TroupeFileSystem fs;

  TroupeFileStore(TroupeFileSystem fs) {
    this.fs = fs;
  }

  private VolumeStatistics statistics() throws IOException {
    return NioErrorMapper.value(fs.operations().inodes().statistics(), TroupePath.root(fs));
  }

  @Override
  public String name() {
    return fs.volume();
  }

  @Override
  public String type() {
    return TroupeFileSystemProvider.SCHEME;
  }

  @Override
  public boolean isReadOnly() {
    return fs.isReadOnly();
  }

  @Override
  public long getTotalSpace() throws IOException {
    return statistics().totalBytes();
  }

  @Override
  public long getUsableSpace() throws IOException {
    return statistics().freeBytes();
  }

  @Override
  public long getUnallocatedSpace() throws IOException {
    return statistics().freeBytes();
  }

  @Override
  public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
    return VIEWS.contains(type);
  }

  @Override
  public boolean supportsFileAttributeView(String name) {
    return NioNamedAttributeAccessor.VIEWS.contains(name);
  }

  @Override
  public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> type) {
    return null;
  }

  @Override
  public Object getAttribute(String attribute) throws IOException {
    return switch (attribute) {
      case "totalSpace" -> getTotalSpace();
      case "usableSpace" -> getUsableSpace();
      case "unallocatedSpace" -> getUnallocatedSpace();
      default ->
          throw new UnsupportedOperationException("unsupported file store attribute: " + attribute);
    };
  }

  @Override
  public boolean equals(@Nullable Object o) {
    return o instanceof TroupeFileStore s && s.fs == fs;
  }

  @Override
  public int hashCode() {
    return fs.hashCode();
  }

  @Override
  public String toString() {
    return fs.toString();
  }
}
