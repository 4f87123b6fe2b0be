package io.troupe.fuse.libc;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/**
 * Calls mount(2), umount2(2) and the calls around them. Failures are returned as {@code -errno}.
 */
public final class MountSyscalls {
  /** Lazy unmount: detaches the mount at once, and ends it when it is no longer busy. */
  public static final int MNT_DETACH = 2;

  // struct statfs is 120 bytes on 64-bit Linux; its content does not matter here.
  private static final long STATFS_BYTES = 256;

  private static final int CLONE_FS = 0x200;

  private static final MethodHandle MOUNT =
      LibcLinker.withErrno(
          "mount", FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS));
  private static final MethodHandle UMOUNT2 =
      LibcLinker.withErrno("umount2", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT));
  private static final MethodHandle STATFS =
      LibcLinker.withErrno("statfs", FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));
  private static final MethodHandle FSTATFS =
      LibcLinker.withErrno("fstatfs", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS));
  private static final MethodHandle UNSHARE =
      LibcLinker.withErrno("unshare", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
  private static final MethodHandle CHDIR =
      LibcLinker.withErrno("chdir", FunctionDescriptor.of(JAVA_INT, ADDRESS));
  private static final MethodHandle GETXATTR =
      LibcLinker.withErrno(
          "getxattr", FunctionDescriptor.of(JAVA_LONG, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG));
  private static final MethodHandle GETEUID =
      LibcLinker.plain("geteuid", FunctionDescriptor.of(JAVA_INT));
  private static final MethodHandle GETEGID =
      LibcLinker.plain("getegid", FunctionDescriptor.of(JAVA_INT));

  private MountSyscalls() {}

  public static int mount(
      String source, String directory, String type, long flags, String options) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      int r =
          (int)
              MOUNT.invokeExact(
                  state.memory(),
                  arena.allocateFrom(source),
                  arena.allocateFrom(directory),
                  arena.allocateFrom(type),
                  flags,
                  arena.allocateFrom(options));
      return r < 0 ? -state.errno() : 0;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  public static int unmount(String directory, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      int r = (int) UMOUNT2.invokeExact(state.memory(), arena.allocateFrom(directory), flags);
      return r < 0 ? -state.errno() : 0;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  /** Checks with statfs(2) that the file system at the path responds. */
  public static int probe(String path) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      int r =
          (int)
              STATFS.invokeExact(
                  state.memory(), arena.allocateFrom(path), arena.allocate(STATFS_BYTES, 8));
      return r < 0 ? -state.errno() : 0;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  /** Checks with fstatfs(2) that the descriptor's file system responds. */
  public static int probe(int fd) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      int r = (int) FSTATFS.invokeExact(state.memory(), fd, arena.allocate(STATFS_BYTES, 8));
      return r < 0 ? -state.errno() : 0;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  /** Gives the calling platform thread a working directory of its own, for the rest of its life. */
  public static int changeDirectoryOfThisThread(String directory) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      int r = (int) UNSHARE.invokeExact(state.memory(), CLONE_FS);
      if (r == 0) {
        r = (int) CHDIR.invokeExact(state.memory(), arena.allocateFrom(directory));
      }
      return r < 0 ? -state.errno() : 0;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  /** Reads an extended attribute without opening the file, and returns the length of its value. */
  public static int getXattr(String path, String name, byte[] value) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      MemorySegment buffer = arena.allocate(value.length);
      long length =
          (long)
              GETXATTR.invokeExact(
                  state.memory(),
                  arena.allocateFrom(path),
                  arena.allocateFrom(name),
                  buffer,
                  buffer.byteSize());
      MemorySegment.ofArray(value).copyFrom(buffer);
      return length < 0 ? -state.errno() : (int) length;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  public static int effectiveUser() {
    try {
      return (int) GETEUID.invokeExact();
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  public static int effectiveGroup() {
    try {
      return (int) GETEGID.invokeExact();
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }
}
