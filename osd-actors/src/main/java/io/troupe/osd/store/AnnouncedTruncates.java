package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The truncates that MRCs have announced to a store before committing them. They are kept only in
 * memory, so the store can rule out a truncate only for the period that it remembers. Thread-safe.
 */
final class AnnouncedTruncates {
  /** About 2 MiB of memory. */
  static final int MAX_FILES = 16_384;

  /** How long a commit may follow its announcement. It can wait 30 s for an unresponsive client. */
  static final Duration MAX_COMMIT_DELAY = Duration.ofMinutes(2);

  private record Announcement(int epoch, Instant time) {}

  private final InstantSource clock;

  /** Oldest first. */
  private final SequencedMap<FileId, Announcement> latest = new LinkedHashMap<>();

  /** No announcement after this time has been forgotten. */
  private Instant completeSince;

  AnnouncedTruncates(InstantSource clock, boolean isFirstStart) {
    this.clock = clock;
    this.completeSince = isFirstStart ? Instant.MIN : clock.instant();
  }

  synchronized void add(FileId file, int epoch) {
    latest.putLast(file, new Announcement(Math.max(epoch, epochOf(file)), clock.instant()));
    if (latest.size() > MAX_FILES) {
      Instant forgotten = latest.pollFirstEntry().getValue().time();
      completeSince = forgotten.isAfter(completeSince) ? forgotten : completeSince;
    }
  }

  /** Whether no truncate can have followed the epoch that the MRC showed {@code age} ago. */
  synchronized boolean rulesOut(FileId file, int knownEpoch, Duration age) {
    return epochOf(file) <= knownEpoch
        && completeSince.isBefore(clock.instant().minus(age).minus(MAX_COMMIT_DELAY));
  }

  private int epochOf(FileId file) {
    Announcement announcement = latest.get(file);
    return announcement == null ? 0 : announcement.epoch();
  }
}
