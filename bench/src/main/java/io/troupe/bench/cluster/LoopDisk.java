package io.troupe.bench.cluster;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;

/** A small ext4 file system in an image file, which can lose power. */
public final class LoopDisk {
  private static final long EXT4_IOC_SHUTDOWN = 0x8004587dL;

  /** Writes neither the cached data nor the journal. */
  private static final int EXT4_GOING_FLAGS_NOLOGFLUSH = 2;

  private static final MethodHandle OPEN = link("open");
  private static final MethodHandle IOCTL = link("ioctl");
  private static final MethodHandle CLOSE = link("close");

  private final ShellProcessLauncher shell;
  private final Path image;
  private final Path mountPoint;
  private OptionalLong device = OptionalLong.empty();

  private LoopDisk(ShellProcessLauncher shell, Path image, Path mountPoint) {
    this.shell = shell;
    this.image = image;
    this.mountPoint = mountPoint;
  }

  static LoopDisk create(ShellProcessLauncher shell, Path image, Path mountPoint, long bytes)
      throws IOException {
    shell.run(
        List.of(
            "mkfs.ext4",
            "-q",
            "-m0",
            "-b4096",
            "-N8192",
            "-Jsize=4",
            image.toString(),
            (bytes >> 10) + "k"));
    LoopDisk disk = new LoopDisk(shell, image, Files.createDirectories(mountPoint));
    disk.mount();
    return disk;
  }

  /** Mounts the disk, which replays its journal. */
  public void mount() throws IOException {
    OptionalLong covered = deviceOf(mountPoint);
    shell.run(List.of("mount", "-o", "loop", image.toString(), mountPoint.toString()));
    OptionalLong mounted = deviceOf(mountPoint);
    device = mounted.equals(covered) ? OptionalLong.empty() : mounted;
  }

  private static OptionalLong deviceOf(Path path) throws IOException {
    return OptionalLong.of((Long) Files.getAttribute(path, "unix:dev"));
  }

  public void unmount() throws IOException {
    shell.run(List.of("umount", mountPoint.toString()));
  }

  /** Unmounts the disk, and deletes its image. */
  public void destroy() throws IOException {
    unmount();
    Files.delete(image);
  }

  /** Drops all that is not synced. Every access fails until the disk is mounted again. */
  public void cutPower() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      int descriptor = call(OPEN, arena.allocateFrom(mountPoint.toString()).address(), 0, 0);
      long flags = arena.allocateFrom(ValueLayout.JAVA_INT, EXT4_GOING_FLAGS_NOLOGFLUSH).address();
      try {
        // If the disk is not mounted, the ioctl would shut down the machine's own file system.
        if (!deviceOf(Path.of("/proc/self/fd/" + descriptor)).equals(device)
            || call(IOCTL, descriptor, EXT4_IOC_SHUTDOWN, flags) < 0) {
          throw new IOException("cannot shut down the disk on " + mountPoint);
        }
      } finally {
        call(CLOSE, descriptor, 0, 0);
      }
    }
  }

  public long usedBytes() {
    return mountPoint.toFile().getTotalSpace() - mountPoint.toFile().getFreeSpace();
  }

  public long freeBytes() {
    return mountPoint.toFile().getUsableSpace();
  }

  /** Arguments travel in registers, and unused ones are ignored. */
  @SuppressWarnings("restricted")
  private static MethodHandle link(String name) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().find(name).orElseThrow(),
        FunctionDescriptor.of(
            ValueLayout.JAVA_INT,
            ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_LONG),
        Linker.Option.firstVariadicArg(2));
  }

  private static int call(MethodHandle function, long first, long second, long third) {
    try {
      return (int) function.invokeExact(first, second, third);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("unexpected exception from a native call", e);
    }
  }
}
