package io.troupe.actors.stream;

import java.util.OptionalInt;

/**
 * The result of a successful object read or write.
 *
 * @param incarnation the replica's incarnation; a write is durable once a sync of the same
 *     incarnation has succeeded
 * @param end for an {@linkplain ObjectRequest.Append append}, the previous end of the file; the
 *     data was written only if it starts there. For a read, the file's truncate epoch at the OSD,
 *     or 0 if not reported
 * @param sequence a write's sequence number across all incarnations of the OSD, used to {@linkplain
 *     ObjectRequest.Rewrite replay} it. For a read, see {@link #firstUnwritten}. 0 if the OSD does
 *     not support replay
 */
public record ObjectIoResult(int bytes, long incarnation, long end, long sequence) {
  /** The {@code end} of a write that the OSD has synced before its reply. */
  static final long SYNCED = 1;

  /**
   * Whether a write is on stable storage: it was part of a {@link SmallIoBatchCodec}, or it asked
   * for a sync, which release 0.2 ignores.
   */
  public boolean isSynced(ObjectRequest request) {
    return request.kind() == ObjectRequest.Kind.WRITE
        && request.append().isEmpty()
        && end == SYNCED;
  }

  /**
   * Returns this result of a read with the offset, within the read, of the first byte that the OSD
   * has never stored.
   */
  public ObjectIoResult withUnwrittenAt(int offsetInRead) {
    return new ObjectIoResult(bytes, incarnation, end, ~offsetInRead);
  }

  /**
   * Returns the offset, within a read, of the first zero that stands for a hole or for lost data.
   * Empty if there is none, or if the OSD does not tell, as before release 0.4.
   */
  public OptionalInt firstUnwritten() {
    return sequence < 0 ? OptionalInt.of((int) ~sequence) : OptionalInt.empty();
  }

  /** Whether the sender accepts replayed writes. A cache does not, and has no incarnation. */
  public boolean acceptsReplays() {
    return sequence != 0 && incarnation != 0;
  }
}
