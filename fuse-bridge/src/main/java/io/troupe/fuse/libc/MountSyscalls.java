package io.troupe.fuse.libc;

import io.troupe.actors.libc.LibcFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Calls mount(2), umount2(2) and the calls around them. Failures are returned as {@code -errno}.
 */
public final class MountSyscalls {
  /** Lazy unmount: detaches the mount at once, and ends it when it is no longer busy. */
  public static final int MNT_DETACH = 2;

  // struct statfs is 120 bytes on 64-bit Linux; its content does not matter here.
  private static final long STATFS_BYTES = 256;

  private static final int CLONE_FS = 0x200;

  private static final LibcFunction MOUNT = LibcFunction.named("mount");
  private static final LibcFunction UMOUNT2 = LibcFunction.named("umount2");
  private static final LibcFunction STATFS = LibcFunction.named("statfs");
  private static final LibcFunction FSTATFS = LibcFunction.named("fstatfs");
  private static final LibcFunction UNSHARE = LibcFunction.named("unshare");
  private static final LibcFunction CHDIR = LibcFunction.named("chdir");
  private static final LibcFunction GETXATTR = LibcFunction.named("getxattr");
  private static final LibcFunction GETEUID = LibcFunction.named("geteuid");
  private static final LibcFunction GETEGID = LibcFunction.named("getegid");

  private MountSyscalls() {}

  public static int mount(
      String source, String directory, String type, long flags, String options) {
    try (Arena arena = Arena.ofConfined()) {
      return MOUNT.call(
          arena.allocateFrom(source).address(),
          arena.allocateFrom(directory).address(),
          arena.allocateFrom(type).address(),
          flags,
          arena.allocateFrom(options).address());
    }
  }

  public static int unmount(String directory, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return UMOUNT2.call(arena.allocateFrom(directory).address(), flags);
    }
  }

  /** Checks with statfs(2) that the file system at the path responds. */
  public static int probe(String path) {
    try (Arena arena = Arena.ofConfined()) {
      return STATFS.call(
          arena.allocateFrom(path).address(), arena.allocate(STATFS_BYTES, 8).address());
    }
  }

  /** Checks with fstatfs(2) that the descriptor's file system responds. */
  public static int probe(int fd) {
    try (Arena arena = Arena.ofConfined()) {
      return FSTATFS.call(fd, arena.allocate(STATFS_BYTES, 8).address());
    }
  }

  /** Gives the calling platform thread a working directory of its own, for the rest of its life. */
  public static int changeDirectoryOfThisThread(String directory) {
    try (Arena arena = Arena.ofConfined()) {
      int r = UNSHARE.call(CLONE_FS);
      return r < 0 ? r : CHDIR.call(arena.allocateFrom(directory).address());
    }
  }

  /** Reads an extended attribute without opening the file, and returns the length of its value. */
  public static int getXattr(String path, String name, byte[] value) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment buffer = arena.allocate(value.length);
      long length =
          GETXATTR.callForLong(
              arena.allocateFrom(path).address(),
              arena.allocateFrom(name).address(),
              buffer.address(),
              buffer.byteSize());
      MemorySegment.ofArray(value).copyFrom(buffer);
      return (int) length;
    }
  }

  public static int effectiveUser() {
    return GETEUID.callUnchecked();
  }

  public static int effectiveGroup() {
    return GETEGID.callUnchecked();
  }
}
