package io.troupe.mrc.namespace;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** A batch's uncommitted changes, layered over the committed records. Not thread-safe. */
public final class UncommittedRecordOverlay implements MetadataKeyValueReader {
  private final MetadataKeyValueReader committed;
  private final Map<MetadataTableId, NavigableMap<byte[], Optional<byte[]>>> changes =
      new EnumMap<>(MetadataTableId.class);
  private long bytes;

  public UncommittedRecordOverlay(MetadataKeyValueReader committed) {
    this.committed = committed;
  }

  void put(MetadataTableId table, byte[] key, byte[] value) {
    of(table).put(key, Optional.of(value));
    bytes += key.length + value.length;
  }

  void delete(MetadataTableId table, byte[] key) {
    of(table).put(key, Optional.empty());
    bytes += key.length;
  }

  private NavigableMap<byte[], Optional<byte[]>> of(MetadataTableId table) {
    return changes.computeIfAbsent(table, t -> new TreeMap<>(Arrays::compareUnsigned));
  }

  public boolean isEmpty() {
    return changes.isEmpty();
  }

  public boolean changes(MetadataTableId table) {
    return changes.containsKey(table);
  }

  /**
   * Returns the approximate size of the changes. It grows with every write, even to the same key.
   */
  public long bytes() {
    return bytes;
  }

  /** All changes; an empty value is a deletion. */
  public void forEach(Sink sink) {
    changes.forEach((table, m) -> m.forEach((key, value) -> sink.accept(table, key, value)));
  }

  /** Takes one change. */
  public interface Sink {
    void accept(MetadataTableId table, byte[] key, Optional<byte[]> value);
  }

  @Override
  public Optional<byte[]> get(MetadataTableId table, byte[] key) {
    NavigableMap<byte[], Optional<byte[]>> changed = changes.get(table);
    if (changed != null) {
      Optional<byte[]> value = changed.get(key);
      if (value != null) {
        return value;
      }
    }
    return committed.get(table, key);
  }

  @Override
  public void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
    NavigableMap<byte[], Optional<byte[]>> changed = changes.get(table);
    if (changed == null) {
      committed.scan(table, from, to, visitor);
      return;
    }
    new MergingScan(changed, from, to, visitor).run(table);
  }

  /** Walks committed and changed records together, in key order; the changed one wins. */
  private final class MergingScan {
    private final NavigableMap<byte[], Optional<byte[]>> changed;
    private final byte[] to;
    private final Visitor visitor;
    private byte[] next;
    private boolean shouldContinue = true;

    MergingScan(
        NavigableMap<byte[], Optional<byte[]>> changed, byte[] from, byte[] to, Visitor visitor) {
      this.changed = changed;
      this.to = to;
      this.visitor = visitor;
      this.next = from;
    }

    void run(MetadataTableId table) {
      committed.scan(
          table,
          next,
          to,
          (key, value) -> {
            changedUpTo(key);
            if (shouldContinue && !changed.containsKey(key)) {
              shouldContinue = visitor.visit(key, value);
            } else if (shouldContinue) {
              Optional<byte[]> newer = changed.get(key);
              shouldContinue = newer == null || newer.isEmpty() || visitor.visit(key, newer.get());
            }
            next = NamespaceKeys.after(key);
            return shouldContinue;
          });
      if (shouldContinue) {
        changedUpTo(to);
      }
    }

    private void changedUpTo(byte[] end) {
      if (Arrays.compareUnsigned(next, end) >= 0) {
        return;
      }
      for (Map.Entry<byte[], Optional<byte[]>> e : changed.subMap(next, end).entrySet()) {
        if (shouldContinue && e.getValue().isPresent()) {
          shouldContinue = visitor.visit(e.getKey(), e.getValue().get());
        }
      }
    }
  }
}
