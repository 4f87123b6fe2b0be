package io.troupe.osd.migration;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers across restarts that no file is placed on a cache-only OSD, which spares the MRCs a
 * scan of all inodes. Such an OSD can get files again only after a start without that setting.
 */
public final class DrainedCacheMarker {
  private static final Logger LOG = LoggerFactory.getLogger(DrainedCacheMarker.class);

  private final Path file;
  private final boolean isCacheOnly;
  private volatile boolean isSet;

  /** Reads the marker, or removes it durably. Call it before the OSD registers. */
  public DrainedCacheMarker(Path objects, boolean isCacheOnly) throws IOException {
    this.file = objects.resolve("drained");
    this.isCacheOnly = isCacheOnly;
    if (!isCacheOnly && Files.deleteIfExists(file)) {
      try (FileChannel directory = FileChannel.open(objects)) {
        directory.force(true);
      }
    }
    this.isSet = Files.exists(file);
  }

  public boolean isSet() {
    return isSet;
  }

  /** Records whether the drain is finished. May wait for the disk. */
  public synchronized void update(boolean isDrained) {
    if (!isCacheOnly || isDrained == isSet) {
      return;
    }
    isSet = isDrained;
    try {
      if (isDrained) {
        Files.write(file, new byte[0]);
      } else {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      LOG.warn("file={} event=drain-not-recorded cause=\"{}\"", file, e.getMessage());
    }
  }
}
