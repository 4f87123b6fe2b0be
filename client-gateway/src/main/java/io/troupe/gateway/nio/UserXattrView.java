package io.troupe.gateway.nio;

import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.fs.InodeFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.Arrays;
import java.util.List;

/** A view of the extended attributes in the {@code user.} namespace, without that prefix. */
record UserXattrView(TroupePath path, boolean follow) implements UserDefinedFileAttributeView {
  private static final byte[] PREFIX = {'u', 's', 'e', 'r', '.'};

  private InodeFileSystem inodes() {
    return path.fileSystem().operations().inodes();
  }

  private long inode() throws IOException {
    return path.fileSystem().operations().attributes(path, follow).inode();
  }

  private static Name withPrefix(String name) {
    byte[] bytes = PathStringCodec.encode(name);
    byte[] full = Arrays.copyOf(PREFIX, PREFIX.length + bytes.length);
    System.arraycopy(bytes, 0, full, PREFIX.length, bytes.length);
    return Name.of(full);
  }

  private static boolean hasUserPrefix(Name name) {
    return name.length() > PREFIX.length
        && Arrays.equals(name.bytes(), 0, PREFIX.length, PREFIX, 0, PREFIX.length);
  }

  @Override
  public String name() {
    return "user";
  }

  @Override
  public List<String> list() throws IOException {
    return NioErrorMapper.value(inodes().listXattrs(inode()), path).stream()
        .filter(UserXattrView::hasUserPrefix)
        .map(n -> PathStringCodec.decode(Arrays.copyOfRange(n.bytes(), PREFIX.length, n.length())))
        .toList();
  }

  byte[] value(String name) throws IOException {
    return NioErrorMapper.value(inodes().getXattr(inode(), withPrefix(name)), path);
  }

  @Override
  public int size(String name) throws IOException {
    return value(name).length;
  }

  @Override
  public int read(String name, ByteBuffer destination) throws IOException {
    byte[] value = value(name);
    if (value.length > destination.remaining()) {
      throw new FileSystemException(
          path.toString(),
          null,
          "extended attribute %s has %d bytes, but the buffer has space for only %d"
              .formatted(name, value.length, destination.remaining()));
    }
    destination.put(value);
    return value.length;
  }

  @Override
  public int write(String name, ByteBuffer source) throws IOException {
    byte[] value = new byte[source.remaining()];
    source.get(value);
    NioErrorMapper.value(inodes().setXattr(inode(), withPrefix(name), value, XattrMode.SET), path);
    return value.length;
  }

  @Override
  public void delete(String name) throws IOException {
    NioErrorMapper.value(inodes().removeXattr(inode(), withPrefix(name)), path);
  }
}
