package io.troupe.fuse.protocol;

import io.troupe.actors.fs.Attributes;
import java.lang.foreign.MemorySegment;

/**
 * The reply to GETATTR and SETATTR, {@code fuse_attr_out}.
 *
 * <pre>
 *   0            8               12      16
 *   | attr valid | attr valid ns | dummy | attr |
 * </pre>
 */
public final class FuseAttrReply {
  public static final int BYTES = 16 + FuseAttr.BYTES;

  private FuseAttrReply() {}

  public static void write(
      MemorySegment s,
      long at,
      Attributes a,
      long allocatedBytes,
      KernelCacheTimeout kernelCacheTimeout) {
    StructFieldAccess.u64(s, at, kernelCacheTimeout.seconds());
    StructFieldAccess.u32(s, at + 8, kernelCacheTimeout.nanos());
    StructFieldAccess.u32(s, at + 12, 0);
    FuseAttr.write(s, at + 16, a, allocatedBytes);
  }

  public static Attributes attributes(MemorySegment s, long at) {
    return FuseAttr.read(s, at + 16);
  }
}
