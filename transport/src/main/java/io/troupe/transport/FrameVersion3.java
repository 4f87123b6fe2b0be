package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectRequest.AppendingWrite;
import io.troupe.actors.stream.ObjectRequest.Batch;
import io.troupe.actors.stream.ObjectRequest.CacheCall;
import io.troupe.actors.stream.ObjectRequest.CopyVersions;
import io.troupe.actors.stream.ObjectRequest.MarkLost;
import io.troupe.actors.stream.ObjectRequest.PresentCapability;
import io.troupe.actors.stream.ObjectRequest.Punch;
import io.troupe.actors.stream.ObjectRequest.Read;
import io.troupe.actors.stream.ObjectRequest.Replay;
import io.troupe.actors.stream.ObjectRequest.ReserveWrite;
import io.troupe.actors.stream.ObjectRequest.SyncedWrite;
import io.troupe.actors.stream.ObjectRequest.Write;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The adapter for version 3 of the {@link ObjectStreamFrameHeader}, which releases 0.2 and 0.3
 * speak; little endian. All frames share one layout, and reuse its fields.
 *
 * <pre>
 *    0 version u8 | 1 kind u8 | 2 binary logarithm of an append's object size u16
 *    4 errno or replica set i32 | 8 correlation i64 | 16 connection i64
 *   24 volume uuid (2 × i64) | 40 inode i64 | 48 object i64 | 56 offset i32 | 60 length i32
 *   64 truncate epoch or snapshot i32 | 68 view version i32
 *   72 payload length i32 | 76 CRC32C of the payload i32 | 80 stamp i64
 *   88 first argument i64 | 96 second argument i64 | 104 length of an append i32 | 108 CRC32C
 * </pre>
 *
 * A replayed punch has no room for its flag, and becomes a replayed write of zeros. Those releases
 * repeat a request's address in its reply, but never read it.
 */
final class FrameVersion3 {
  static final int NUMBER = 3;
  static final int PAYLOAD_LENGTH = 72;

  // Offsets of fields.
  private static final int KIND = 1;
  private static final int OBJECT_SIZE = 2;
  private static final int ERRNO = 4;
  private static final int SET = 4;
  private static final int CORRELATION = 8;
  private static final int CONNECTION = 16;
  private static final int FILE = 24;
  private static final int OBJECT = 48;
  private static final int OFFSET = 56;
  private static final int LENGTH = 60;
  private static final int EPOCH = 64;
  private static final int VIEW = 68;
  private static final int PAYLOAD_CRC = 76;
  private static final int STAMP = 80;
  private static final int FIRST = 88;
  private static final int SECOND = 96;
  private static final int APPEND_LENGTH = 104;

  // Kinds of frames.
  private static final byte HELLO = 0;
  private static final byte WELCOME = 1;
  private static final byte READ = 2;
  private static final byte WRITE = 3;
  private static final byte REPLY = 4;
  private static final byte PING = 5;
  private static final byte PONG = 6;
  private static final byte BYE = 7;
  private static final byte REWRITE = 8;
  private static final byte SHOW = 9;
  private static final byte BATCH = 10;
  private static final byte BATCH_REPLY = 11;
  private static final byte SNAPSHOT_READ = 12;
  private static final byte CACHE = 13;

  // Values of the first argument: two of a WRITE, and one of its REPLY.
  private static final long PUNCHES = 1;
  private static final long SYNCS = 2;
  private static final long SYNCED = 1;

  /** In place of a replica set, addresses the cache. */
  private static final int CACHE_SET = Integer.MAX_VALUE;

  // Flags in the view version of a migration's request; the other bits are the attempt.
  private static final int MIGRATION = 1 << 30;
  private static final int LOST = 1 << 29;
  private static final int VERSIONS = 1 << 28;

  private FrameVersion3() {}

