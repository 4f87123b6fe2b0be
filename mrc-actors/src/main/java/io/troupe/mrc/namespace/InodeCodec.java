package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Encodes the value of {@link MetadataTableId#INODE}, big endian.
 *
 * <pre>
 * | format (u8) | flags (u8) | mode nlink uid gid rdev (i32 each) | size (i64) | truncate epoch (i32) |
 * | atime, mtime, ctime: seconds (i64), nanos (i32) each | parent (i64) |
 * | flag 8: size of the pending truncate (i64), if the file has grown since |
 * | flag 16: btime: seconds (i64), nanos (i32); absent in older inodes |
 * | flag 32: a directory's replica count for new files (u8) |
 * | flag 64: number of enclosing subtrees (u8), then each (i64) |
 *   | flag 128: length of a file's gapless start (i64), if it is not 0; since data format 6 |
 * | symlink: target, to the end | regular file: xloc set, see ReplicaLocationCodec |
 * </pre>
 *
 * Other flags: 1 truncate pending, 2 has an xloc set, 4 has a target.
 */
final class InodeCodec {
  private static final byte FORMAT = 1;
  private static final int TIME_BYTES = 12;
  private static final int FIXED_BYTES = 2 + 5 * 4 + 8 + 4 + 3 * TIME_BYTES + 8;
  private static final int PENDING = 1;
  private static final int XLOCS = 2;
  private static final int TARGET = 4;
  private static final int TRUNCATE_SIZE = 8;
  private static final int BTIME = 16;
  private static final int REPLICAS = 32;
  private static final int SUBTREES = 64;

  /** The last free flag. A further one needs a new format. */
  private static final int GAPLESS = 128;

  private InodeCodec() {}

  static byte[] encode(InodeRecord r) {
    byte[] tail =
        r.xlocs().map(ReplicaLocationCodec::encode).or(r::target).orElseGet(() -> new byte[0]);
    boolean hasTruncateSize =
        r.pendingTruncate().isPresent()
            && r.pendingTruncate().getAsLong() != r.attributes().sizeBytes();
    int flags =
        (r.pendingTruncate().isPresent() ? PENDING : 0)
            | (hasTruncateSize ? TRUNCATE_SIZE : 0)
            | (r.xlocs().isPresent() ? XLOCS : 0)
            | (r.target().isPresent() ? TARGET : 0)
            | (r.attributes().btime().isPresent() ? BTIME : 0)
            | (r.newFileReplicas() > 0 ? REPLICAS : 0)
            | (r.attributes().trees().isEmpty() ? 0 : SUBTREES)
            | (r.gaplessBytes() == 0 ? 0 : GAPLESS);
    Attributes a = r.attributes();
    ByteBuffer out =
        ByteBuffer.allocate(
            FIXED_BYTES
                + (hasTruncateSize ? 8 : 0)
                + (a.btime().isPresent() ? TIME_BYTES : 0)
                + (r.newFileReplicas() > 0 ? 1 : 0)
                + (a.trees().isEmpty() ? 0 : 1 + Long.BYTES * a.trees().size())
                + (r.gaplessBytes() == 0 ? 0 : Long.BYTES)
                + tail.length);
    out.put(FORMAT).put((byte) flags);
    out.putInt(a.mode()).putInt(a.nlink()).putInt(a.uid()).putInt(a.gid()).putInt(a.rdev());
    out.putLong(a.sizeBytes()).putInt(a.truncateEpoch());
    for (FileTime t : new FileTime[] {a.atime(), a.mtime(), a.ctime()}) {
      put(out, t);
    }
    out.putLong(r.parent());
    if (hasTruncateSize) {
      out.putLong(r.pendingTruncate().getAsLong());
    }
    a.btime().ifPresent(t -> put(out, t));
    if (r.newFileReplicas() > 0) {
      out.put((byte) r.newFileReplicas());
    }
    if (!a.trees().isEmpty()) {
      out.put((byte) a.trees().size());
      a.trees().forEach(out::putLong);
    }
    if (r.gaplessBytes() != 0) {
      out.putLong(r.gaplessBytes());
    }
    return out.put(tail).array();
  }

  static InodeRecord decode(long inode, byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException("inode " + inode + " has unsupported format " + format);
    }
    int flags = in.get();
    int mode = in.getInt();
    int nlink = in.getInt();
    int uid = in.getInt();
    int gid = in.getInt();
    int rdev = in.getInt();
    long size = in.getLong();
    int epoch = in.getInt();
    Attributes attributes =
        new Attributes(
            inode, mode, nlink, uid, gid, rdev, size, epoch, time(in), time(in), time(in));
    long parent = in.getLong();
    OptionalLong pendingTruncate = OptionalLong.empty();
    if ((flags & PENDING) != 0) {
      pendingTruncate = OptionalLong.of((flags & TRUNCATE_SIZE) != 0 ? in.getLong() : size);
    }
    if ((flags & BTIME) != 0) {
      attributes = attributes.madeAt(time(in));
    }
    int replicas = (flags & REPLICAS) != 0 ? in.get() : 0;
    if ((flags & SUBTREES) != 0) {
      attributes = attributes.withTrees(Stream.generate(in::getLong).limit(in.get()).toList());
    }
    long gaplessBytes = (flags & GAPLESS) != 0 ? in.getLong() : 0;
    Optional<ReplicaLocationList> xlocs =
        (flags & XLOCS) != 0 ? Optional.of(ReplicaLocationCodec.decode(in)) : Optional.empty();
    Optional<byte[]> target = Optional.empty();
    if ((flags & TARGET) != 0) {
      byte[] t = new byte[in.remaining()];
      in.get(t);
      target = Optional.of(t);
    }
    return new InodeRecord(
        attributes, parent, pendingTruncate, xlocs, target, replicas, gaplessBytes);
  }

  private static void put(ByteBuffer out, FileTime t) {
    out.putLong(t.seconds()).putInt(t.nanos());
  }

  private static FileTime time(ByteBuffer in) {
    return new FileTime(in.getLong(), in.getInt());
  }
}
