package io.troupe.actors.stream;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import java.util.Optional;

/** A request of an object stream: an operation on a range of a target. */
public sealed interface ObjectRequest {
  ObjectTarget target();

  /** Returns the range. Its length, 1 byte to 1 MiB, is the size of the request's buffer. */
  ObjectExtent extent();

  /** Reads. The redirect state is present if the client can fetch from any member of a set. */
  record Read(
      ObjectTarget target, ObjectExtent extent, Optional<ReadRedirectRequestFields> redirect)
      implements ObjectRequest {}

  /** Writes the payload. */
  record Write(ObjectTarget target, ObjectExtent extent) implements ObjectRequest {}

  /**
   * Repeats a write that a full OSD has refused, and whose program can no longer get that error. It
   * may use a part of the OSD's reserve. An OSD before release 0.4 receives a plain write.
   */
  record ReserveWrite(ObjectTarget target, ObjectExtent extent) implements ObjectRequest {}

  /**
   * Writes, and asks for a sync before the reply; see {@link ObjectIoResult#isSynced}.
   *
   * @param mtime the file's modification time, which the OSD commits with the end of the write
   */
  record SyncedWrite(ObjectTarget target, ObjectExtent extent, Optional<FileTime> mtime)
      implements ObjectRequest {}

  /**
   * Writes a part of an append to a file that may have concurrent appenders. The range is at the
   * end of the file as the client knows it, and the OSD writes it only if that range is free, see
   * {@link AppendOffsetAllocator}. The other parts are sent after the first has been written.
   */
  record AppendingWrite(ObjectTarget target, ObjectExtent extent, Append append)
      implements ObjectRequest {
    /** Returns the offset in the file at which the OSD wants this part. */
    public long assignedOffset(ObjectIoResult reply) {
      return PackedFileOffsetCodec.offset(
          ((ObjectIoResult.Appended) reply).position(), append.objectSizeBytes());
    }

    /** Returns false if the OSD has only replied with another offset. */
    public boolean isWritten(ObjectIoResult reply) {
      return assignedOffset(reply) == object() * append.objectSizeBytes() + offsetInObject();
    }
  }

  /** Punches a hole. The payload is zeros, which need not be allocated. */
  record Punch(ObjectTarget target, ObjectExtent extent) implements ObjectRequest {}

  /** Repeats an acknowledged write or punch that may have been lost. */
  record Replay(ObjectTarget target, ObjectExtent extent, Rewrite rewrite, boolean punches)
      implements ObjectRequest {}

  /**
   * Marks a range of a migration as lost at the source. It travels in the object stream, because a
   * message could arrive after a later write to the same blocks.
   */
  record MarkLost(ObjectTarget target, ObjectExtent extent) implements ObjectRequest {}

  /** Sends a migration's target the object versions that snapshots have preserved. */
  record CopyVersions(ObjectTarget target, ObjectExtent extent) implements ObjectRequest {}

  /** Presents the capability in the payload, for an untrusted client's later requests. */
  record PresentCapability(ObjectTarget target, ObjectExtent extent) implements ObjectRequest {}

  /**
   * Carries many small reads and writes, see {@code SmallIoBatchCodec}. The buffer begins with the
   * payload, whose first i32 is its length, and the reply overwrites it.
   */
  record Batch(ObjectTarget target, ObjectExtent extent) implements ObjectRequest {}

  /** Carries a {@code CacheRequest}, and uses its buffer as a {@link Batch} does. */
  record CacheCall(ObjectTarget target, ObjectExtent extent) implements ObjectRequest {}

  /**
   * The append that an {@link AppendingWrite} is a part of.
   *
   * @param writer identifies the appender, which has one append in flight at a time
   * @param number identifies the append across its parts and retries
   * @param before the bytes of the append that precede this part
   * @param lengthBytes the length of the whole append
   * @param objectSizeBytes the file's object size, a power of two
   */
  record Append(long writer, int number, int before, int lengthBytes, int objectSizeBytes) {}

  /**
   * Identifies a replayed write by the {@link ObjectIoResult#sequence sequence numbers} that the
   * OSD assigned. The OSD applies it only to ranges in which it was lost and no newer data exists.
   *
   * @param applied the sequence number of its latest application
   * @param order the original sequence number; writes with a higher one are newer. Not negative
   * @param appended whether the OSD chose its offset
   */
  record Rewrite(long applied, long order, boolean appended) {}

  /** Groups the requests by how they use their buffer, and by the rights that they need. */
  enum Kind {
    READ,
    WRITE,
    PUNCH,
    SHOW,
    BATCH,
    CACHE
  }

