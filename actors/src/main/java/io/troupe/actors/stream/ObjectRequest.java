package io.troupe.actors.stream;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import java.util.Optional;

/**
 * A read or write of a range within one object.
 *
 * @param offsetInObject the range must lie within the object size
 * @param lengthBytes 1..1 MiB
 * @param truncateEpoch the file's epoch as the client knows it. A write with an older epoch than
 *     the replica's fails with EAGAIN, because the data that it extends was truncated
 * @param viewVersion the version of the xloc set that led the client to this OSD
 * @param append present for a part of an append
 * @param set the addressed replica set; 0 for the OSD's unreplicated data
 * @param rewrite present for the replay of an acknowledged write that may have been lost
 * @param referral present for a read from a set by a client that accepts redirects
 * @param syncs asks the OSD to sync a plain write before it replies; see {@link
 *     ObjectIoResult#isSynced}
 * @param mtime the file's modification time; the OSD commits it with the end of a write that syncs,
 *     see {@link io.troupe.actors.replica.SyncedSizeAndMtime}
 * @param snapshot the number of the snapshot to read, which makes the truncate epoch irrelevant; 0
 *     for live data
 */
public record ObjectRequest(
    Kind kind,
    FileId file,
    long object,
    int offsetInObject,
    int lengthBytes,
    int truncateEpoch,
    int viewVersion,
    Optional<Append> append,
    int set,
    Optional<Rewrite> rewrite,
    Optional<ReadRedirectRequestFields> referral,
    boolean syncs,
    Optional<FileTime> mtime,
    int snapshot) {
  /** A view version of at least this value marks a write as a copy from another OSD. */
  public static final int COPIES = 1 << 30;

  /** In place of a replica set, addresses the OSD's cache of read-only replicas. */
  public static final int CACHE_SET = Integer.MAX_VALUE;

  /** The requested operation. */
  public enum Kind {
    READ,
    WRITE,
    /** Punches a hole: a write of zeros that need not be allocated. */
    PUNCH,
    /**
     * Presents a {@link io.troupe.actors.access.FileCapabilityToken} for an untrusted client's
     * later requests.
     */
    SHOW,
    /** Many small reads and writes, see {@link SmallIoBatchCodec}. */
    BATCH,

    /**
     * A {@code CacheRequest}, for read-only replicas. As in a batch, the memory begins with the
     * payload, whose first i32 is its length, and the reply overwrites it.
     */
    CACHE
  }

  /**
   * A part of an append to a file that may have concurrent appenders. The requested range is at the
   * end of the file as the client knows it, and the OSD writes it only if that range is free. The
   * reply has the assigned {@link PackedFileOffsetCodec}, see {@link AppendOffsetAllocator}. The
   * other parts are sent after the first has been written.
   *
   * @param writer identifies the appender, which has one append in flight at a time
   * @param number identifies the append across its parts and retries
   * @param before the bytes of the append that precede this part
   * @param lengthBytes the length of the whole append
   * @param objectSizeBytes the file's object size, a power of two
   */
  public record Append(long writer, int number, int before, int lengthBytes, int objectSizeBytes) {}

  /**
   * Identifies a replayed write by the {@link ObjectIoResult#sequence sequence numbers} that the
   * OSD assigned. The OSD applies it only to ranges in which it was lost and no newer data exists.
   *
   * @param applied the sequence number of its latest application
   * @param order the original sequence number; writes with a higher one are newer. Not negative
   * @param appended whether the OSD chose its offset
   */
  public record Rewrite(long applied, long order, boolean appended) {}

  /** An ordinary read or write. */
  public ObjectRequest(
      Kind kind,
      FileId file,
      long object,
      int offsetInObject,
      int lengthBytes,
      int truncateEpoch,
      int viewVersion) {
    this(
        kind,
        file,
        object,
        offsetInObject,
        lengthBytes,
        truncateEpoch,
        viewVersion,
        Optional.empty());
  }

  /** Creates a request for unreplicated data. */
  public ObjectRequest(
      Kind kind,
      FileId file,
      long object,
      int offsetInObject,
      int lengthBytes,
      int truncateEpoch,
      int viewVersion,
      Optional<Append> append) {
    this(
        kind,
        file,
        object,
        offsetInObject,
        lengthBytes,
        truncateEpoch,
        viewVersion,
        append,
        0,
        Optional.empty(),
        Optional.empty(),
        false,
        Optional.empty(),
        0);
  }

  /** Returns this write with a sync, and optionally the file's modification time. */
  public ObjectRequest withSync(Optional<FileTime> time) {
    return new ObjectRequest(
        kind,
        file,
        object,
        offsetInObject,
        lengthBytes,
        truncateEpoch,
        viewVersion,
        append,
        set,
        rewrite,
        referral,
        true,
        time,
        snapshot);
  }

  /** Returns a replay of this write. */
  public ObjectRequest again(Rewrite as) {
    return new ObjectRequest(
        kind,
        file,
        object,
        offsetInObject,
        lengthBytes,
        truncateEpoch,
        viewVersion,
        Optional.empty(),
        set,
        Optional.of(as),
        Optional.empty(),
        false,
        Optional.empty(),
        0);
  }

  /** Returns this read of live data as a read of a snapshot. */
  public ObjectRequest inSnapshot(int number) {
    return new ObjectRequest(
        kind,
        file,
        object,
        offsetInObject,
        lengthBytes,
        0,
        viewVersion,
        append,
        set,
        rewrite,
        referral,
        syncs,
        mtime,
        number);
  }

  /** Returns a copy addressed to a replica set. */
  public ObjectRequest of(int ofSet) {
    return new ObjectRequest(
        kind,
        file,
        object,
        offsetInObject,
        lengthBytes,
        truncateEpoch,
        viewVersion,
        append,
        ofSet,
        rewrite,
        referral,
        syncs,
        mtime,
        snapshot);
  }

  public ObjectRequest with(Optional<ReadRedirectRequestFields> by) {
    return new ObjectRequest(
        kind,
        file,
        object,
        offsetInObject,
        lengthBytes,
        truncateEpoch,
        viewVersion,
        append,
        set,
        rewrite,
        by,
        syncs,
        mtime,
        snapshot);
  }
}
