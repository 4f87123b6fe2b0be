package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryCookies;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Lists directories in the order of their names, although their entries are stored in hash order. A
 * small directory is sorted for each page. A large one gets records in {@link MetadataTableId#NAME}
 * when it is first listed in that order, and keeps them until it is removed.
 *
 * <pre>
 * volume | directory          | the cookie up to which entries are indexed (i64); -1 for all |
 * volume | directory | name   | empty |
 * </pre>
 *
 * <p>Changes of entries maintain the index from the first step of its build on.
 */
record NameIndex(PartitionMetadataReader tables, MetadataKeyValueReader records) {
  /** Sorting this many entries costs about as much as reading the inodes of a page. */
  static final int MAX_UNINDEXED = 1_024;

  /** Entries per step of a build: a few milliseconds. */
  static final int STEP = 1_500;

  /** A step is part of one log entry, and must be no larger than the largest extended attribute. */
  static final int STEP_BYTES = XattrRecordOperations.MAX_XATTR_BYTES;

  private static final long COMPLETE = -1;

  private Optional<Long> progress(long directory) {
    return records
        .get(MetadataTableId.NAME, tables.keys.inode(directory))
        .map(value -> ByteBuffer.wrap(value).getLong());
  }

  /** Returns the entries from a name on; empty if the directory needs a {@link #buildStep}. */
  Optional<List<Dentry>> list(long directory, Name from, int max) {
    if (progress(directory).filter(cookie -> cookie == COMPLETE).isPresent()) {
      return Optional.of(scan(directory, from, max));
    }
    List<Dentry> all = tables.list(directory, 0, MAX_UNINDEXED + 1);
    return all.size() > MAX_UNINDEXED
        ? Optional.empty()
        : Optional.of(
            all.stream()
                .filter(entry -> entry.name().compareTo(from) >= 0)
                .sorted(Comparator.comparing(Dentry::name))
                .limit(max)
                .toList());
  }

  private List<Dentry> scan(long directory, Name from, int max) {
    byte[] prefix = tables.keys.inode(directory);
    // A longer bound selects the same names.
    Name bound = Name.of(Arrays.copyOf(from.bytes(), Math.min(from.length(), Name.MAX_BYTES + 1)));
    List<Dentry> found = new ArrayList<>();
    records.scan(
        MetadataTableId.NAME,
        from.length() == 0 ? NamespaceKeys.after(prefix) : tables.keys.xattr(directory, bound),
        NamespaceKeys.successor(prefix),
        (key, _) -> {
          tables.dentry(directory, NamespaceKeys.nameIn(key)).ifPresent(found::add);
          return found.size() < max;
        });
    return found;
  }

  /** Indexes the next entries of a directory. */
  void buildStep(long directory, UncommittedRecordOverlay overlay) {
    long after = progress(directory).orElse(0L);
    if (after == COMPLETE) {
      return;
    }
    List<Dentry> entries = tables.list(directory, after, STEP);
    long limit = overlay.bytes() + STEP_BYTES;
    long next = COMPLETE;
    for (int i = 0; i < entries.size() && next == COMPLETE; i++) {
      Name name = entries.get(i).name();
      long bucket = DirectoryCookies.first(name);
      // A removal moves entries down within their hash bucket, so each step begins with a bucket.
      if (bucket > after + 1 && (overlay.bytes() >= limit || i == STEP - 1)) {
        next = bucket - 1;
      } else {
        put(directory, name, overlay);
      }
    }
    overlay.put(
        MetadataTableId.NAME,
        tables.keys.inode(directory),
        ByteBuffer.allocate(Long.BYTES).putLong(next).array());
  }

  private void put(long directory, Name name, UncommittedRecordOverlay overlay) {
    overlay.put(MetadataTableId.NAME, tables.keys.xattr(directory, name), new byte[0]);
  }

  void entryAdded(long directory, Name name, UncommittedRecordOverlay overlay) {
    if (progress(directory).isPresent()) {
      put(directory, name, overlay);
    }
  }

  void entryRemoved(long directory, Name name, UncommittedRecordOverlay overlay) {
    if (progress(directory).isPresent()) {
      overlay.delete(MetadataTableId.NAME, tables.keys.xattr(directory, name));
    }
  }

  void directoryRemoved(long directory, UncommittedRecordOverlay overlay) {
    if (progress(directory).isPresent()) {
      overlay.delete(MetadataTableId.NAME, tables.keys.inode(directory));
    }
  }
}
