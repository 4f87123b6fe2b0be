package io.troupe.fuse.protocol;

import io.troupe.actors.fs.Name;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * A notification that invalidates a cached name, {@code fuse_notify_inval_entry_out}. It follows a
 * {@link FuseReplyHeader} with {@link #CODE} as error and 0 as unique. The kernel locks the
 * directory to process it.
 *
 * <pre>
 *   0               8                 12          16
 *   | directory u64 | name length u32 | flags u32 | name | 0 |
 * </pre>
 */
public final class FuseInvalidateEntryNotification {
  public static final int CODE = 3;

  /**
   * The kernel revalidates the name before its next use, and keeps mounts on it. From Linux 6.2.
   */
  public static final int EXPIRE_ONLY = 1;

  private static final int NAME = 16;

  private FuseInvalidateEntryNotification() {}

  public static int bytes(Name name) {
    return NAME + name.length() + 1;
  }

  public static void write(MemorySegment s, long at, long directory, Name name, int flags) {
    StructFieldAccess.u64(s, at, directory);
    StructFieldAccess.u32(s, at + 8, name.length());
    StructFieldAccess.u32(s, at + 12, flags);
    MemorySegment.copy(name.bytes(), 0, s, ValueLayout.JAVA_BYTE, at + NAME, name.length());
    s.set(ValueLayout.JAVA_BYTE, at + NAME + name.length(), (byte) 0);
  }
}