  /** Whether the target is free of the values that stand for other targets in this version. */
  static boolean canAddress(ObjectRequest r) {
    OsdId owner = new OsdId(r.file().volume().uuid());
    if (r.target() instanceof ObjectTarget.SetStorage storage) {
      int id = (int) r.file().inode();
      return owner.isSet() && id >= 0 && storage.equals(ObjectTarget.ofSegmentId(owner.set(), id));
    }
    int set = r.target().set();
    int view = r.viewVersion();
    return !owner.isSet() && set >= 0 && set != CACHE_SET && view >= 0 && view < MIGRATION;
  }

  static void encode(ObjectStreamFrameHeader frame, ByteBuffer out) {
    out.putLong(CORRELATION, frame.correlation()).putLong(CONNECTION, frame.connection());
    out.putInt(PAYLOAD_LENGTH, frame.payloadLength()).putInt(PAYLOAD_CRC, frame.payloadChecksum());
    out.putInt(LENGTH, frame.body().creditBytes());
    switch (frame.body()) {
      case FrameBody.Request r -> putRequest(out.putLong(STAMP, r.startDeadline()), r.request());
      case FrameBody.Success(int length, ObjectIoResult result) -> {
        // Clients treat both kinds alike, but accept a shorter payload only in a BATCH_REPLY.
        out.put(KIND, result.bytes() == length ? REPLY : BATCH_REPLY);
        putResult(out.putLong(STAMP, result.incarnation()), result);
      }
      // A client that does not know EREMCHG sees EBUSY, and retries.
      case FrameBody.Failure f when f.errno() == Errno.EREMCHG ->
          out.put(KIND, REPLY).putInt(ERRNO, Errno.EBUSY.code()).putLong(FIRST, f.errno().code());
      case FrameBody.Failure f -> out.put(KIND, REPLY).putInt(ERRNO, f.errno().code());
      case FrameBody.Hello h -> {
        out.put(KIND, HELLO).putLong(CORRELATION, h.client()).putLong(STAMP, h.number());
        // Older clients send an offset of 0, and older OSDs ignore it.
        out.putInt(LENGTH, h.replyStream()).putInt(OFFSET, h.newestVersion() - NUMBER);
      }
      case FrameBody.Welcome w -> putGrant(out.put(KIND, WELCOME), w.grant());
      case FrameBody.Ping p -> out.put(KIND, PING).putLong(CORRELATION, p.clientClock());
      case FrameBody.Pong p ->
          putGrant(out.put(KIND, PONG).putLong(CORRELATION, p.clientClock()), p.grant());
      case FrameBody.Bye _ -> out.put(KIND, BYE);
      case FrameBody.Swap _, FrameBody.SwapReply _ ->
          throw new IllegalArgumentException(frame.body() + " needs version 4");
      case FrameBody.UntypedSuccess s -> throw new IllegalArgumentException(s + " is never sent");
    }
  }

  static ObjectStreamFrameHeader decode(ByteBuffer in) {
    long correlation = in.getLong(CORRELATION);
    long stamp = in.getLong(STAMP);
    FrameBody body =
        switch (in.get(KIND)) {
          case HELLO ->
              new FrameBody.Hello(
                  correlation, stamp, in.getInt(LENGTH), NUMBER + in.getInt(OFFSET));
          case WELCOME -> new FrameBody.Welcome(grant(in));
          case PING -> new FrameBody.Ping(correlation);
          case PONG -> new FrameBody.Pong(grant(in), correlation);
          case BYE -> new FrameBody.Bye();
          case REPLY, BATCH_REPLY -> reply(in);
          default -> new FrameBody.Request(stamp, request(in));
        };
    return new ObjectStreamFrameHeader(
        NUMBER,
        in.getLong(CONNECTION),
        body.creditBytes() == 0 ? 0 : correlation,
        body,
        in.getInt(PAYLOAD_LENGTH),
        in.getInt(PAYLOAD_CRC));
  }

  private static void putGrant(ByteBuffer out, FrameBody.Grant g) {
    out.putInt(LENGTH, g.windowBytes()).putInt(OFFSET, g.windowRequests());
    out.putLong(STAMP, g.osdClock());
  }

  private static FrameBody.Grant grant(ByteBuffer in) {
    return new FrameBody.Grant(in.getInt(LENGTH), in.getInt(OFFSET), in.getLong(STAMP), 0);
  }