  default Kind kind() {
    return switch (this) {
      case Read _ -> Kind.READ;
      case Write _, ReserveWrite _, SyncedWrite _, AppendingWrite _, CopyVersions _ -> Kind.WRITE;
      case Punch _, MarkLost _ -> Kind.PUNCH;
      case Replay r -> r.punches ? Kind.PUNCH : Kind.WRITE;
      case PresentCapability _ -> Kind.SHOW;
      case Batch _ -> Kind.BATCH;
      case CacheCall _ -> Kind.CACHE;
    };
  }

  /** Returns the request of a kind that has no further parameters. */
  static ObjectRequest of(Kind kind, ObjectTarget target, ObjectExtent extent) {
    return switch (kind) {
      case READ -> new Read(target, extent, Optional.empty());
      case WRITE -> new Write(target, extent);
      case PUNCH -> new Punch(target, extent);
      case SHOW -> new PresentCapability(target, extent);
      case BATCH -> new Batch(target, extent);
      case CACHE -> new CacheCall(target, extent);
    };
  }

  default FileId file() {
    return target().file();
  }

  default long object() {
    return extent().object();
  }

  default int offsetInObject() {
    return extent().offset();
  }

  default int lengthBytes() {
    return extent().lengthBytes();
  }

  /** Returns the sender's truncate epoch; 0 for a target that cannot be truncated. */
  default int truncateEpoch() {
    return target() instanceof ObjectTarget.File t
        ? t.truncateEpoch()
        : target() instanceof ObjectTarget.Migration t ? t.truncateEpoch() : 0;
  }

  /** Returns the number of the addressed snapshot; 0 for live data. */
  default int snapshot() {
    return target() instanceof ObjectTarget.Snapshot t
        ? t.snapshot()
        : target() instanceof ObjectTarget.Cache t ? t.snapshot() : 0;
  }

  /** Returns the version of the xloc set that the sender has used; 0 if it has used none. */
  default int viewVersion() {
    return switch (target()) {
      case ObjectTarget.File t -> t.viewVersion();
      case ObjectTarget.Snapshot t -> t.viewVersion();
      case ObjectTarget.Cache t -> t.viewVersion();
      case ObjectTarget.Migration _, ObjectTarget.Volume _, ObjectTarget.SetStorage _ -> 0;
    };
  }

  /** Returns the redirect state, which only a {@link Read} can have. */
  default Optional<ReadRedirectRequestFields> redirect() {
    return Optional.empty();
  }

  /** Returns {@link ObjectIoResult#bytes} for a reply with a payload of that size. */
  default int transferred(long replyBytes) {
    return this instanceof Batch || this instanceof CacheCall ? (int) replyBytes : lengthBytes();
  }

  /** Returns a replay of this write or punch. */
  default ObjectRequest again(Rewrite as) {
    return new Replay(target(), extent(), as, kind() == Kind.PUNCH);
  }

  /** Returns this request for live data as one for a snapshot, or unchanged for 0. */
  default ObjectRequest inSnapshot(int number) {
    return number == 0
        ? this
        : to(new ObjectTarget.Snapshot(file(), target().set(), number, viewVersion()));
  }

  /** Returns this request for a file or its snapshot, addressed to a cache. */
  default ObjectRequest inCache() {
    return to(new ObjectTarget.Cache(file(), snapshot(), viewVersion()));
  }

  /** See {@link ObjectTarget#inSet}. */
  default ObjectRequest inSet(int number) {
    return to(target().inSet(number));
  }

  /** Returns this request for a file or its snapshot as one for a {@link FileId#inPart part}. */
  default ObjectRequest inPart(int part) {
    return part == file().part()
        ? this
        : to(new ObjectTarget.File(
                file().inPart(part), target().set(), truncateEpoch(), viewVersion()))
            .inSnapshot(snapshot());
  }

  private ObjectRequest to(ObjectTarget other) {
    return switch (this) {
      case Read r -> new Read(other, r.extent, r.redirect);
      case ReserveWrite r -> new ReserveWrite(other, r.extent);
      case SyncedWrite r -> new SyncedWrite(other, r.extent, r.mtime);
      case AppendingWrite r -> new AppendingWrite(other, r.extent, r.append);
      case Replay r -> new Replay(other, r.extent, r.rewrite, r.punches);
      case MarkLost r -> new MarkLost(other, r.extent);
      case CopyVersions r -> new CopyVersions(other, r.extent);
      case Write _, Punch _, PresentCapability _, Batch _, CacheCall _ ->
          of(kind(), other, extent());
    };
  }
}
