package io.troupe.actors.stream;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import java.lang.foreign.MemorySegment;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The header of every message of an object stream; little endian.
 *
 * <pre>
 *    0 version u8 | 1 kind u8 | 2 binary logarithm of the object size u16
 *    4 errno of a REPLY, set of OSDs of a READ or WRITE i32
 *    8 correlation i64 | 16 connection i64
 *   24 volume uuid (2 × i64) | 40 inode i64 | 48 object i64
 *   56 offset in object i32 | 60 length i32 | 64 truncate epoch i32 | 68 view version i32
 *   72 payload length i32 | 76 CRC32C of the payload i32
 *   80 stamp i64
 *   88 writer i64 | 96 number of its append i32
 *  100 bytes of the append before these i32 | 104 length of the append i32
 *  108 CRC32C of all before it i32
 *  112 payload
 * </pre>
 *
 * The append fields are 0 if there is no append, and some frames reuse them. In the writer field, a
 * REPLY to an append has the end of the file. A REPLY to a READ has the file's truncate epoch
 * there, or 0 from an older OSD. EREMCHG is sent as EBUSY with its own number in that field, so
 * older clients see EBUSY and retry.
 *
 * <p>At offset 96, a REPLY has the write's sequence number (i64; 0 if the OSD does not support
 * write replay). A REWRITE replays an acknowledged WRITE. It has the original sequence number in
 * the writer field, with all bits inverted for an append, and the latest one at 96; see {@link
 * ObjectRequest.Rewrite}. It is sent only to OSDs that reply with sequence numbers.
 *
 * <p>A READ from a client that accepts redirects has the argument of its {@link
 * ReadRedirectRequestFields} in the writer field, and the rest at 96. Older OSDs ignore both and
 * return the data. Newer ones may reply EREMOTE, with a {@link ReadRedirect} as the detail.
 *
 * <p>A WRITE that punches a hole has 1 in the writer field. An OSD that ignores the field writes
 * the zeros in the payload. So does a REWRITE, which has no space for the flag.
 *
 * <p>A WRITE that asks for a sync has 2 in the writer field, and its REPLY has 1 there if the data
 * is on stable storage. An OSD of release 0.2 ignores the request and replies with 0. Such a WRITE
 * may have the modification time of the file at 96, in nanoseconds.
 *
 * <p>A SNAPSHOT_READ is a READ with the number of a snapshot in place of the truncate epoch.
 *
 * <p>A SHOW is a WRITE whose payload is a capability. Only untrusted clients send it, and they do
 * not exist in clusters with older OSDs.
 *
 * <p>A BATCH and its BATCH_REPLY carry a {@link SmallIoBatchCodec}. Their {@code length} is the
 * space that they take in the window, and bounds both payloads. A BATCH that fails as a whole gets
 * a REPLY.
 *
 * <p>A CACHE frame is like a BATCH, and gets a BATCH_REPLY. It has the number of a snapshot, or 0,
 * in the writer field. Since protocol 21.
 *
 * <p>HELLO has the reply stream's id in {@code length} and the client id in {@code correlation}.
 * Its payload is the reply channel and, on a second line, the intended OSD; see {@link #greeting}.
 * WELCOME and PONG have the window's bytes in {@code length} and its requests in {@code offset}.
 * PING has the client's clock in {@code correlation}, which PONG echoes. A failed REPLY has the
 * error detail as payload.
 *
 * @param stamp in a HELLO, the client's connection number; in a WELCOME or PONG, the OSD's clock;
 *     in a READ or WRITE, the start deadline by that clock; in a REPLY, the replica's incarnation
 * @param end see {@link ObjectIoResult}; in a request, the writer field as described above
 * @param sequence see {@link ObjectIoResult}; in a request, the field at 96 as described above
 */
record ObjectStreamFrameHeader(
    Kind kind,
    int errnoOrSet,
    long correlation,
    long connection,
    FileId file,
    long object,
    int offset,
    int length,
    int truncateEpoch,
    int viewVersion,
    int payloadLength,
    int payloadChecksum,
    long stamp,
    Optional<ObjectRequest.Append> append,
    long end,
    long sequence) {
  static final int BYTES = 112;
  static final byte VERSION = 3;

  /** The maximum payload size, which is that of the largest object. */
  static final int MAX_PAYLOAD = 1 << 20;

  /** The maximum size of a text payload. */
  static final int MAX_TEXT = 4096;

  /** The maximum size of a HELLO payload. */
  static final int MAX_GREETING = 1024;

  /** The lowest stream id for replies. */
  static final int FIRST_REPLY_STREAM = 10_000;

  private static final int MAX_WINDOW_BYTES = 1 << 30;
  private static final int MAX_WINDOW_REQUESTS = 1 << 16;
  private static final int MAX_ERRNO = 4095;
  private static final int HEADER_CRC_OFFSET = 108;
  private static final long PUNCH_FLAG = 1;
  private static final long SYNC_FLAG = 2;

  private static final ByteOrder LE = ByteOrder.LITTLE_ENDIAN;
  private static final FileId NONE = new FileId(new VolumeId(new UUID(0, 0)), 0);
  private static final Kind[] KINDS = Kind.values();

  /** Creates a header without append fields. */
  ObjectStreamFrameHeader(
      Kind kind,
      int errno,
      long correlation,
      long connection,
      FileId file,
      long object,
      int offset,
      int length,
      int truncateEpoch,
      int viewVersion,
      int payloadLength,
      int payloadChecksum,
      long stamp) {
    this(
        kind,
        errno,
        correlation,
        connection,
        file,
        object,
        offset,
        length,
        truncateEpoch,
        viewVersion,
        payloadLength,
        payloadChecksum,
        stamp,
        Optional.empty(),
        0,
        0);
  }

  /** The frame type. The wire format uses the ordinal. */
  enum Kind {
    HELLO,
    WELCOME,
    READ,
    WRITE,
    REPLY,
    PING,
    PONG,
    BYE,
    REWRITE,
    SHOW,
    BATCH,
    BATCH_REPLY,
    SNAPSHOT_READ,
    CACHE
  }

  static ObjectStreamFrameHeader control(
      Kind kind, long connection, int length, int offset, MemorySegment payload) {
    return new ObjectStreamFrameHeader(
        kind, 0, 0, connection, NONE, 0, offset, length, 0, 0, size(payload), checksum(payload), 0);
  }

  static ObjectStreamFrameHeader ping(long connection, long clientsClock) {
    return new ObjectStreamFrameHeader(
        Kind.PING, 0, clientsClock, connection, NONE, 0, 0, 0, 0, 0, 0, 0, 0);
  }

  /** Creates a WELCOME or PONG with the granted window and the OSD's time. */
  static ObjectStreamFrameHeader grant(
      Kind kind, ObjectStreamFrameHeader request, int windowBytes, int windowRequests, long clock) {
    return new ObjectStreamFrameHeader(
        kind,
        0,
        request.correlation,
        request.connection,
        NONE,
        0,
        windowRequests,
        windowBytes,
        0,
        0,
        0,
        0,
        clock);
  }

  /** Returns the HELLO payload: the reply channel and the intended OSD incarnation. */
  static MemorySegment greeting(String channel, String osd) {
    return text(channel + "\n" + osd);
  }

  static ObjectStreamFrameHeader hello(
      long connection, long client, long number, int replyStream, MemorySegment channel) {
    return new ObjectStreamFrameHeader(
        Kind.HELLO,
        0,
        client,
        connection,
        NONE,
        0,
        0,
        replyStream,
        0,
        0,
        size(channel),
        checksum(channel),
        number);
  }

  static ObjectStreamFrameHeader request(
      long connection,
      long correlation,
      ObjectRequest r,
      long startDeadline,
      MemorySegment payload) {
    return new ObjectStreamFrameHeader(
        switch (r.kind()) {
          case READ -> r.snapshot() == 0 ? Kind.READ : Kind.SNAPSHOT_READ;
          case SHOW -> Kind.SHOW;
          case BATCH -> Kind.BATCH;
          case CACHE -> Kind.CACHE;
          case WRITE, PUNCH -> r.rewrite().isPresent() ? Kind.REWRITE : Kind.WRITE;
        },
        r.set(),
        correlation,
        connection,
        r.file(),
        r.object(),
        r.offsetInObject(),
        r.lengthBytes(),
        r.snapshot() == 0 ? r.truncateEpoch() : r.snapshot(),
        r.viewVersion(),
        size(payload),
        checksum(payload),
        startDeadline,
        r.append(),
        r.rewrite()
            .map(w -> w.appended() ? ~w.order() : w.order())
            .orElseGet(
                () ->
                    r.kind() == ObjectRequest.Kind.PUNCH
                        ? PUNCH_FLAG
                        : r.syncs()
                            ? SYNC_FLAG
                            : r.kind() == ObjectRequest.Kind.CACHE
                                ? r.snapshot()
                                : r.referral().map(ReadRedirectRequestFields::about).orElse(0L)),
        r.rewrite()
            .map(ObjectRequest.Rewrite::applied)
            .or(() -> r.mtime().map(FileTime::toNanos))
            .orElseGet(() -> r.referral().map(ReadRedirectRequestFields::code).orElse(0L)));
  }

  static ObjectStreamFrameHeader reply(
      ObjectStreamFrameHeader request, int errno, MemorySegment payload) {
    return reply(request, errno, 0, 0, 0, payload);
  }

  /** Creates a successful reply. */
  static ObjectStreamFrameHeader reply(
      ObjectStreamFrameHeader request,
      long incarnation,
      long end,
      long sequence,
      MemorySegment payload) {
    return reply(request, 0, incarnation, end, sequence, payload);
  }

  private static ObjectStreamFrameHeader reply(
      ObjectStreamFrameHeader request,
      int errno,
      long incarnation,
      long end,
      long sequence,
      MemorySegment payload) {
    return new ObjectStreamFrameHeader(
        (request.kind == Kind.BATCH || request.kind == Kind.CACHE) && errno == 0
            ? Kind.BATCH_REPLY
            : Kind.REPLY,
        errno,
        request.correlation,
        request.connection,
        request.file,
        request.object,
        request.offset,
        request.length,
        request.truncateEpoch,
        request.viewVersion,
        size(payload),
        checksum(payload),
        incarnation,
        Optional.empty(),
        end,
        sequence);
  }

  static ObjectStreamFrameHeader failure(
      ObjectStreamFrameHeader request, Errno errno, MemorySegment detail) {
    return errno == Errno.EREMCHG
        ? reply(request, Errno.EBUSY.code(), 0, errno.code(), 0, detail)
        : reply(request, errno.code(), detail);
  }

  /** Returns the error of a failed REPLY. */
  Errno failure() {
    return Errno.ofCode(
        errno() == Errno.EBUSY.code() && end == Errno.EREMCHG.code()
            ? Errno.EREMCHG.code()
            : errno());
  }

  ObjectRequest toRequest() {
    return new ObjectRequest(
        requestKind(),
        file,
        object,
        offset,
        length,
        kind == Kind.SNAPSHOT_READ || (kind == Kind.CACHE && end != 0) ? 0 : truncateEpoch,
        viewVersion,
        append,
        errnoOrSet,
        kind == Kind.REWRITE
            ? Optional.of(new ObjectRequest.Rewrite(sequence, end < 0 ? ~end : end, end < 0))
            : Optional.empty(),
        isRead() ? ReadRedirectRequestFields.of(sequence, end) : Optional.empty(),
        syncs(),
        syncs() && sequence != 0 ? Optional.of(FileTime.ofNanos(sequence)) : Optional.empty(),
        kind == Kind.CACHE ? (int) end : kind == Kind.SNAPSHOT_READ ? truncateEpoch : 0);
  }

  private boolean isRead() {
    return kind == Kind.READ || kind == Kind.SNAPSHOT_READ;
  }

  private boolean syncs() {
    return kind == Kind.WRITE && end == SYNC_FLAG;
  }

  private ObjectRequest.Kind requestKind() {
    if (isRead()) {
      return ObjectRequest.Kind.READ;
    }
    if (kind == Kind.SHOW) {
      return ObjectRequest.Kind.SHOW;
    }
    if (kind == Kind.CACHE) {
      return ObjectRequest.Kind.CACHE;
    }
    if (kind == Kind.BATCH) {
      return ObjectRequest.Kind.BATCH;
    }
    return kind == Kind.WRITE && end == PUNCH_FLAG
        ? ObjectRequest.Kind.PUNCH
        : ObjectRequest.Kind.WRITE;
  }

  /** Returns the error number of a REPLY; 0 for success. */
  int errno() {
    return errnoOrSet;
  }

  /** Encodes text as a payload, truncated to the maximum size. */
  static MemorySegment text(String s) {
    byte[] all = s.getBytes(StandardCharsets.UTF_8);
    return MemorySegment.ofArray(all.length <= MAX_TEXT ? all : Arrays.copyOf(all, MAX_TEXT));
  }

  static String text(MemorySegment payload) {
    return StandardCharsets.UTF_8.decode(payload.asByteBuffer()).toString();
  }

  private static int size(MemorySegment payload) {
    return (int) payload.byteSize();
  }

  static int checksum(MemorySegment bytes) {
    if (bytes.byteSize() == 0) {
      return 0;
    }
    CRC32C crc = new CRC32C();
    crc.update(bytes.asByteBuffer());
    return (int) crc.getValue();
  }

  @SuppressWarnings("EnumOrdinal") // the wire format is the ordinal
  void encode(MutableDirectBuffer out) {
    out.putByte(0, VERSION);
    out.putByte(1, (byte) kind.ordinal());
    out.putInt(4, errnoOrSet, LE);
    out.putLong(8, correlation, LE);
    out.putLong(16, connection, LE);
    out.putLong(24, file.volume().uuid().getMostSignificantBits(), LE);
    out.putLong(32, file.volume().uuid().getLeastSignificantBits(), LE);
    out.putLong(40, file.inode(), LE);
    out.putLong(48, object, LE);
    out.putInt(56, offset, LE);
    out.putInt(60, length, LE);
    out.putInt(64, truncateEpoch, LE);
    out.putInt(68, viewVersion, LE);
    out.putInt(72, payloadLength, LE);
    out.putInt(76, payloadChecksum, LE);
    out.putLong(80, stamp, LE);
    if (append.isPresent()) {
      ObjectRequest.Append a = append.get();
      out.putShort(2, (short) Integer.numberOfTrailingZeros(a.objectSizeBytes()), LE);
      putAppend(out, a.writer(), a.number(), a.before(), a.lengthBytes());
    } else {
      out.putShort(2, (short) 0, LE);
      putAppend(out, end, 0, 0, 0);
      out.putLong(96, sequence, LE);
    }
    putChecksum(out);
  }

  private static void putAppend(
      MutableDirectBuffer out, long writer, int number, int before, int length) {
    out.putLong(88, writer, LE);
    out.putInt(96, number, LE);
    out.putInt(100, before, LE);
    out.putInt(104, length, LE);
  }

  private static Optional<ObjectRequest.Append> append(DirectBuffer in, int at) {
    int length = in.getInt(at + 104, LE);
    return length == 0
        ? Optional.empty()
        : Optional.of(
            new ObjectRequest.Append(
                in.getLong(at + 88, LE),
                in.getInt(at + 96, LE),
                in.getInt(at + 100, LE),
                length,
                1 << in.getShort(at + 2, LE)));
  }

  static void putChecksum(MutableDirectBuffer header) {
    header.putInt(HEADER_CRC_OFFSET, headerChecksum(header, 0), LE);
  }

  /**
   * Computes the header's CRC. Without it, a flipped bit in an offset would misplace valid data.
   */
  private static int headerChecksum(DirectBuffer in, int at) {
    CRC32C crc = new CRC32C();
    int begin = in.wrapAdjustment() + at;
    byte[] array = in.byteArray();
    if (array != null) {
      crc.update(array, begin, HEADER_CRC_OFFSET);
    } else {
      crc.update(in.byteBuffer().duplicate().limit(begin + HEADER_CRC_OFFSET).position(begin));
    }
    return (int) crc.getValue();
  }

  /**
   * Returns the length of the frame at the buffer's start, including its payload, or {@code
   * available} if the header is incomplete.
   */
  static int length(DirectBuffer in, int available) {
    return available < BYTES ? available : BYTES + Math.clamp(in.getInt(72, LE), 0, MAX_PAYLOAD);
  }

  /**
   * Reads a header.
   *
   * @throws IllegalArgumentException with the reason, if it is not a valid frame of this version
   */
  static ObjectStreamFrameHeader decode(DirectBuffer in, int at, int available) {
    if (available < BYTES) {
      throw new IllegalArgumentException(
          "a frame of " + available + " bytes, which is shorter than a header");
    }
    if (in.getByte(at) != VERSION) {
      throw new IllegalArgumentException(
          "a frame of version "
              + in.getByte(at)
              + ", not "
              + VERSION
              + ": the peer runs an incompatible release of Troupe");
    }
    if (in.getInt(at + HEADER_CRC_OFFSET, LE) != headerChecksum(in, at)) {
      throw new IllegalArgumentException("a header with a wrong checksum");
    }
    int kind = in.getByte(at + 1);
    if (kind < 0 || kind >= KINDS.length) {
      throw new IllegalArgumentException("an unknown frame kind " + kind);
    }
    int payload = in.getInt(at + 72, LE);
    if (payload < 0 || payload > MAX_PAYLOAD) {
      throw new IllegalArgumentException("an invalid payload length of " + payload + " bytes");
    }
    Optional<ObjectRequest.Append> append = append(in, at);
    ObjectStreamFrameHeader f =
        new ObjectStreamFrameHeader(
            KINDS[kind],
            in.getInt(at + 4, LE),
            in.getLong(at + 8, LE),
            in.getLong(at + 16, LE),
            new FileId(
                new VolumeId(new UUID(in.getLong(at + 24, LE), in.getLong(at + 32, LE))),
                in.getLong(at + 40, LE)),
            in.getLong(at + 48, LE),
            in.getInt(at + 56, LE),
            in.getInt(at + 60, LE),
            in.getInt(at + 64, LE),
            in.getInt(at + 68, LE),
            payload,
            in.getInt(at + 76, LE),
            in.getLong(at + 80, LE),
            append,
            append.isPresent() ? 0 : in.getLong(at + 88, LE),
            append.isPresent() ? 0 : in.getLong(at + 96, LE));
    f.check();
    return f;
  }

  private void check() {
    checkErrnoOrSet();
    switch (kind) {
      case READ, SNAPSHOT_READ, WRITE, REWRITE, SHOW -> {
        checkRange(object, offset, length);
        if (truncateEpoch < 0 || viewVersion < 0) {
          throw new IllegalArgumentException(
              "a header with a negative field: truncate epoch "
                  + truncateEpoch
                  + ", view version "
                  + viewVersion);
        }
        expectPayload(isRead() ? 0 : length);
        append.ifPresent(this::checkAppend);
      }
      case REPLY -> {
        checkRange(object, offset, length);
        if (errno() != 0
            ? payloadLength > MAX_TEXT
            : payloadLength != 0 && payloadLength != length) {
          throw new IllegalArgumentException(
              "a reply to a request for "
                  + length
                  + " bytes with an invalid payload length of "
                  + payloadLength);
        }
      }
      case BATCH, BATCH_REPLY, CACHE -> {
        checkRange(object, offset, length);
        if (payloadLength > length) {
          throw new IllegalArgumentException(
              kind + " of " + length + " bytes with an invalid payload length of " + payloadLength);
        }
      }
      case HELLO -> {
        if (length < FIRST_REPLY_STREAM || payloadLength < 1 || payloadLength > MAX_GREETING) {
          throw new IllegalArgumentException(
              "an invalid HELLO with reply stream "
                  + length
                  + " and a payload of "
                  + payloadLength
                  + " bytes");
        }
      }
      case WELCOME, PONG -> {
        if (length < MAX_PAYLOAD
            || length > MAX_WINDOW_BYTES
            || offset < 1
            || offset > MAX_WINDOW_REQUESTS) {
          throw new IllegalArgumentException(
              "an invalid flow control window of " + length + " bytes in " + offset + " requests");
        }
        expectPayload(0);
      }
      case PING, BYE -> expectPayload(0);
    }
  }

  private void checkErrnoOrSet() {
    int highest =
        switch (kind) {
          case REPLY -> MAX_ERRNO;
          case READ, SNAPSHOT_READ, WRITE, REWRITE, SHOW, BATCH, CACHE -> Integer.MAX_VALUE;
          case HELLO, WELCOME, PING, PONG, BYE, BATCH_REPLY -> 0;
        };
    if (errnoOrSet < 0 || errnoOrSet > highest) {
      throw new IllegalArgumentException(
          kind + " with an invalid errno or replica set number " + errnoOrSet);
    }
  }

  private void checkAppend(ObjectRequest.Append a) {
    if (kind != Kind.WRITE
        || a.before() < 0
        || a.before() > a.lengthBytes() - length
        || a.objectSizeBytes() > MAX_PAYLOAD
        || offset > a.objectSizeBytes() - length) {
      throw new IllegalArgumentException(
          kind
              + " of "
              + length
              + " bytes at "
              + offset
              + " with the invalid append parameters "
              + a);
    }
  }

  private void expectPayload(int bytes) {
    if (payloadLength != bytes) {
      throw new IllegalArgumentException(
          kind + " of " + length + " bytes with an invalid payload length of " + payloadLength);
    }
  }

  /** Throws {@link IllegalArgumentException} unless the range is valid within an object. */
  static void checkRange(long object, int offset, int length) {
    if (length < 1
        || length > MAX_PAYLOAD
        || offset < 0
        || offset > MAX_PAYLOAD - length
        || object < 0) {
      throw new IllegalArgumentException(
          "an invalid range of " + length + " bytes at " + offset + " of object " + object);
    }
  }
}
