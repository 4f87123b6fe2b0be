package io.troupe.fuse.mount;

import io.troupe.fuse.libc.MountSyscalls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes umount(8) find {@code bin/umount.troupe}. For root and an absolute path, umount(8) takes
 * the type from statfs(2), which says only "fuse", unless libmount's own table ({@code
 * /run/mount/utab}) lists the mount. A fake mount adds the entry, and any umount(8) removes it.
 */
public final class UnmountHelperRegistration {
  private static final Logger LOG = LoggerFactory.getLogger(UnmountHelperRegistration.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private UnmountHelperRegistration() {}

  /** Whether the helper for a file system type is installed. */
  public static boolean isInstalled(String type) {
    return Files.isExecutable(Path.of("/sbin/umount." + type));
  }

  /** Does nothing without the helper, or for an ordinary user. A failure is only logged. */
  public static void add(Path directory) throws IOException {
    Optional<ProcMountInfo.Entry> mount = withHelper(directory);
    if (mount.isPresent()) {
      // An entry needs an option that the kernel does not store.
      fake(
          "mount",
          "-o",
          "_netdev",
          "-t",
          mount.get().type(),
          "--source",
          mount.get().source(),
          "--target",
          directory.toString());
    }
  }

  /** Must be called before this process unmounts the directory itself. */
  public static void remove(Path directory) throws IOException {
    if (withHelper(directory).isPresent()) {
      fake("umount", directory.toString());
    }
  }

  private static Optional<ProcMountInfo.Entry> withHelper(Path directory) throws IOException {
    return ProcMountInfo.read()
        .at(directory)
        .filter(e -> MountSyscalls.effectiveUser() == 0 && isInstalled(e.type()));
  }

  private static void fake(String program, String... arguments) {
    List<String> command =
        new ArrayList<>(List.of(program, "--fake", "--internal-only", "--no-canonicalize"));
    command.addAll(List.of(arguments));
    try {
      Process p =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (!p.waitFor(TIMEOUT) || p.exitValue() != 0) {
        p.destroyForcibly();
        LOG.warn("event=utab-not-updated cause=\"{} --fake has failed\"", program);
      }
    } catch (IOException e) {
      LOG.warn("event=utab-not-updated cause=\"{}\"", e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
