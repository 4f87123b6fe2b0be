package io.troupe.fuse.mount;

import io.troupe.fuse.libc.LoopDevice;
import io.troupe.fuse.libc.MmapAllocator;
import io.troupe.fuse.libc.MountSyscalls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Mounts with the type fuseblk, for which the kernel passes sync(2), syncfs(2) and umount(2) on to
 * the server and waits for it. The type requires a block device, which stores nothing here.
 *
 * <p>The mount table shows the path by which mount(2) has found the device, and {@code mount -a}
 * compares that with /etc/fstab. So the usual source, such as {@code HOST/VOLUME}, is created as a
 * link to the device in a temporary directory, and passed as a relative path.
 */
public final class BlockDeviceMount {
  /** The file system type of these mounts in the mount table. */
  public static final String TYPE = "fuseblk.troupe";

  private static final Pattern KERNEL_VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})");

  private BlockDeviceMount() {}

  /**
   * Whether the kernel is Linux 6.18 or newer. Older ones do not pass on sync(2), and make each
   * close(2) on such a mount wait for the server.
   */
  public static boolean kernelPassesOnSync() {
    Matcher version = KERNEL_VERSION.matcher(System.getProperty("os.version"));
    return version.lookingAt()
        && Integer.parseInt(version.group(1)) * 10_000 + Integer.parseInt(version.group(2))
            >= 6_0018;
  }

  /** Whether this process may ask for loop devices. */
  public static boolean hasLoopDevices() {
    return Files.isWritable(LoopDevice.CONTROL);
  }

  /**
   * Mounts.
   *
   * @param data the options of the FUSE connection
   * @throws IOException with the cause; nothing is mounted then
   */
  static void mount(String source, Path directory, long flags, String data) throws IOException {
    if (MountNamespacePin.descriptor().isEmpty()) {
      throw new IOException("cannot open the mount namespace in /proc");
    }
    Path name = relativePath(source);
    Path links = Files.createTempDirectory("troupe-source-").toRealPath();
    Path link = links.resolve(name);
    try (LoopDevice device = LoopDevice.attach()) {
      if (links.startsWith(directory)) {
        throw new IOException("the mount would hide the temporary directory " + links);
      }
      Files.createDirectories(Objects.requireNonNull(link.getParent()));
      Files.createSymbolicLink(link, device.path());
      String options = data + ",blksize=" + MmapAllocator.kernelPageBytes();
      int result =
          CompletableFuture.supplyAsync(
                  () -> {
                    int entered = MountSyscalls.changeDirectoryOfThisThread(links.toString());
                    return entered < 0
                        ? entered
                        : MountSyscalls.mount(
                            name.toString(), directory.toString(), TYPE, flags, options);
                  },
                  Thread.ofPlatform().daemon().name("fuse-mount")::start)
              .join();
      if (result < 0) {
        throw new IOException("cannot mount " + device.path() + ": errno " + -result);
      }
    } finally {
      for (Path p = link; p != null && p.startsWith(links); p = p.getParent()) {
        boolean unused = p.toFile().delete(); // a leftover must not fail a mount that exists
      }
    }
  }

  private static Path relativePath(String source) throws IOException {
    try {
      Path name = Path.of(source);
      if (!name.isAbsolute() && name.equals(name.normalize()) && !name.startsWith("..")) {
        return name;
      }
    } catch (InvalidPathException e) {
      throw new IOException("the source " + source + " is not a valid path in this locale", e);
    }
    throw new IOException("the source " + source + " is not a relative path");
  }
}
