package io.troupe.gateway.nio;

import io.troupe.actors.volume.AttributeChange;
import java.io.IOException;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The views {@code basic}, {@code owner} and {@code posix} of a file. */
record TroupeFileAttributeView(String name, TroupePath path, boolean follow)
    implements PosixFileAttributeView {
  private TroupeFileSystem fs() {
    return path.fileSystem();
  }

  @Override
  public TroupeFileAttributes readAttributes() throws IOException {
    return fs().stat(path, follow);
  }

  private void change(AttributeChange change) throws IOException {
    fs().operations().change(path, follow, change);
  }

  private static io.troupe.actors.fs.FileTime time(FileTime time) {
    return io.troupe.actors.fs.FileTime.of(time.toInstant());
  }

  /** The time of creation cannot be changed. */
  @Override
  public void setTimes(
      @Nullable FileTime modified, @Nullable FileTime accessed, @Nullable FileTime created)
      throws IOException {
    AttributeChange change = AttributeChange.NONE;
    if (modified != null) {
      change = change.withMtime(time(modified));
    }
    if (accessed != null) {
      change = change.withAtime(time(accessed));
    }
    if (modified != null || accessed != null) {
      change(change);
    }
  }

  @Override
  public void setPermissions(Set<PosixFilePermission> permissions) throws IOException {
    change(AttributeChange.NONE.withMode(FileCreationDefaults.bits(permissions)));
  }

  void setMode(int mode) throws IOException {
    change(AttributeChange.NONE.withMode(mode));
  }

  @Override
  public UserPrincipal getOwner() throws IOException {
    return readAttributes().owner();
  }

  @Override
  public void setOwner(UserPrincipal owner) throws IOException {
    change(AttributeChange.NONE.withUid(NumericPrincipalLookup.id(owner)));
  }

  @Override
  public void setGroup(GroupPrincipal group) throws IOException {
    change(AttributeChange.NONE.withGid(NumericPrincipalLookup.id(group)));
  }
}
