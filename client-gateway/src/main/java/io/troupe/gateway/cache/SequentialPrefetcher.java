package io.troupe.gateway.cache;

import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.cache.VersionList;
import io.troupe.actors.fs.StripingPolicy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Detects the programs that read one stripe column in order, and chooses the objects that the
 * caches load for them. Each window doubles with each object that is read. No I/O.
 */
final class SequentialPrefetcher {
  /** As much as a cache loads at once. */
  private static final int MAX_WINDOW_BYTES = 32 << 20;

  private static final int FIRST_WINDOW_OBJECTS = 4;

  /** The programs that may read different parts of a file at once. */
  private static final int MAX_READERS = 8;

  /** The kernel's read-ahead may deliver the reads of this many objects out of order. */
  private static final int REORDERED_OBJECTS = 16;

  /** Bounds the search through holes, which include the objects of other columns. */
  private static final int MAX_SCANNED_OBJECTS = 2 * VersionList.PAGE_OBJECTS;

  /** Returns the version of an object; empty if its page is not known yet. */
  interface VersionLookup {
    Optional<ObjectVersion> of(long object);
  }

  private static final class ReaderWindow {
    long lastRead;
    int sizeObjects;
    final Deque<Long> requested = new ArrayDeque<>();

    ReaderWindow(long lastRead) {
      this.lastRead = lastRead;
    }

    long end() {
      return requested.isEmpty() ? lastRead : requested.getLast();
    }
  }

  private final Deque<ReaderWindow> readers = new ArrayDeque<>();

  /**
   * Records a read, and returns the objects to load now; empty unless the read takes a sequential
   * reader to a further object.
   */
  Optional<List<CacheRequest.Item>> onRead(long object, int objectBytes, VersionLookup versions) {
    for (ReaderWindow reader : readers) {
      if (object >= reader.lastRead - REORDERED_OBJECTS
          && (object <= reader.end() || isNext(reader.end(), object, versions))) {
        return object <= reader.lastRead
            ? Optional.empty()
            : Optional.of(advance(reader, object, objectBytes, versions));
      }
    }
    readers.addFirst(new ReaderWindow(object));
    if (readers.size() > MAX_READERS) {
      readers.removeLast();
    }
    return Optional.empty();
  }

  private static boolean isNext(long previous, long object, VersionLookup versions) {
    return object - previous <= StripingPolicy.MAX_WIDTH
        && LongStream.range(previous + 1, object)
            .allMatch(between -> versions.of(between).filter(ObjectVersion::isHole).isPresent());
  }

  private static List<CacheRequest.Item> advance(
      ReaderWindow reader, long object, int objectBytes, VersionLookup versions) {
    reader.lastRead = object;
    reader.requested.removeIf(earlier -> earlier <= object);
    reader.sizeObjects =
        Math.min(
            Math.max(FIRST_WINDOW_OBJECTS, 2 * reader.sizeObjects),
            Math.min(VersionList.PAGE_OBJECTS, MAX_WINDOW_BYTES / objectBytes));
    List<CacheRequest.Item> items = new ArrayList<>();
    if (reader.requested.size() > reader.sizeObjects * 3 / 4) {
      return items;
    } // saves messages
    for (long next = reader.end() + 1;
        reader.requested.size() < reader.sizeObjects && next - object <= MAX_SCANNED_OBJECTS;
        next++) {
      Optional<ObjectVersion> version = versions.of(next);
      if (version.isEmpty()) {
        break;
      }
      if (version.get().isCacheable()) {
        reader.requested.add(next);
        items.add(new CacheRequest.Item(next, version.get()));
      }
    }
    return items;
  }
}