  private static void putRequest(ByteBuffer out, ObjectRequest r) {
    int view =
        r.target() instanceof ObjectTarget.Migration m ? MIGRATION | m.attempt() : r.viewVersion();
    FrameVersion4.putFile(out.position(FILE), r.file());
    out.putLong(OBJECT, r.object()).putInt(OFFSET, r.offsetInObject()).putInt(VIEW, view);
    out.putInt(SET, r.target() instanceof ObjectTarget.Cache ? CACHE_SET : r.target().set());
    out.putInt(EPOCH, r.snapshot() == 0 ? r.truncateEpoch() : r.snapshot());
    switch (r) {
      case Read(_, _, var redirect) -> {
        out.put(KIND, r.snapshot() == 0 ? READ : SNAPSHOT_READ);
        redirect.ifPresent(d -> out.putLong(FIRST, d.about()).putLong(SECOND, d.code()));
      }
      case Write _, ReserveWrite _ -> out.put(KIND, WRITE);
      case SyncedWrite w -> {
        out.put(KIND, WRITE).putLong(FIRST, SYNCS);
        w.mtime().ifPresent(time -> out.putLong(SECOND, time.toNanos()));
      }
      case AppendingWrite(_, _, var a) -> {
        out.put(KIND, WRITE).position(FIRST);
        out.putLong(a.writer()).putInt(a.number()).putInt(a.before()).putInt(a.lengthBytes());
        out.putShort(OBJECT_SIZE, (short) Integer.numberOfTrailingZeros(a.objectSizeBytes()));
      }
      case Punch _ -> out.put(KIND, WRITE).putLong(FIRST, PUNCHES);
      case Replay(_, _, var w, _) ->
          out.put(KIND, REWRITE)
              .putLong(FIRST, w.appended() ? ~w.order() : w.order())
              .putLong(SECOND, w.applied());
      case MarkLost _ -> out.put(KIND, WRITE).putLong(FIRST, PUNCHES).putInt(VIEW, view | LOST);
      case CopyVersions _ -> out.put(KIND, WRITE).putInt(VIEW, view | VERSIONS);
      case PresentCapability _ -> out.put(KIND, SHOW);
      case Batch _ -> out.put(KIND, BATCH);
      case CacheCall _ -> out.put(KIND, CACHE).putLong(FIRST, r.snapshot());
    }
  }

  private static ObjectRequest request(ByteBuffer in) {
    ObjectTarget to = target(in);
    ObjectExtent at = new ObjectExtent(in.getLong(OBJECT), in.getInt(OFFSET), in.getInt(LENGTH));
    long first = in.getLong(FIRST);
    long second = in.getLong(SECOND);
    return switch (in.get(KIND)) {
      case READ, SNAPSHOT_READ -> new Read(to, at, ReadRedirectRequestFields.of(second, first));
      case WRITE -> write(in, to, at);
      case REWRITE ->
          new Replay(
              to, at, new ObjectRequest.Rewrite(second, Math.max(first, ~first), first < 0), false);
      case SHOW -> new PresentCapability(to, at);
      case BATCH -> new Batch(to, at);
      case CACHE -> new CacheCall(to, at);
      default -> throw new IllegalArgumentException("an unknown frame kind " + in.get(KIND));
    };
  }

  private static ObjectRequest write(ByteBuffer in, ObjectTarget to, ObjectExtent at) {
    long first = in.position(FIRST).getLong();
    if (in.getInt(APPEND_LENGTH) != 0) {
      int size = 1 << in.getShort(OBJECT_SIZE);
      return new AppendingWrite(
          to, at, new ObjectRequest.Append(first, in.getInt(), in.getInt(), in.getInt(), size));
    }
    if (to instanceof ObjectTarget.Migration && (in.getInt(VIEW) & (VERSIONS | LOST)) != 0) {
      return (in.getInt(VIEW) & VERSIONS) != 0 ? new CopyVersions(to, at) : new MarkLost(to, at);
    }
    if (first == SYNCS) {
      long nanos = in.getLong(SECOND);
      return new SyncedWrite(
          to, at, nanos == 0 ? Optional.empty() : Optional.of(FileTime.ofNanos(nanos)));
    }
    return first == PUNCHES ? new Punch(to, at) : new Write(to, at);
  }

