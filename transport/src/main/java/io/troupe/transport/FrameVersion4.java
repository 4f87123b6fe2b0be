package io.troupe.transport;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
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
import java.util.UUID;

/**
 * Version 4 of the {@link ObjectStreamFrameHeader}, since release 0.4; little endian.
 *
 * <pre>
 *   0         1                5                9            17            25     26     108
 *   | version | payload length | payload CRC32C | connection | correlation | type | body | CRC32C |
 *
 *   request: | type of target | target | object | offset | length | own fields | start deadline |
 *   success: | credit | bytes | incarnation | type of result | own fields |
 * </pre>
 *
 * Fields are the components of the records, in order, and zeros fill the rest. Types and booleans
 * are u8. An append has the binary logarithm of its object size (u8), and fills the whole body.
 */
final class FrameVersion4 {
  static final int NUMBER = 4;
  static final int PAYLOAD_LENGTH = 1;

  // Types of frames.
  private static final byte WELCOME = 1;
  private static final byte PING = 2;
  private static final byte PONG = 3;
  private static final byte BYE = 4;
  private static final byte SUCCESS = 5;
  private static final byte FAILURE = 6;
  private static final byte READ = 7;
  private static final byte WRITE = 8;
  private static final byte SYNCED_WRITE = 9;
  private static final byte APPEND = 10;
  private static final byte PUNCH = 11;
  private static final byte REPLAY = 12;
  private static final byte MARK_LOST = 13;
  private static final byte COPY_VERSIONS = 14;
  private static final byte CAPABILITY = 15;
  private static final byte BATCH = 16;
  private static final byte CACHE_CALL = 17;
  private static final byte RESERVE_WRITE = 18;
  private static final byte SWAP = 32;
  private static final byte SWAP_REPLY = 33;

  // Types of targets.
  private static final byte FILE = 1;
  private static final byte SNAPSHOT = 2;
  private static final byte MIGRATION = 3;
  private static final byte CACHE = 4;
  private static final byte VOLUME = 5;
  private static final byte SEGMENT = 6;
  private static final byte SHARD = 7;
  private static final byte MEMBER_STATUS = 8;

  // Types of results.
  private static final byte DATA = 1;
  private static final byte WRITTEN = 2;
  private static final byte APPENDED = 3;
  private static final byte TRANSFERRED = 4;

  private FrameVersion4() {}

  static void encode(ObjectStreamFrameHeader frame, ByteBuffer out) {
    out.putInt(frame.payloadLength()).putInt(frame.payloadChecksum());
    out.putLong(frame.connection()).putLong(frame.correlation());
    switch (frame.body()) {
      case FrameBody.Request(long deadline, ObjectRequest r) ->
          putRequest(out, r).putLong(deadline);
      case FrameBody.Success s -> putResult(out.put(SUCCESS).putInt(s.creditBytes()), s.result());
      case FrameBody.Failure f -> out.put(FAILURE).putInt(f.creditBytes()).putInt(f.errno().code());
      case FrameBody.Welcome w -> putGrant(out.put(WELCOME), w.grant());
      case FrameBody.Ping p -> out.put(PING).putLong(p.clientClock());
      case FrameBody.Pong p -> putGrant(out.put(PONG), p.grant()).putLong(p.clientClock());
      case FrameBody.Swap s -> out.put(SWAP).putLong(s.otherConnection());
      case FrameBody.SwapReply s -> out.put(SWAP_REPLY).put((byte) (s.accepted() ? 1 : 0));
      case FrameBody.Bye _ -> out.put(BYE);
      case FrameBody.Hello _, FrameBody.UntypedSuccess _ ->
          throw new IllegalArgumentException(frame.body() + " exists only in version 3");
    }
  }

  static ObjectStreamFrameHeader decode(int version, ByteBuffer in) {
    int length = in.getInt();
    int checksum = in.getInt();
    return new ObjectStreamFrameHeader(
        version, in.getLong(), in.getLong(), body(in), length, checksum);
  }

