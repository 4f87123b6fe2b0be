package io.troupe.actors.stream;

/**
 * A read or write that was carried out.
 *
 * @param incarnation of the replica that answered; a write is durable once a sync of the same
 *     incarnation has succeeded
 * @param end of a write that {@linkplain ObjectRequest.Append appends}: where the end of the file
 *     was; the write was carried out only if it begins there. Of a read the truncate epoch that the
 *     file has at the OSD, or 0 where that does not tell
 * @param rank of a write among all that the OSD has carried out, in all incarnations: by it the
 *     write can be {@linkplain ObjectRequest.Rewrite made again}. Of a read any number; 0 where the
 *     OSD takes no rewrites
 */
public record Transfer(int bytes, long incarnation, long end, long rank) {
  /** The {@code end} of a write that the OSD has synced before its reply. */
  static final long SYNCED = 1;

  /**
   * Whether a write is on stable storage: it was part of an {@link ObjectBatch}, or it asked for a
   * sync, which release 0.2 ignores.
   */
  public boolean isSynced(ObjectRequest request) {
    return request.kind() == ObjectRequest.Kind.WRITE
        && request.append().isEmpty()
        && end == SYNCED;
  }

  /** By an OSD that takes no rewrites. */
  public Transfer(int bytes, long incarnation, long end) {
    this(bytes, incarnation, end, 0);
  }

  /** An ordinary read or write. */
  public Transfer(int bytes, long incarnation) {
    this(bytes, incarnation, 0);
  }
}
