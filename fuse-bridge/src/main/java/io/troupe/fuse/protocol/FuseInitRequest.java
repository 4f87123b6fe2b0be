package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * The kernel's INIT offer, {@code fuse_init_in}.
 *
 * @param flags both 32-bit flag words
 */
public record FuseInitRequest(int major, int minor, int maxReadAheadBytes, long flags) {
  private static final int WITH_SECOND_WORD = 20;

  /**
   * Decodes the offer.
   *
   * <pre>
   *   0       4       8               12      16       20
   *   | major | minor | max readahead | flags | flags2 | … |
   * </pre>
   *
   * @param length the body length; kernels before 5.17 send 16 bytes
   */
  public static FuseInitRequest read(MemorySegment s, long at, int length) {
    long flags = Integer.toUnsignedLong(StructFieldAccess.u32(s, at + 12));
    if ((flags & FuseInitFlags.INIT_EXT) != 0 && length >= WITH_SECOND_WORD) {
      flags |= Integer.toUnsignedLong(StructFieldAccess.u32(s, at + 16)) << 32;
    }
    return new FuseInitRequest(
        StructFieldAccess.u32(s, at),
        StructFieldAccess.u32(s, at + 4),
        StructFieldAccess.u32(s, at + 8),
        flags);
  }
}
