package io.troupe.actors.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import java.lang.foreign.MemorySegment;
import java.nio.ByteOrder;
import java.util.Optional;
import java.util.UUID;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ObjectStreamFrameHeaderTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(3, 4)), 5);
  private static final int KIND = 1;
  private static final int ERRNO = 4;
  private static final int OBJECT = 48;
  private static final int OFFSET = 56;
  private static final int LENGTH = 60;
  private static final int TRUNCATE_EPOCH = 64;
  private static final int VIEW_VERSION = 68;
  private static final int PAYLOAD = 72;

  @Provide
  Arbitrary<ObjectStreamFrameHeader> frames() {
    Arbitrary<int[]> ranges =
        Arbitraries.integers()
            .between(1, ObjectStreamFrameHeader.MAX_PAYLOAD)
            .flatMap(
                length ->
                    Arbitraries.integers()
                        .between(0, ObjectStreamFrameHeader.MAX_PAYLOAD - length)
                        .map(offset -> new int[] {offset, length}));
    Arbitrary<FileId> files =
        Combinators.combine(Arbitraries.longs(), Arbitraries.longs(), Arbitraries.longs())
            .as((a, b, inode) -> new FileId(new VolumeId(new UUID(a, b)), inode));
    Arbitrary<ObjectStreamFrameHeader> requests =
        Combinators.combine(
                Arbitraries.of(
                    ObjectStreamFrameHeader.Kind.READ,
                    ObjectStreamFrameHeader.Kind.WRITE,
                    ObjectStreamFrameHeader.Kind.REPLY),
                files,
                ranges,
                Arbitraries.longs(),
                Arbitraries.longs().greaterOrEqual(0),
                Arbitraries.integers().greaterOrEqual(0),
                Arbitraries.integers())
            .as(
                (kind, file, range, ids, object, version, crc) ->
                    new ObjectStreamFrameHeader(
                        kind,
                        0,
                        ids,
                        ~ids,
                        file,
                        object,
                        range[0],
                        range[1],
                        version,
                        version / 2,
                        kind == ObjectStreamFrameHeader.Kind.READ ? 0 : range[1],
                        crc,
                        0));
    Arbitrary<ObjectStreamFrameHeader> failures =
        Combinators.combine(
                ranges,
                Arbitraries.integers().between(1, 133),
                Arbitraries.integers().between(0, ObjectStreamFrameHeader.MAX_TEXT))
            .as(
                (range, errno, text) ->
                    new ObjectStreamFrameHeader(
                        ObjectStreamFrameHeader.Kind.REPLY,
                        errno,
                        1,
                        2,
                        FILE,
                        0,
                        range[0],
                        range[1],
                        0,
                        0,
                        text,
                        9,
                        0));
    Arbitrary<ObjectStreamFrameHeader> controls =
        Arbitraries.of(
            ObjectStreamFrameHeader.control(
                ObjectStreamFrameHeader.Kind.HELLO,
                7,
                10_000,
                0,
                ObjectStreamFrameHeader.text("aeron:ipc")),
            ObjectStreamFrameHeader.control(
                ObjectStreamFrameHeader.Kind.WELCOME, 7, 6 << 20, 64, MemorySegment.NULL),
            ObjectStreamFrameHeader.ping(7, 99),
            ObjectStreamFrameHeader.grant(
                ObjectStreamFrameHeader.Kind.PONG,
                ObjectStreamFrameHeader.ping(7, 99),
                6 << 20,
                64,
                100),
            ObjectStreamFrameHeader.control(
                ObjectStreamFrameHeader.Kind.BYE, 7, 0, 0, MemorySegment.NULL));
    Arbitrary<ObjectStreamFrameHeader> appends =
        Combinators.combine(Arbitraries.longs(), Arbitraries.integers(), ranges)
            .as(
                (writer, number, range) ->
                    ObjectStreamFrameHeader.request(
                        1,
                        2,
                        append(
                            range, new ObjectRequest.Append(writer, number, 5, 1 << 26, 1 << 20)),
                        3,
                        MemorySegment.ofArray(new byte[range[1]])));
    Arbitrary<ObjectStreamFrameHeader> ends =
        Combinators.combine(Arbitraries.longs(), Arbitraries.longs())
            .as(
                (end, rank) ->
                    ObjectStreamFrameHeader.reply(write(), 7, end, rank, MemorySegment.NULL));
    Arbitrary<ObjectStreamFrameHeader> rewrites =
        Combinators.combine(
                Arbitraries.longs(),
                Arbitraries.longs().greaterOrEqual(0),
                Arbitraries.of(true, false),
                ranges)
            .as(
                (applied, order, appended, range) ->
                    ObjectStreamFrameHeader.request(
                        1,
                        2,
                        new ObjectRequest(
                                ObjectRequest.Kind.WRITE, FILE, 3, range[0], range[1], 4, 5)
                            .again(new ObjectRequest.Rewrite(applied, order, appended)),
                        3,
                        MemorySegment.ofArray(new byte[range[1]])));
    return Arbitraries.oneOf(requests, failures, controls, appends, ends, rewrites);
  }

  private static ObjectRequest append(int[] range, ObjectRequest.Append a) {
    return new ObjectRequest(
        ObjectRequest.Kind.WRITE, FILE, 3, range[0], range[1], 4, 5, Optional.of(a));
  }

  @Test
  void punchIsWriteOfZerosForOlderOsds() {
    ObjectRequest punch = new ObjectRequest(ObjectRequest.Kind.PUNCH, FILE, 3, 100, 50, 4, 5);
    ObjectStreamFrameHeader f =
        ObjectStreamFrameHeader.request(1, 2, punch, 3, MemorySegment.ofArray(new byte[50]));

    assertThat(f.kind()).isEqualTo(ObjectStreamFrameHeader.Kind.WRITE);
    assertThat(f.payloadLength()).isEqualTo(50);
    assertThat(
            ObjectStreamFrameHeader.decode(encoded(f, 0), 0, ObjectStreamFrameHeader.BYTES)
                .toRequest())
        .isEqualTo(punch);
    ObjectRequest again = punch.again(new ObjectRequest.Rewrite(7, 1, false));
    assertThat(
            ObjectStreamFrameHeader.request(1, 2, again, 3, MemorySegment.ofArray(new byte[50]))
                .toRequest()
                .kind())
        .isEqualTo(ObjectRequest.Kind.WRITE);
  }

  @Test
  void aWriteThatAsksForASyncIsAnOrdinaryWriteFrame() {
    ObjectRequest write =
        new ObjectRequest(ObjectRequest.Kind.WRITE, FILE, 3, 100, 50, 4, 5)
            .withSync(Optional.of(new FileTime(7, 8)))
            .of(2);
    ObjectStreamFrameHeader f =
        ObjectStreamFrameHeader.request(1, 2, write, 3, MemorySegment.ofArray(new byte[50]));

    assertThat(f.kind()).isEqualTo(ObjectStreamFrameHeader.Kind.WRITE);
    assertThat(
            ObjectStreamFrameHeader.decode(encoded(f, 0), 0, ObjectStreamFrameHeader.BYTES)
                .toRequest()
                .syncs())
        .isTrue();
    assertThat(
            ObjectStreamFrameHeader.decode(encoded(f, 0), 0, ObjectStreamFrameHeader.BYTES)
                .toRequest()
                .mtime())
        .contains(new FileTime(7, 8));
  }

  @Test
  void aReadOfASnapshotHasItsOwnKindWhichOlderOsdsReject() {
    ObjectRequest read =
        new ObjectRequest(ObjectRequest.Kind.READ, FILE, 3, 100, 50, 4, 5)
            .of(2)
            .with(
                Optional.of(
                    new ReadRedirectRequestFields(ReadRedirectRequestFields.Step.MISSED, 6, 7)))
            .inSnapshot(70_000);

    UnsafeBuffer wire =
        encoded(ObjectStreamFrameHeader.request(1, 2, read, 3, MemorySegment.NULL), 0);

    assertThat(wire.getByte(KIND)).isEqualTo((byte) 12);
    assertThat(ObjectStreamFrameHeader.decode(wire, 0, ObjectStreamFrameHeader.BYTES).toRequest())
        .isEqualTo(read);
  }

  private static UnsafeBuffer encoded(ObjectStreamFrameHeader f, int at) {
    UnsafeBuffer whole = new UnsafeBuffer(new byte[at + ObjectStreamFrameHeader.BYTES]);
    f.encode(new UnsafeBuffer(whole, at, ObjectStreamFrameHeader.BYTES));
    return whole;
  }

  @Property
  void roundTrips(
      @ForAll("frames") ObjectStreamFrameHeader frame, @ForAll @IntRange(max = 100) int at) {
    assertThat(
            ObjectStreamFrameHeader.decode(encoded(frame, at), at, ObjectStreamFrameHeader.BYTES))
        .isEqualTo(frame);
  }

  @Property
  void randomBytesAreDecodedOrRejected(
      @ForAll byte[] noise, @ForAll @IntRange(max = 107) int place) {
    UnsafeBuffer frame = encoded(write(), 0);
    frame.putBytes(place, noise, 0, Math.min(noise.length, ObjectStreamFrameHeader.BYTES - place));
    ObjectStreamFrameHeader.putChecksum(frame);

    try {
      ObjectStreamFrameHeader f =
          ObjectStreamFrameHeader.decode(frame, 0, ObjectStreamFrameHeader.BYTES);
      assertThat(f.payloadLength()).isBetween(0, ObjectStreamFrameHeader.MAX_PAYLOAD);
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageNotContaining("null");
    }
  }

  @Property
  void detectsFlippedHeaderBit(
      @ForAll("frames") ObjectStreamFrameHeader frame,
      @ForAll @IntRange(max = 111) int place,
      @ForAll @IntRange(max = 7) int bit) {
    UnsafeBuffer header = encoded(frame, 0);
    header.putByte(place, (byte) (header.getByte(place) ^ (1 << bit)));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> ObjectStreamFrameHeader.decode(header, 0, ObjectStreamFrameHeader.BYTES));
  }

  private static ObjectStreamFrameHeader write() {
    return new ObjectStreamFrameHeader(
        ObjectStreamFrameHeader.Kind.WRITE, 0, 1, 2, FILE, 3, 100, 50, 4, 5, 50, 6, 0);
  }

  @ParameterizedTest
  @CsvSource({
    ERRNO + ",-5",
    LENGTH + ",0",
    LENGTH + ",-1",
    LENGTH + ",1048577",
    OFFSET + ",-1",
    OFFSET + ",1048527",
    OFFSET + ",2147483647",
    TRUNCATE_EPOCH + ",-1",
    VIEW_VERSION + ",-1",
    PAYLOAD + ",49",
    PAYLOAD + ",51",
    PAYLOAD + ",-1",
    PAYLOAD + ",2147483647"
  })
  void refusesARequestOutOfRange(int field, int value) {
    UnsafeBuffer frame = encoded(write(), 0);
    frame.putInt(field, value, ByteOrder.LITTLE_ENDIAN);
    ObjectStreamFrameHeader.putChecksum(frame);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> ObjectStreamFrameHeader.decode(frame, 0, ObjectStreamFrameHeader.BYTES));
  }

  @ParameterizedTest
  @CsvSource({
    "0,49,1048576",
    "0,-1,1048576",
    "1,50,1048576",
    "-1,50,1048576",
    "0,50,128",
    "0,50,2097152"
  })
  void refusesAnAppendOutOfRange(int before, int length, int objectSize) {
    ObjectRequest r =
        append(new int[] {100, 50}, new ObjectRequest.Append(1, 2, before, length, objectSize));
    ObjectStreamFrameHeader f =
        ObjectStreamFrameHeader.request(1, 2, r, 3, MemorySegment.ofArray(new byte[50]));

    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> ObjectStreamFrameHeader.decode(encoded(f, 0), 0, ObjectStreamFrameHeader.BYTES));
  }

  @Test
  void refusesANegativeObject() {
    UnsafeBuffer frame = encoded(write(), 0);
    frame.putLong(OBJECT, -1, ByteOrder.LITTLE_ENDIAN);
    ObjectStreamFrameHeader.putChecksum(frame);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> ObjectStreamFrameHeader.decode(frame, 0, ObjectStreamFrameHeader.BYTES));
  }

  @ParameterizedTest
  @CsvSource({"0,0", "0,1", KIND + ",14", KIND + ",-1"})
  void refusesOtherVersionsAndKinds(int field, byte value) {
    UnsafeBuffer frame = encoded(write(), 0);
    frame.putByte(field, value);
    ObjectStreamFrameHeader.putChecksum(frame);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> ObjectStreamFrameHeader.decode(frame, 0, ObjectStreamFrameHeader.BYTES));
  }

  @Test
  void refusesLessThanAHeader() {
    assertThatIllegalArgumentException()
        .isThrownBy(
            () ->
                ObjectStreamFrameHeader.decode(
                    encoded(write(), 0), 0, ObjectStreamFrameHeader.BYTES - 1));
  }

  @ParameterizedTest
  @CsvSource({
    "HELLO,9999,0,9",
    "HELLO,10000,0,0",
    "HELLO,10000,0,1025",
    "WELCOME,1048575,64,0",
    "WELCOME,-1,64,0",
    "WELCOME,2147483647,64,0",
    "WELCOME,1048576,0,0",
    "WELCOME,1048576,65537,0",
    "WELCOME,1048576,64,1",
    "PING,0,0,1",
    "PONG,0,0,1048576",
    "BYE,0,0,1"
  })
  void refusesControlsOutOfRange(
      ObjectStreamFrameHeader.Kind kind, int length, int offset, int payload) {
    ObjectStreamFrameHeader f =
        new ObjectStreamFrameHeader(kind, 0, 0, 1, FILE, 0, offset, length, 0, 0, payload, 0, 0);

    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> ObjectStreamFrameHeader.decode(encoded(f, 0), 0, ObjectStreamFrameHeader.BYTES));
  }

  @ParameterizedTest
  @CsvSource({"0,51", "5,4097", "-1,0", "4096,0"})
  void refusesRepliesOutOfRange(int errno, int payload) {
    ObjectStreamFrameHeader f =
        new ObjectStreamFrameHeader(
            ObjectStreamFrameHeader.Kind.REPLY, errno, 1, 2, FILE, 3, 100, 50, 4, 5, payload, 6, 0);

    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> ObjectStreamFrameHeader.decode(encoded(f, 0), 0, ObjectStreamFrameHeader.BYTES));
  }

  @Test
  void truncatesLongText() {
    assertThat(ObjectStreamFrameHeader.text("x".repeat(10_000)).byteSize())
        .isEqualTo(ObjectStreamFrameHeader.MAX_TEXT);
  }

  /** Older clients see EREMCHG as EBUSY. */
  @Test
  void distinguishesEremchgFromEbusy() {
    ObjectStreamFrameHeader asked =
        new ObjectStreamFrameHeader(
            ObjectStreamFrameHeader.Kind.READ,
            0,
            1,
            2,
            FILE,
            0,
            0,
            1,
            0,
            0,
            0,
            ObjectStreamFrameHeader.checksum(MemorySegment.NULL),
            0);
    UnsafeBuffer wire = new UnsafeBuffer(new byte[ObjectStreamFrameHeader.BYTES]);

    ObjectStreamFrameHeader.failure(asked, Errno.EREMCHG, MemorySegment.NULL).encode(wire);
    ObjectStreamFrameHeader elsewhere =
        ObjectStreamFrameHeader.decode(wire, 0, ObjectStreamFrameHeader.BYTES);

    assertThat(elsewhere.errno()).isEqualTo(Errno.EBUSY.code());
    assertThat(elsewhere.failure()).isEqualTo(Errno.EREMCHG);
    assertThat(ObjectStreamFrameHeader.failure(asked, Errno.EBUSY, MemorySegment.NULL).failure())
        .isEqualTo(Errno.EBUSY);
  }
}