  private static FrameBody body(ByteBuffer in) {
    byte type = in.get();
    return switch (type) {
      case SUCCESS -> new FrameBody.Success(in.getInt(), result(in));
      case FAILURE -> new FrameBody.Failure(in.getInt(), FrameValidator.errno(in.getInt()));
      case WELCOME -> new FrameBody.Welcome(grant(in));
      case PING -> new FrameBody.Ping(in.getLong());
      case PONG -> new FrameBody.Pong(grant(in), in.getLong());
      case SWAP -> new FrameBody.Swap(in.getLong());
      case SWAP_REPLY -> new FrameBody.SwapReply(in.get() != 0);
      case BYE -> new FrameBody.Bye();
      default -> {
        ObjectRequest request = request(type, in);
        yield new FrameBody.Request(in.getLong(), request);
      }
    };
  }

  private static ByteBuffer putRequest(ByteBuffer out, ObjectRequest r) {
    return switch (r) {
      case Read(_, _, var redirect) ->
          begin(out, READ, r)
              .putLong(redirect.isPresent() ? redirect.get().code() : 0)
              .putLong(redirect.isPresent() ? redirect.get().about() : 0);
      case Write _ -> begin(out, WRITE, r);
      case ReserveWrite _ -> begin(out, RESERVE_WRITE, r);
      case SyncedWrite(_, _, var mtime) -> {
        begin(out, SYNCED_WRITE, r).put(flag(mtime.isPresent()));
        yield mtime.isPresent() ? out.putLong(mtime.get().toNanos()) : out;
      }
      case AppendingWrite(_, _, var a) -> {
        begin(out, APPEND, r).putLong(a.writer()).putInt(a.number());
        out.putInt(a.before()).putInt(a.lengthBytes());
        yield out.put((byte) Integer.numberOfTrailingZeros(a.objectSizeBytes()));
      }
      case Punch _ -> begin(out, PUNCH, r);
      case Replay(_, _, var w, boolean punches) -> {
        begin(out, REPLAY, r).putLong(w.applied()).putLong(w.order());
        yield out.put(flag(w.appended())).put(flag(punches));
      }
      case MarkLost _ -> begin(out, MARK_LOST, r);
      case CopyVersions _ -> begin(out, COPY_VERSIONS, r);
      case PresentCapability _ -> begin(out, CAPABILITY, r);
      case Batch _ -> begin(out, BATCH, r);
      case CacheCall _ -> begin(out, CACHE_CALL, r);
    };
  }

  private static ByteBuffer begin(ByteBuffer out, byte type, ObjectRequest r) {
    putTarget(out.put(type), r.target());
    return out.putLong(r.object()).putInt(r.offsetInObject()).putInt(r.lengthBytes());
  }

  private static ObjectRequest request(byte type, ByteBuffer in) {
    ObjectTarget to = target(in);
    ObjectExtent at = new ObjectExtent(in.getLong(), in.getInt(), in.getInt());
    return switch (type) {
      case READ -> new Read(to, at, ReadRedirectRequestFields.of(in.getLong(), in.getLong()));
      case WRITE -> new Write(to, at);
      case RESERVE_WRITE -> new ReserveWrite(to, at);
      case SYNCED_WRITE ->
          new SyncedWrite(
              to, at, flag(in) ? Optional.of(FileTime.ofNanos(in.getLong())) : Optional.empty());
      case APPEND ->
          new AppendingWrite(
              to,
              at,
              new ObjectRequest.Append(
                  in.getLong(), in.getInt(), in.getInt(), in.getInt(), 1 << in.get()));
      case PUNCH -> new Punch(to, at);
      case REPLAY ->
          new Replay(
              to, at, new ObjectRequest.Rewrite(in.getLong(), in.getLong(), flag(in)), flag(in));
      case MARK_LOST -> new MarkLost(to, at);
      case COPY_VERSIONS -> new CopyVersions(to, at);
      case CAPABILITY -> new PresentCapability(to, at);
      case BATCH -> new Batch(to, at);
      case CACHE_CALL -> new CacheCall(to, at);
      default -> throw new IllegalArgumentException("an unknown frame type " + type);
    };
  }

