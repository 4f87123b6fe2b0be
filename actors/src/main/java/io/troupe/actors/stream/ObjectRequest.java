package io.troupe.actors.stream;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import java.util.Optional;

/**
 * A read or write of a range within one object.
 *
 * @param offsetInObject with {@code lengthBytes} within the object's size
 * @param lengthBytes 1..1 MiB
 * @param truncateEpoch of the file as the client knows it; a write of an older one than the
 *     replica's is refused with EAGAIN, for what it meant to extend has been cut
 * @param viewVersion of the xloc set that led the client to this OSD
 * @param append present for a part of a write that belongs behind the end of the file
 * @param set of OSDs whose content is meant; 0 for that of the OSD alone
 * @param rewrite present for a write that was acknowledged before, and may be lost since
 * @param referral present for a read of a set's content by who can fetch it from any member
 * @param syncs asks the OSD to sync a plain write before it replies; see {@link Transfer#isSynced}
 * @param mtime of the file; the OSD commits it with the end of a write that syncs, see {@link
 *     io.troupe.actors.replica.SyncedEnd}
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
    Optional<Referral> referral,
    boolean syncs,
    Optional<FileTime> mtime) {
  /** From this view on a write is a copy that another OSD sends. */
  public static final int COPIES = 1 << 30;

  /** What is asked for. */
  public enum Kind {
    READ,
    WRITE,
    /** A write of zeros that need take no space. */
    PUNCH,
    /**
     * Its bytes are a {@link io.troupe.actors.access.Capability}, for what a guest asks behind it.
     */
    SHOW,
    /** Many small reads and writes, see {@link ObjectBatch}. */
    BATCH
  }

  /**
   * A part of a write behind the end of a file to which others may append, too. The range that is
   * asked for lies where its client believes the end to be. It is written only if the OSD knows of
   * nothing there; the answer tells the {@link ObjectPosition} at which it belongs, see {@link
   * Tail}. The first part goes first, and the others when that is written.
   *
   * @param writer who appends, one write after the other
   * @param number of the write, the same for all its parts and attempts
   * @param before bytes of the write before this part
   * @param lengthBytes of the whole write
   * @param objectSizeBytes of the file, a power of two
   */
  public record Append(long writer, int number, int before, int lengthBytes, int objectSizeBytes) {}

  /**
   * What was written once, by the {@link Transfer#rank ranks} that the OSD gave it: it is written
   * again only where that was lost, and nothing newer stands.
   *
   * @param applied when it was written the last time
   * @param order when it was written the first time: what has a higher one is newer; not negative
   * @param appended its place was chosen by the OSD
   */
  public record Rewrite(long applied, long order, boolean appended) {}

  /** Without a sync. */
  public ObjectRequest(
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
      Optional<Referral> referral) {
    this(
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
        false,
        Optional.empty());
  }

  /** The same write with a sync, and perhaps with the file's modification time. */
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
        time);
  }

  /** Without a referral. */
  public ObjectRequest(
      Kind kind,
      FileId file,
      long object,
      int offsetInObject,
      int lengthBytes,
      int truncateEpoch,
      int viewVersion,
      Optional<Append> append,
      int set,
      Optional<Rewrite> rewrite) {
    this(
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
        Optional.empty());
  }

  /** An ordinary read or write, or an append. */
  public ObjectRequest(
      Kind kind,
      FileId file,
      long object,
      int offsetInObject,
      int lengthBytes,
      int truncateEpoch,
      int viewVersion,
      Optional<Append> append,
      int set) {
    this(
        kind,
        file,
        object,
        offsetInObject,
        lengthBytes,
        truncateEpoch,
        viewVersion,
        append,
        set,
        Optional.empty());
  }

  /** The same range once more. */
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
        Optional.of(as));
  }

  /** Of the content of one OSD. */
  public ObjectRequest(
      Kind kind,
      FileId file,
      long object,
      int offsetInObject,
      int lengthBytes,
      int truncateEpoch,
      int viewVersion,
      Optional<Append> append) {
    this(kind, file, object, offsetInObject, lengthBytes, truncateEpoch, viewVersion, append, 0);
  }

  /** The same of the content of a set. */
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
        mtime);
  }

  /** The same by who can be referred to another OSD, or cannot. */
  public ObjectRequest with(Optional<Referral> by) {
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
        mtime);
  }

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
}
