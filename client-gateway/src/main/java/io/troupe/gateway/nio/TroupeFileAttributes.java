package io.troupe.gateway.nio;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.Set;

/** A snapshot of a file's attributes. */
record TroupeFileAttributes(String volume, Attributes attributes) implements PosixFileAttributes {
  /** Equal for all hard links of a file. */
  private record Key(String volume, long inode) {
    @Override
    public String toString() {
      return "(volume=" + volume + ",ino=" + inode + ")";
    }
  }

  private static FileTime time(io.troupe.actors.fs.FileTime time) {
    return FileTime.from(time.toInstant());
  }

  @Override
  public FileTime lastModifiedTime() {
    return time(attributes.mtime());
  }

  @Override
  public FileTime lastAccessTime() {
    return time(attributes.atime());
  }

  /** Falls back to the modification time if the birth time is unknown, as in the JDK. */
  @Override
  public FileTime creationTime() {
    return attributes.btime().map(TroupeFileAttributes::time).orElseGet(this::lastModifiedTime);
  }

  FileTime changeTime() {
    return time(attributes.ctime());
  }

  @Override
  public boolean isRegularFile() {
    return attributes.isRegular();
  }

  @Override
  public boolean isDirectory() {
    return attributes.isDirectory();
  }

  @Override
  public boolean isSymbolicLink() {
    return attributes.type() == FileType.SYMLINK;
  }

  @Override
  public boolean isOther() {
    return !isRegularFile() && !isDirectory() && !isSymbolicLink();
  }

  @Override
  public long size() {
    return attributes.sizeBytes();
  }

  @Override
  public Object fileKey() {
    return new Key(volume, attributes.inode());
  }

  @Override
  public UserPrincipal owner() {
    return new NumericPrincipalLookup.User(attributes.uid());
  }

  @Override
  public GroupPrincipal group() {
    return new NumericPrincipalLookup.Group(attributes.gid());
  }

  @Override
  public Set<PosixFilePermission> permissions() {
    return FileCreationDefaults.permissions(attributes.mode());
  }
}