  private static void putTarget(ByteBuffer out, ObjectTarget target) {
    switch (target) {
      case ObjectTarget.File(FileId file, int set, int epoch, int view) ->
          putFile(out.put(FILE), file).putInt(set).putInt(epoch).putInt(view);
      case ObjectTarget.Snapshot(FileId file, int set, int snapshot, int view) ->
          putFile(out.put(SNAPSHOT), file).putInt(set).putInt(snapshot).putInt(view);
      case ObjectTarget.Migration(FileId file, int set, int epoch, int attempt) ->
          putFile(out.put(MIGRATION), file).putInt(set).putInt(epoch).putInt(attempt);
      case ObjectTarget.Cache(FileId file, int snapshot, int view) ->
          putFile(out.put(CACHE), file).putInt(snapshot).putInt(view);
      case ObjectTarget.Volume t -> putVolume(out.put(VOLUME), t.volume()).putInt(t.set());
      case ObjectTarget.Segment t -> out.put(SEGMENT).putInt(t.replicaSet()).putInt(t.number());
      case ObjectTarget.Shard t -> out.put(SHARD).putInt(t.replicaSet()).putInt(t.number());
      case ObjectTarget.MemberStatus t -> out.put(MEMBER_STATUS).putInt(t.replicaSet());
    }
  }

  private static ObjectTarget target(ByteBuffer in) {
    return switch (in.get()) {
      case FILE -> new ObjectTarget.File(file(in), in.getInt(), in.getInt(), in.getInt());
      case SNAPSHOT -> new ObjectTarget.Snapshot(file(in), in.getInt(), in.getInt(), in.getInt());
      case MIGRATION -> new ObjectTarget.Migration(file(in), in.getInt(), in.getInt(), in.getInt());
      case CACHE -> new ObjectTarget.Cache(file(in), in.getInt(), in.getInt());
      case VOLUME -> new ObjectTarget.Volume(volume(in), in.getInt());
      case SEGMENT -> new ObjectTarget.Segment(in.getInt(), in.getInt());
      case SHARD -> new ObjectTarget.Shard(in.getInt(), in.getInt());
      case MEMBER_STATUS -> new ObjectTarget.MemberStatus(in.getInt());
      default -> throw new IllegalArgumentException("an unknown type of target");
    };
  }

  private static void putResult(ByteBuffer out, ObjectIoResult result) {
    out.putInt(result.bytes()).putLong(result.incarnation());
    switch (result) {
      case ObjectIoResult.Read r -> {
        out.put(DATA).putInt(r.truncateEpoch()).put(flag(r.acceptsReplays()));
        out.put(flag(r.firstUnwritten().isPresent())).putInt(r.firstUnwritten().orElse(0));
      }
      case ObjectIoResult.Written w ->
          out.put(WRITTEN).putLong(w.sequence()).put(flag(w.isSynced()));
      case ObjectIoResult.Appended a ->
          out.put(APPENDED).putLong(a.sequence()).putLong(a.position());
      case ObjectIoResult.Transferred _ -> out.put(TRANSFERRED);
    }
  }

  private static ObjectIoResult result(ByteBuffer in) {
    int bytes = in.getInt();
    long incarnation = in.getLong();
    return switch (in.get()) {
      case DATA ->
          new ObjectIoResult.Read(
              bytes,
              incarnation,
              in.getInt(),
              flag(in),
              flag(in) ? OptionalInt.of(in.getInt()) : OptionalInt.empty());
      case WRITTEN -> new ObjectIoResult.Written(bytes, incarnation, in.getLong(), flag(in));
      case APPENDED -> new ObjectIoResult.Appended(bytes, incarnation, in.getLong(), in.getLong());
      case TRANSFERRED -> new ObjectIoResult.Transferred(bytes, incarnation);
      default -> throw new IllegalArgumentException("an unknown type of result");
    };
  }

  private static ByteBuffer putGrant(ByteBuffer out, FrameBody.Grant g) {
    return out.putInt(g.windowBytes())
        .putInt(g.windowRequests())
        .putLong(g.osdClock())
        .putInt(g.termBytes());
  }

  private static FrameBody.Grant grant(ByteBuffer in) {
    return new FrameBody.Grant(in.getInt(), in.getInt(), in.getLong(), in.getInt());
  }

  static ByteBuffer putFile(ByteBuffer out, FileId file) {
    return putVolume(out, file.volume()).putLong(file.inode());
  }

  static FileId file(ByteBuffer in) {
    return new FileId(volume(in), in.getLong());
  }

  private static ByteBuffer putVolume(ByteBuffer out, VolumeId volume) {
    UUID id = volume.uuid();
    return out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }

  private static VolumeId volume(ByteBuffer in) {
    return new VolumeId(new UUID(in.getLong(), in.getLong()));
  }

  private static byte flag(boolean value) {
    return (byte) (value ? 1 : 0);
  }

  private static boolean flag(ByteBuffer in) {
    return in.get() != 0;
  }
}