  private static ObjectTarget target(ByteBuffer in) {
    FileId file = FrameVersion4.file(in.position(FILE));
    OsdId owner = new OsdId(file.volume().uuid());
    byte kind = in.get(KIND);
    int set = in.getInt(SET);
    int epoch = in.getInt(EPOCH);
    int view = in.getInt(VIEW);
    int snapshot = kind == CACHE ? (int) in.getLong(FIRST) : kind == SNAPSHOT_READ ? epoch : 0;
    if (set == CACHE_SET) {
      return new ObjectTarget.Cache(file, snapshot, view);
    } else if (owner.isSet() && set == 0) {
      return ObjectTarget.ofSegmentId(owner.set(), (int) file.inode());
    } else if (view >= MIGRATION) {
      return new ObjectTarget.Migration(file, set, epoch, view);
    } else if (kind == BATCH && file.inode() == FileId.ROOT_INODE) {
      return new ObjectTarget.Volume(file.volume(), set);
    }
    return snapshot == 0
        ? new ObjectTarget.File(file, set, epoch, view)
        : new ObjectTarget.Snapshot(file, set, snapshot, view);
  }

  private static void putResult(ByteBuffer out, ObjectIoResult result) {
    out.position(FIRST);
    switch (result) {
      case ObjectIoResult.Read r -> out.putLong(r.truncateEpoch()).putLong(readStatus(r));
      case ObjectIoResult.Written w -> out.putLong(w.isSynced() ? SYNCED : 0).putLong(w.sequence());
      case ObjectIoResult.Appended a -> out.putLong(a.position()).putLong(a.sequence());
      case ObjectIoResult.Transferred _ -> {}
    }
  }

  private static FrameBody reply(ByteBuffer in) {
    int length = in.getInt(LENGTH);
    ObjectExtent.ofLength(length).check();
    long first = in.getLong(FIRST);
    if (in.getInt(ERRNO) == 0) {
      return new FrameBody.UntypedSuccess(length, in.getLong(STAMP), first, in.getLong(SECOND));
    }
    Errno errno = FrameValidator.errno(in.getInt(ERRNO));
    return new FrameBody.Failure(
        length, errno == Errno.EBUSY && first == Errno.EREMCHG.code() ? Errno.EREMCHG : errno);
  }

  /** Interprets a reply by the request that it answers. */
  static ObjectIoResult result(FrameBody.UntypedSuccess reply, int payloadLength, ObjectRequest r) {
    int bytes = r.transferred(payloadLength);
    long incarnation = reply.incarnation();
    return switch (r.kind()) {
      case READ -> readResult(bytes, incarnation, (int) reply.first(), reply.second());
      case WRITE, PUNCH ->
          r instanceof AppendingWrite
              ? new ObjectIoResult.Appended(bytes, incarnation, reply.second(), reply.first())
              : new ObjectIoResult.Written(
                  bytes, incarnation, reply.second(), reply.first() == SYNCED);
      case SHOW, BATCH, CACHE -> new ObjectIoResult.Transferred(bytes, incarnation);
    };
  }

  /**
   * Packs a read's result into the one word that this version has for it, as do the released
   * payloads of batches and redirects. Older clients only compare the word with 0.
   */
  static long readStatus(ObjectIoResult.Read r) {
    if (!r.acceptsReplays()) {
      return 0;
    }
    return r.firstUnwritten().isPresent() ? ~r.firstUnwritten().getAsInt() : 1;
  }

  static ObjectIoResult.Read readResult(int bytes, long incarnation, int epoch, long status) {
    OptionalInt unwritten = status < 0 ? OptionalInt.of((int) ~status) : OptionalInt.empty();
    return new ObjectIoResult.Read(bytes, incarnation, epoch, status != 0, unwritten);
  }
}
