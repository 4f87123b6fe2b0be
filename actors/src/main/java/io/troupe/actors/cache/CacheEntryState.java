package io.troupe.actors.cache;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;

/** What a cache has of one version of an object. A reply has the ordinals, one byte each. */
public enum CacheEntryState {
  ABSENT,
  /** The cache is fetching the object, or will. */
  LOADING,
  CACHED,
  /** Cached, and not evicted for other cached objects. */
  PINNED,
  /** The last fetch has failed. Reported once; the next request starts another fetch. */
  FAILED,
  /** Pinned objects or stored data take the space. */
  NO_SPACE;

  public boolean isPresent() {
    return this == CACHED || this == PINNED;
  }

  @SuppressWarnings("EnumOrdinal") // the wire format is the ordinal
  public static MemorySegment encode(List<CacheEntryState> states) {
    byte[] ordinals = new byte[states.size()];
    for (int i = 0; i < ordinals.length; i++) {
      ordinals[i] = (byte) states.get(i).ordinal();
    }
    return MemorySegment.ofArray(ordinals);
  }

  public static List<CacheEntryState> decode(MemorySegment reply) {
    CacheEntryState[] all = values();
    List<CacheEntryState> states = new ArrayList<>();
    for (byte ordinal : reply.toArray(ValueLayout.JAVA_BYTE)) {
      states.add(all[ordinal]);
    }
    return states;
  }
}
