package io.troupe.actors.snapshot;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The snapshots for which a metadata partition or an object store must preserve old versions.
 *
 * <p>A <em>preserved version</em> with number n is what a record or block contained at snapshot n.
 * Snapshot s shows the preserved version with the lowest number from s on, or else the live value.
 * Versions keep their number when that snapshot is removed.
 *
 * <pre>
 *   | format 1 (u8) | version (i64) | last (i32) | snapshots (u16) | each: number (i32) |
 * </pre>
 *
 * @param version increases with each change; receivers ignore an older set
 * @param last no snapshot, existing or removed, has a higher number
 * @param live the numbers of the existing snapshots, ascending
 */
public record SnapshotSet(long version, int last, List<Integer> live) {
  /** The set of a volume that has never had a snapshot. */
  public static final SnapshotSet NONE = new SnapshotSet(0, 0, List.of());

  private static final byte FORMAT = 1;

  public SnapshotSet {
    live = List.copyOf(live);
  }

  public boolean contains(int number) {
    return Collections.binarySearch(live, number) >= 0;
  }

  /** Returns the number of the newest existing snapshot, or 0. */
  public int newest() {
    return live.isEmpty() ? 0 : live.getLast();
  }

  /** Returns the newest existing snapshot with at most that number, or 0. */
  public int newestUpTo(int number) {
    int count = countUpTo(number);
    return count == 0 ? 0 : live.get(count - 1);
  }

  /** Returns the oldest existing snapshot with a higher number, or {@link Integer#MAX_VALUE}. */
  public int oldestAfter(int number) {
    int count = countUpTo(number);
    return count == live.size() ? Integer.MAX_VALUE : live.get(count);
  }

  private int countUpTo(int number) {
    int at = Collections.binarySearch(live, number);
    return at >= 0 ? at + 1 : -at - 1;
  }

  public byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(15 + live.size() * Integer.BYTES);
    out.put(FORMAT).putLong(version).putInt(last).putShort((short) live.size());
    live.forEach(out::putInt);
    return out.array();
  }

  /** Decodes a set and advances the buffer past it. */
  public static SnapshotSet decode(ByteBuffer in) {
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException("the list of snapshots has unsupported format " + format);
    }
    long version = in.getLong();
    int last = in.getInt();
    List<Integer> live = new ArrayList<>();
    for (int left = in.getShort(); left > 0; left--) {
      live.add(in.getInt());
    }
    return new SnapshotSet(version, last, live);
  }
}
