package io.troupe.fuse.ops;

/** Hashes keys to the slots of fixed-size tables. */
final class CacheSlotHash {
  private CacheSlotHash() {}

  /** The SplitMix64 finalizer: every input bit affects every output bit. */
  static long mix(long z) {
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
