package io.troupe.transport;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs why a client cannot use an OSD, at most once a minute per OSD. Thread-safe. */
final class UnreachableOsdLogger {
  private static final Logger LOG = LoggerFactory.getLogger(UnreachableOsdLogger.class);
  private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Map<String, Long> loggedNanos = new HashMap<>();

  synchronized void report(String osd, String cause) {
    long now = System.nanoTime();
    loggedNanos.values().removeIf(logged -> now - logged > REPEAT_NANOS);
    if (loggedNanos.putIfAbsent(osd, now) == null) {
      LOG.warn("event=osd-unreachable osd={} cause=\"{}\"", osd, cause);
    }
  }
}
