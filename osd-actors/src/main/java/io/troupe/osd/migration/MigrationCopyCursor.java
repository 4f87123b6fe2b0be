package io.troupe.osd.migration;

import io.troupe.osd.store.FileDataReader;
import io.troupe.osd.store.ObjectStoreException;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * The single pass over the objects of a migrating file. It stops where the file ended when the pass
 * began, so appends cannot outrun it.
 */
final class MigrationCopyCursor {
  /** The file's objects at the source. */
  interface ObjectLister {
    FileDataReader.ObjectPage list(long first) throws ObjectStoreException;

    /** No object has this number or a higher one. */
    long objectLimit() throws ObjectStoreException;
  }

  private final ObjectLister objectLister;
  private final NavigableSet<Long> listed = new TreeSet<>();
  private long unlisted;
  private long end = Long.MAX_VALUE;

  MigrationCopyCursor(ObjectLister objectLister) {
    this.objectLister = objectLister;
  }

  /** Fixes the end. Lists even an empty file, which fails if the index may have lost objects. */
  void start() throws ObjectStoreException {
    end = objectLister.objectLimit();
    listMore();
  }

  private void listMore() throws ObjectStoreException {
    FileDataReader.ObjectPage found = objectLister.list(unlisted);
    found.objects().stream().filter(object -> object < end).forEach(listed::add);
    unlisted = found.next();
  }

  /** The next object to copy. */
  OptionalLong peek() throws ObjectStoreException {
    while (listed.isEmpty() && unlisted < end) {
      listMore();
    }
    return listed.isEmpty() ? OptionalLong.empty() : OptionalLong.of(listed.first());
  }

  void take(long object) {
    listed.remove(object);
  }

  void putBack(long object) {
    listed.add(object);
  }

  /** Whether the pass has yet to list this object, and will therefore pick up a change to it. */
  boolean willReach(long object) {
    return object >= unlisted && object < end;
  }

  boolean isAtEnd() {
    return listed.isEmpty() && unlisted >= end;
  }

  /** A truncate has removed the objects from this one on. */
  void dropFrom(long object) {
    listed.tailSet(object).clear();
    end = Math.min(end, object);
  }
}
