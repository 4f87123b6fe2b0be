package io.troupe.fuse.mount;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mounted FUSE connection, as sysfs identifies it.
 *
 * @param device see {@link ProcMountInfo.Entry}
 */
public record SysfsFuseConnection(int device) {
  private static final Logger LOG = LoggerFactory.getLogger(SysfsFuseConnection.class);

  /** Returns the connection mounted on the directory, which must be a mount point. */
  public static SysfsFuseConnection of(Path directory) throws IOException {
    return new SysfsFuseConnection(
        ProcMountInfo.read()
            .at(directory)
            .orElseThrow(() -> new MountException("nothing is mounted on " + directory))
            .device());
  }

  /** Whether this connection is the topmost mount on the directory. */
  public boolean isMountedOn(Path directory) throws IOException {
    return ProcMountInfo.read()
        .at(directory)
        .filter(e -> e.device() == device && MountPointValidator.isTroupe(e.type()))
        .isPresent();
  }

  /**
   * Sets the kernel's read-ahead. INIT can only lower the default of 128 KiB, but cold reads need
   * several such requests in flight. Requires root; otherwise the default stays.
   *
   * @return whether it was set
   */
  public boolean setReadAhead(long bytes) {
    int major = device >>> ProcMountInfo.MINOR_BITS;
    int minor = device - (major << ProcMountInfo.MINOR_BITS);
    String name = major + ":" + minor + (major == 0 ? "" : "-fuseblk");
    Path sysfsFile = Path.of("/sys/class/bdi", name, "read_ahead_kb");
    try {
      Files.writeString(sysfsFile, Long.toString(bytes / 1024));
      return true;
    } catch (IOException e) {
      LOG.info("read-ahead stays at the kernel's default, {} cannot be written", sysfsFile);
      LOG.debug("cause", e);
      return false;
    }
  }
}
