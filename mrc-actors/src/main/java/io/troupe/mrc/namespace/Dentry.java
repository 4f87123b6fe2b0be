package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Name;
import java.nio.ByteBuffer;

/**
 * A directory entry, the value of {@link MetadataTableId#DENTRY}: {@code | format (u8) | inode
 * (i64) | name |}.
 *
 * <p>Its cookie is its place in the directory and its key, see {@link
 * io.troupe.actors.volume.DirectoryCookies}. Ordinals of one hash are contiguous from 0, so that a
 * lookup may stop at the first gap.
 */
record Dentry(long cookie, long inode, Name name) {
  private static final byte FORMAT = 1;

  byte[] encode() {
    return ByteBuffer.allocate(9 + name.length())
        .put(FORMAT)
        .putLong(inode)
        .put(name.bytes())
        .array();
  }

  static Dentry decode(long cookie, byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException("dentry " + cookie + " has unsupported format " + format);
    }
    long inode = in.getLong();
    byte[] name = new byte[in.remaining()];
    in.get(name);
    return new Dentry(cookie, inode, Name.of(name));
  }
}
