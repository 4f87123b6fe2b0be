package io.troupe.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The indices of a store by name and by id. Thread-safe. */
final class LsmIndexRegistry {

  private static final int MAX_NAME_BYTES = 255;

  private final Map<String, Index> byName = new HashMap<>();
  private volatile Index[] byId = new Index[0];
  private int nextId;

  /** Returns the named index, creating it if necessary. */
  synchronized Index index(String name) {
    Index known = byName.get(name);
    if (known != null) {
      return known;
    }
    int bytes = name.getBytes(UTF_8).length;
    if (bytes == 0 || bytes > MAX_NAME_BYTES) {
      throw new IllegalArgumentException(
          "an index name must have 1 to " + MAX_NAME_BYTES + " bytes, but has " + bytes);
    }
    return add(new Index(name, nextId));
  }

  /** Registers an index with a given id, such as one found on disk. */
  synchronized Index add(Index index) {
    Index[] known = Arrays.copyOf(byId, Math.max(byId.length, index.id() + 1));
    for (int i = byId.length; i < known.length; i++) {
      known[i] = index; // placeholder for an unused slot; its id does not match
    }
    known[index.id()] = index;
    byId = known;
    byName.put(index.name(), index);
    nextId = Math.max(nextId, index.id() + 1);
    return index;
  }

  /** Whether the index belongs to this store. */
  boolean has(Index index) {
    Index[] known = byId;
    return index.id() >= 0 && index.id() < known.length && known[index.id()].equals(index);
  }

  /** Returns all indices, ordered by id. */
  synchronized List<Index> all() {
    return byName.values().stream().sorted(Comparator.comparingInt(Index::id)).toList();
  }

  Index byId(int id) {
    return byId[id];
  }

  /** One more than the highest id. */
  int count() {
    return byId.length;
  }
}
