package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs disk faults, at most once an hour for each location. Thread-safe. */
final class DiskFaultReporter {
  private static final Logger LOG = LoggerFactory.getLogger(DiskFaultReporter.class);
  private static final long REPEAT_SECONDS = Duration.ofHours(1).toSeconds();

  /** With more bad locations than this, some may be logged twice. */
  private static final int MAX_REMEMBERED = 1000;

  private final String disk;
  private final LongSupplier seconds;
  private final Map<String, Long> reportedAt = new LinkedHashMap<>();

  /** Receives each damaged file, possibly repeatedly. */
  private volatile Consumer<FileId> damaged = file -> {};

  DiskFaultReporter(String disk, LongSupplier seconds) {
    this.disk = disk;
    this.seconds = seconds;
  }

  void setDamageListener(Consumer<FileId> listener) {
    damaged = listener;
  }

  /**
   * Logs a failed read, write or sync.
   *
   * @param location the key for suppressing duplicates
   * @param cause a readable description that names the file
   */
  void reportFault(String location, String cause) {
    if (isNew(location)) {
      LOG.error("objects={} event=disk-fault cause=\"{}\"", disk, cause);
    }
  }

  /**
   * Logs a corrupt part of an object.
   *
   * @param object the object's description for the log
   * @param part the location of the damage
   */
  void reportDamage(FileId file, String object, String part, String cause) {
    if (isNew(object + part)) {
      LOG.error("event=damaged {} {} cause=\"{}\"", object, part, cause);
      damaged.accept(file);
    }
  }

  /** Logs that a corrupt part of an object was repaired from another replica. */
  void reportRepair(String object, String part, String cause) {
    if (isNew(object + part)) {
      LOG.warn("event=mended {} {} cause=\"{}\"", object, part, cause);
    }
  }

  private synchronized boolean isNew(String location) {
    long now = seconds.getAsLong();
    Long last = reportedAt.get(location);
    if (last != null && now - last < REPEAT_SECONDS) {
      return false;
    }
    reportedAt.remove(location);
    reportedAt.put(location, now);
    if (reportedAt.size() > MAX_REMEMBERED) {
      reportedAt.remove(reportedAt.keySet().iterator().next());
    }
    return true;
  }
}
