package io.troupe.transport;

import io.troupe.actors.id.FileId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The payloads of a {@link ObjectRequest.Kind#BATCH} request and of its reply: reads and writes of
 * the first bytes of many files of one volume, on one OSD or replica set. Little endian.
 *
 * <pre>
 *   request | bytes of the whole request i32 | members i32 |
 *     each: | kind u8 | inode i64 | length i32 | truncate epoch i32 | view i32 | written bytes |
 *   reply, in the order of the request
 *     each: | served u8 | incarnation i64 | sequence i64 | truncate epoch i32 | read bytes, if served |
 * </pre>
 *
 * <p>The kind is 0 for a read, 1 for a write, and 2 for a read of a snapshot, whose number replaces
 * the truncate epoch. A read has its {@link FrameVersion3#readStatus} in place of a sequence
 * number.
 *
 * <p>The OSD either serves a member or declines it. A reply carries no error codes: the client
 * sends a declined member again as a request of its own, and that request reports the error. A
 * served write is on stable storage.
 */
public final class SmallIoBatchCodec {
  /** Above this size the bytes cost more than the request that carries them. */
  public static final int MAX_MEMBER_BYTES = 64 << 10;

  /** Bounds the files that one batch keeps locked on the OSD. */
  public static final int MAX_MEMBERS = 256;

  private static final int HEAD_BYTES = 8;

  /** The header size of a member, in both request and reply. */
  private static final int ENTRY_BYTES = 21;

  private static final byte READ = 0;
  private static final byte WRITE = 1;
  private static final byte SNAPSHOT_READ = 2;

  /**
   * One read or write.
   *
   * @param memory the bytes of a write; on the client also the destination of a read
   */
  public record Member(ObjectRequest request, MemorySegment memory) {
    public boolean isWrite() {
      return request.kind() == ObjectRequest.Kind.WRITE;
    }
  }

  /**
   * The OSD's reply for a member that it has served.
   *
   * @param bytes the data read; empty for a write
   */
  public record MemberResult(ObjectIoResult result, MemorySegment bytes) {
    /** Returns the reply for a write. It has no length, which the client knows. */
    public static MemberResult written(long incarnation, long sequence) {
      return new MemberResult(
          new ObjectIoResult.Written(0, incarnation, sequence, true), MemorySegment.NULL);
    }
  }

  private final List<Member> members = new ArrayList<>();
  private int requestBytes = HEAD_BYTES;
  private int replyBytes;

  /** Whether a request can be a member of a batch. */
  public static boolean accepts(ObjectRequest r) {
    return (r instanceof ObjectRequest.Read
            || r instanceof ObjectRequest.Write
            || (r instanceof ObjectRequest.SyncedWrite w && w.mtime().isEmpty()))
        && (r.target() instanceof ObjectTarget.File || r.target() instanceof ObjectTarget.Snapshot)
        && r.object() == 0
        && r.offsetInObject() == 0
        && r.lengthBytes() > 0
        && r.lengthBytes() <= MAX_MEMBER_BYTES
        && r.truncateEpoch() >= 0
        && r.viewVersion() >= 0;
  }

  /**
   * Adds a member that is {@linkplain #accepts accepted} and belongs to the volume of the others.
   *
   * @return false if the batch is full
   */
  public boolean add(Member member) {
    int length = member.request().lengthBytes();
    int request = requestBytes + ENTRY_BYTES + (member.isWrite() ? length : 0);
    int reply = replyBytes + ENTRY_BYTES + (member.isWrite() ? 0 : length);
    if (members.size() == MAX_MEMBERS
        || Math.max(request, reply) > ObjectStreamFrameHeader.MAX_PAYLOAD) {
      return false;
    }
    members.add(member);
    requestBytes = request;
    replyBytes = reply;
    return true;
  }

  public List<Member> members() {
    return Collections.unmodifiableList(members);
  }

  /**
   * Returns the request that carries the batch. Its length is the larger of the two payload sizes.
   */
  public ObjectRequest request() {
    return new ObjectRequest.Batch(
        new ObjectTarget.Volume(members.getFirst().request().file().volume(), 0),
        ObjectExtent.ofLength(Math.max(requestBytes, replyBytes)));
  }

  /** The memory for {@link #request}. It starts with the members; the reply overwrites them. */
  public MemorySegment encode() {
    ByteBuffer out = allocate(Math.max(requestBytes, replyBytes));
    MemorySegment memory = MemorySegment.ofBuffer(out);
    out.putInt(requestBytes).putInt(members.size());
    for (Member m : members) {
      ObjectRequest r = m.request();
      out.put(m.isWrite() ? WRITE : r.snapshot() == 0 ? READ : SNAPSHOT_READ)
          .putLong(r.file().inode());
      out.putInt(r.lengthBytes())
          .putInt(r.snapshot() == 0 ? r.truncateEpoch() : r.snapshot())
          .putInt(r.viewVersion());
      if (m.isWrite()) {
        take(out, memory, r.lengthBytes()).copyFrom(m.memory());
      }
    }
    return memory;
  }

  /** The part of encoded memory that is sent. */
  public static MemorySegment payloadOf(MemorySegment encoded) {
    return encoded.asSlice(0, view(encoded).getInt());
  }

  /**
   * Reads a request. The members of the result refer to the payload.
   *
   * @throws IllegalArgumentException if the payload is malformed
   */
  public static SmallIoBatchCodec decode(ObjectRequest carrier, MemorySegment payload) {
    SmallIoBatchCodec batch = new SmallIoBatchCodec();
    ByteBuffer in = view(payload);
    require(in.remaining() >= HEAD_BYTES && in.getInt() == payload.byteSize(), "wrong size");
    for (int left = in.getInt(); left > 0; left--) {
      require(in.remaining() >= ENTRY_BYTES, "truncated request");
      byte kind = in.get();
      require(kind >= READ && kind <= SNAPSHOT_READ, "unknown kind of request");
      boolean isWrite = kind == WRITE;
      FileId file = new FileId(carrier.file().volume(), in.getLong());
      ObjectExtent extent = ObjectExtent.ofLength(in.getInt());
      ObjectRequest r =
          ObjectRequest.of(
              isWrite ? ObjectRequest.Kind.WRITE : ObjectRequest.Kind.READ,
              new ObjectTarget.File(file, carrier.target().set(), in.getInt(), in.getInt()),
              extent);
      require(accepts(r), "a request that cannot be batched");
      MemorySegment bytes = take(in, payload, isWrite ? r.lengthBytes() : 0);
      require(
          batch.add(new Member(kind == SNAPSHOT_READ ? r.inSnapshot(r.truncateEpoch()) : r, bytes)),
          "too large");
    }
    require(!in.hasRemaining(), "trailing bytes");
    require(
        batch.replyBytes <= carrier.lengthBytes(), "the reply would exceed the client's buffer");
    return batch;
  }

  /** Encodes a reply; an empty outcome declines its member. */
  public static MemorySegment encodeReply(List<Optional<MemberResult>> outcomes) {
    long read =
        outcomes.stream().flatMap(Optional::stream).mapToLong(s -> s.bytes.byteSize()).sum();
    ByteBuffer out = allocate(Math.toIntExact((long) outcomes.size() * ENTRY_BYTES + read));
    for (Optional<MemberResult> outcome : outcomes) {
      if (outcome.isEmpty()) {
        out.position(out.position() + ENTRY_BYTES);
        continue;
      }
      MemberResult s = outcome.get();
      out.put((byte) 1).putLong(s.result.incarnation());
      if (s.result instanceof ObjectIoResult.Read r) {
        out.putLong(FrameVersion3.readStatus(r)).putInt(r.truncateEpoch());
      } else {
        out.putLong(s.result.sequence()).putInt(0);
      }
      out.put(s.bytes.asByteBuffer());
    }
    return MemorySegment.ofBuffer(out.clear());
  }

  /** Visits the members that a well-formed reply has not declined. */
  public void forEachServed(MemorySegment reply, Consumer<ObjectRequest> action) {
    ByteBuffer in = view(reply);
    int at = 0;
    for (Member m : members) {
      if (in.get(at) != 0) {
        action.accept(m.request());
        at += m.isWrite() ? 0 : m.request().lengthBytes();
      }
      at += ENTRY_BYTES;
    }
  }

  /**
   * Reads the reply, and copies what was read to the memory of its members.
   *
   * @return for each member its result, or nothing if the OSD has declined it
   * @throws IllegalArgumentException if the reply is malformed
   */
  public List<Optional<ObjectIoResult>> decodeReply(MemorySegment reply) {
    List<Optional<ObjectIoResult>> results = new ArrayList<>(members.size());
    ByteBuffer in = view(reply);
    for (Member m : members) {
      require(in.remaining() >= ENTRY_BYTES, "truncated outcome");
      boolean isServed = in.get() != 0;
      long incarnation = in.getLong();
      long sequence = in.getLong();
      int epoch = in.getInt();
      int length = m.request().lengthBytes();
      if (isServed && !m.isWrite()) {
        m.memory().copyFrom(take(in, reply, length));
      }
      results.add(
          isServed
              ? Optional.of(
                  m.isWrite()
                      ? new ObjectIoResult.Written(length, incarnation, sequence, true)
                      : FrameVersion3.readResult(length, incarnation, epoch, sequence))
              : Optional.empty());
    }
    require(!in.hasRemaining(), "trailing bytes");
    return results;
  }

  private static MemorySegment take(ByteBuffer in, MemorySegment of, int length) {
    require(in.remaining() >= length, "truncated content");
    MemorySegment bytes = of.asSlice(in.position(), length);
    in.position(in.position() + length);
    return bytes;
  }

  private static ByteBuffer allocate(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static ByteBuffer view(MemorySegment bytes) {
    return bytes.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException("malformed batch: " + problem);
    }
  }
}
