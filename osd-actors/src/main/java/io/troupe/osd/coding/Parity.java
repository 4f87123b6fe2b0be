package io.troupe.osd.coding;

import io.troupe.actors.fs.ErasureCode;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * The arithmetic of RAID6 in GF(256), as in H. Peter Anvin, "The mathematics of RAID-6". With data
 * shards D(0) to D(K-1), shard K is P, the sum of all D(i), and shard K+1 is Q, the sum of all 2^i
 * D(i). All buffers have the same size, a multiple of eight bytes.
 *
 * <p>The loops work on batches of words that are copied into arrays. Accessing a segment word by
 * word is fast only in optimized code, and a new, busy process can wait half a minute for that.
 */
final class Parity {
  private static final ValueLayout.OfLong WORD = ValueLayout.JAVA_LONG_UNALIGNED;
  private static final int BATCH_WORDS = 512;
  private static final int POLYNOMIAL = 0x11d;
  private static final int ORDER = 255;
  private static final long HIGH_BITS = 0x8080808080808080L;
  private static final long REDUCTION = 0x1d1d1d1d1d1d1d1dL;
  private static final int[] POWERS = new int[ORDER];
  private static final int[] LOGARITHMS = new int[ORDER + 1];

  static {
    for (int i = 0, x = 1; i < ORDER; i++) {
      POWERS[i] = x;
      LOGARITHMS[x] = i;
      x = x < 0x80 ? x << 1 : (x << 1) ^ POLYNOMIAL;
    }
  }

  private interface BatchUpdate {
    /** Changes the first {@code count} words, which begin at this byte offset of their buffer. */
    void apply(long offset, long[] words, int count);
  }

  private Parity() {}

  /** Computes the parity shards from the data shards. */
  static void encode(ErasureCode code, MemorySegment[] shards) {
    for (int parity = code.dataShards(); parity < code.shards(); parity++) {
      sum(code, shards, parity, 0, shards[parity]);
    }
  }

  /**
   * Computes the wanted shards, and all data shards, from at least K good ones.
   *
   * @param good bit i is set if shard i is intact
   * @param wanted a set of shards in the same form
   */
  static void reconstruct(ErasureCode code, MemorySegment[] shards, int good, int wanted) {
    int p = code.dataShards();
    int missing = ~good & ((1 << p) - 1);
    int x = Integer.numberOfTrailingZeros(missing);
    if (Integer.bitCount(missing) == 2) {
      int y = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(missing);
      syndrome(code, shards, p, missing, shards[y]);
      syndrome(code, shards, p + 1, missing, shards[x]);
      int divisor = LOGARITHMS[POWERS[x] ^ POWERS[y]];
      // D(x) = (Q' / 2^y + P') * 2^y / (2^x + 2^y), where P' and Q' are the syndromes.
      scale(shards[x], -y);
      add(shards[x], shards[y]);
      scale(shards[x], y - divisor);
      add(shards[y], shards[x]);
    } else if (missing != 0 && (good & (1 << p)) != 0) {
      syndrome(code, shards, p, missing, shards[x]);
    } else if (missing != 0) {
      syndrome(code, shards, p + 1, missing, shards[x]);
      scale(shards[x], -x);
    }
    for (int parity = p; parity < code.shards(); parity++) {
      if ((wanted & ~good & (1 << parity)) != 0) {
        sum(code, shards, parity, 0, shards[parity]);
      }
    }
  }

  /** Computes what the missing data shards contribute to a parity shard. */
  private static void syndrome(
      ErasureCode code, MemorySegment[] shards, int parity, int missing, MemorySegment into) {
    sum(code, shards, parity, missing, into);
    add(into, shards[parity]);
  }

  /** Computes P or Q by Horner's rule, with zeros for the omitted shards. */
  private static void sum(
      ErasureCode code, MemorySegment[] shards, int parity, int omitted, MemorySegment into) {
    boolean isEmpty = true;
    for (int i = code.dataShards() - 1; i >= 0; i--) {
      if (!isEmpty && parity != code.dataShards()) {
        timesTwo(into);
      }
      if ((omitted & (1 << i)) != 0) {
        continue;
      }
      if (isEmpty) {
        into.copyFrom(shards[i]);
      } else {
        add(into, shards[i]);
      }
      isEmpty = false;
    }
    if (isEmpty) {
      into.fill((byte) 0);
    }
  }

  private static void add(MemorySegment into, MemorySegment other) {
    long[] terms = new long[BATCH_WORDS];
    update(
        into,
        (offset, words, count) -> {
          MemorySegment.copy(other, WORD, offset, terms, 0, count);
          for (int i = 0; i < count; i++) {
            words[i] ^= terms[i];
          }
        });
  }

  private static void timesTwo(MemorySegment bytes) {
    update(
        bytes,
        (_, words, count) -> {
          for (int i = 0; i < count; i++) {
            long high = words[i] & HIGH_BITS;
            words[i] = ((words[i] ^ high) << 1) ^ (((high << 1) - (high >>> 7)) & REDUCTION);
          }
        });
  }

  /** Multiplies by a power of two. */
  private static void scale(MemorySegment bytes, int exponent) {
    byte[] products = products(exponent);
    update(
        bytes,
        (_, words, count) -> {
          for (int i = 0; i < count; i++) {
            long word = words[i];
            long product = 0;
            for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
              product |= (products[(int) (word >>> shift) & 0xff] & 0xffL) << shift;
            }
            words[i] = product;
          }
        });
  }

  private static void update(MemorySegment bytes, BatchUpdate update) {
    long[] words = new long[BATCH_WORDS];
    for (long offset = 0; offset < bytes.byteSize(); offset += BATCH_WORDS * Long.BYTES) {
      int count = (int) Math.min(BATCH_WORDS, (bytes.byteSize() - offset) / Long.BYTES);
      MemorySegment.copy(bytes, WORD, offset, words, 0, count);
      update.apply(offset, words, count);
      MemorySegment.copy(words, 0, bytes, WORD, offset, count);
    }
  }

  private static byte[] products(int exponent) {
    byte[] products = new byte[ORDER + 1];
    for (int factor = 1; factor <= ORDER; factor++) {
      products[factor] = (byte) POWERS[Math.floorMod(LOGARITHMS[factor] + exponent, ORDER)];
    }
    return products;
  }
}
