package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/** INTERRUPT, {@code fuse_interrupt_in}: the id of the interrupted request. */
public final class FuseInterruptRequest {
  private FuseInterruptRequest() {}

  public static long unique(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at);
  }
}
