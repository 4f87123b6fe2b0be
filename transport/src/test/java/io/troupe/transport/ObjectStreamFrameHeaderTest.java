package io.troupe.transport;

import static io.troupe.transport.TestFrames.AT;
import static io.troupe.transport.TestFrames.FILE;
import static io.troupe.transport.TestFrames.LIVE;
import static io.troupe.transport.TestFrames.decode;
import static io.troupe.transport.TestFrames.encode;
import static io.troupe.transport.TestFrames.frame;
import static io.troupe.transport.TestFrames.received;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.troupe.actors.errors.Errno;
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
import java.nio.ByteOrder;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.UUID;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ObjectStreamFrameHeaderTest {
  private static final int MAX = ObjectStreamFrameHeader.MAX_PAYLOAD;

  @Provide
  Arbitrary<ObjectStreamFrameHeader> frames() {
    return Arbitraries.randomValue(ObjectStreamFrameHeaderTest::anyFrame);
  }

  @SafeVarargs
  private static <T> T oneOf(Random r, T... values) {
    return values[r.nextInt(values.length)];
  }

  private static int natural(Random r) {
    return oneOf(r, 0, 1, r.nextInt(1 << 29));
  }

  private static long anyLong(Random r) {
    return oneOf(r, 0L, 1L, 2L, -1L, r.nextLong());
  }

  private static ObjectStreamFrameHeader anyFrame(Random r) {
    int version = oneOf(r, 3, 4);
    var grant =
        new FrameBody.Grant(
            MAX + natural(r),
            1 + r.nextInt(1 << 16),
            anyLong(r),
            version == 3 ? 0 : TermLengths.MAX);
    int length = 1 + r.nextInt(MAX);
    return switch (r.nextInt(10)) {
      case 0 ->
          frame(3, new FrameBody.Hello(anyLong(r), anyLong(r), 10_000 + natural(r), version), 9);
      case 1 ->
          frame(
              version,
              oneOf(
                  r,
                  new FrameBody.Welcome(grant),
                  new FrameBody.Ping(anyLong(r)),
                  new FrameBody.Pong(grant, anyLong(r)),
                  new FrameBody.Bye()),
              0);
      case 2 ->
          frame(version, new FrameBody.Failure(length, oneOf(r, Errno.values())), r.nextInt(4097));
      case 3, 4 ->
          frame(4, new FrameBody.Success(length, anyResult(r, length)), oneOf(r, 0, length));
      default -> TestFrames.request(version, anyRequest(r, version, length));
    };
  }

  private static ObjectIoResult anyResult(Random r, int length) {
    OptionalInt unwritten = oneOf(r, OptionalInt.empty(), OptionalInt.of(natural(r) % length));
    return oneOf(
        r,
        new ObjectIoResult.Read(length, anyLong(r), natural(r), r.nextBoolean(), unwritten),
        new ObjectIoResult.Written(length, anyLong(r), anyLong(r), r.nextBoolean()),
        new ObjectIoResult.Appended(length, anyLong(r), anyLong(r), anyLong(r)),
        new ObjectIoResult.Transferred(length, anyLong(r)));
  }

  private static ObjectRequest anyRequest(Random r, int version, int length) {
    var file = new FileId(new VolumeId(new UUID(r.nextLong(), r.nextLong())), anyLong(r));
    var at = new ObjectExtent(anyLong(r) >>> 1, r.nextInt(MAX - length + 1), length);
    ObjectTarget live = new ObjectTarget.File(file, natural(r), natural(r), natural(r));
    ObjectTarget snapshot = new ObjectTarget.Snapshot(file, natural(r), 1 + natural(r), natural(r));
    ObjectTarget copy = new ObjectTarget.Migration(file, natural(r), natural(r), r.nextInt());
    ObjectTarget storage =
        ObjectTarget.ofSegmentId(1 + natural(r), oneOf(r, 0, 1 << 30) + natural(r));
    var redirect =
        new ReadRedirectRequestFields(
            oneOf(r, ReadRedirectRequestFields.Step.values()), r.nextInt(), anyLong(r));
    var rewrite = new ObjectRequest.Rewrite(anyLong(r), anyLong(r) >>> 1, r.nextBoolean());
    return oneOf(
        r,
        new Read(
            oneOf(r, live, snapshot, storage),
            at,
            Optional.of(redirect).filter(_ -> r.nextBoolean())),
        new Write(oneOf(r, live, copy, storage), at),
        version > 3 ? new ReserveWrite(live, at) : new Write(live, at),
        new SyncedWrite(
            live, at, Optional.of(FileTime.ofNanos(anyLong(r) | 1)).filter(_ -> r.nextBoolean())),
        new AppendingWrite(
            live, at, new ObjectRequest.Append(anyLong(r), r.nextInt(), natural(r), 1 << 30, MAX)),
        new Punch(oneOf(r, live, copy), at),
        new Replay(live, at, rewrite, version > 3 && r.nextBoolean()),
        new MarkLost(copy, at),
        new CopyVersions(copy, at),
        new PresentCapability(oneOf(r, live, new ObjectTarget.Cache(file, 0, 0)), at),
        new Batch(new ObjectTarget.Volume(file.volume(), natural(r)), at),
        new CacheCall(
            oneOf(r, live, snapshot, new ObjectTarget.Cache(file, natural(r), natural(r))), at));
  }

  @Property(tries = 3_000)
  void roundTrips(
      @ForAll("frames") ObjectStreamFrameHeader frame,
      @ForAll @IntRange(max = 100) int at,
      @ForAll boolean isDirect) {
    UnsafeBuffer whole =
        new UnsafeBuffer(isDirect ? ByteBuffer.allocateDirect(256) : ByteBuffer.allocate(256));
    UnsafeBuffer header = new UnsafeBuffer(whole, at, ObjectStreamFrameHeader.BYTES);

    frame.encode(header);

    assertThat(ObjectStreamFrameHeader.decode(whole, at, header.capacity())).isEqualTo(frame);
    assertThat(ObjectStreamFrameHeader.length(header, header.capacity()))
        .isEqualTo(header.capacity() + frame.payloadLength());
  }

  @Property(tries = 3_000)
  void randomBytesAreDecodedOrRejected(
      @ForAll("frames") ObjectStreamFrameHeader frame,
      @ForAll byte[] noise,
      @ForAll @IntRange(max = 107) int place) {
    UnsafeBuffer header = encode(frame);
    header.putBytes(place, noise, 0, Math.min(noise.length, header.capacity() - place));
    TestFrames.putChecksum(header);

    try {
      assertThat(decode(header).payloadLength()).isBetween(0, MAX);
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageNotContaining("null");
    }
  }

  @Property
  void detectsFlippedHeaderBit(
      @ForAll("frames") ObjectStreamFrameHeader frame,
      @ForAll @IntRange(max = 111) int place,
      @ForAll @IntRange(max = 7) int bit) {
    UnsafeBuffer header = encode(frame);
    header.putByte(place, (byte) (header.getByte(place) ^ (1 << bit)));

    assertThatIllegalArgumentException().isThrownBy(() -> decode(header));
  }

  @Test
  void aReplayedPunchIsAWriteOfZerosOnlyForOlderOsds() {
    ObjectRequest again = new Punch(LIVE, AT).again(new ObjectRequest.Rewrite(7, 1, false));

    assertThat(received(4, again).kind()).isEqualTo(ObjectRequest.Kind.PUNCH);
    assertThat(received(3, again).kind()).isEqualTo(ObjectRequest.Kind.WRITE);
  }

  private static void assertRefused(FrameBody body, int payload) {
    for (int version : body instanceof FrameBody.Hello ? List.of(3) : List.of(3, 4)) {
      UnsafeBuffer header = encode(new ObjectStreamFrameHeader(version, 1, 2, body, payload, 0));
      assertThatIllegalArgumentException().isThrownBy(() -> decode(header));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "-1,0,50,50",
    "3,0,0,0",
    "3,0,-1,0",
    "3,0,1048577,1048577",
    "3,-1,50,50",
    "3,1048527,50,50",
    "3,2147483647,50,50",
    "3,0,50,49",
    "3,0,50,51",
    "3,0,50,-1",
    "3,0,50,2147483647"
  })
  void refusesARequestOutOfRange(long object, int offset, int length, int payload) {
    assertRefused(
        new FrameBody.Request(3, new Write(LIVE, new ObjectExtent(object, offset, length))),
        payload);
  }

  @ParameterizedTest
  @CsvSource({"-5,0,0", "2147483647,0,0", "0,-1,0", "0,0,-1"})
  void refusesATargetOutOfRange(int set, int epoch, int view) {
    assertRefused(
        new FrameBody.Request(3, new Write(new ObjectTarget.File(FILE, set, epoch, view), AT)), 50);
  }

  @Test
  void refusesARequestThatDoesNotSuitItsTarget() {
    assertThat(
            List.of(
                new Write(LIVE, AT).inSnapshot(1),
                new Write(LIVE, AT).inCache(),
                new MarkLost(LIVE, AT),
                new CopyVersions(LIVE, AT),
                new Write(new ObjectTarget.Volume(FILE.volume(), 0), AT),
                new Write(ObjectTarget.live(ObjectTarget.segmentFile(1, 1), 0, 0), AT),
                new Write(ObjectTarget.live(FILE, 0, 1 << 30), AT),
                new Write(new ObjectTarget.Segment(1, 0), AT),
                new Write(new ObjectTarget.Shard(1, -1), AT),
                new CacheCall(new ObjectTarget.Segment(1, 1), AT),
                new Batch(new ObjectTarget.Segment(1, 1), AT)))
        .allSatisfy(r -> assertThatIllegalArgumentException().isThrownBy(() -> received(4, r)));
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
    var append = new ObjectRequest.Append(1, 2, before, length, objectSize);
    assertRefused(new FrameBody.Request(3, new AppendingWrite(LIVE, AT, append)), 50);
  }

  @ParameterizedTest
  @CsvSource({"3,0,0", "3,0,1", "4,0,6", "3,1,14", "3,1,-1", "4,25,0", "4,25,19", "4,26,9"})
  void refusesOtherVersionsAndTypes(int version, int field, byte value) {
    UnsafeBuffer header = encode(TestFrames.request(version, new Write(LIVE, AT)));
    header.putByte(field, value);
    TestFrames.putChecksum(header);

    assertThatIllegalArgumentException().isThrownBy(() -> decode(header));
  }

  @Test
  void refusesLessThanAHeader() {
    UnsafeBuffer header = encode(frame(4, new FrameBody.Bye(), 0));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> ObjectStreamFrameHeader.decode(header, 0, header.capacity() - 1));
  }

  @ParameterizedTest
  @CsvSource({
    "1048575,64,0",
    "-1,64,0",
    "2147483647,64,0",
    "1048576,0,0",
    "1048576,65537,0",
    "1048576,64,1"
  })
  void refusesWindowsOutOfRange(int bytes, int requests, int payload) {
    var grant = new FrameBody.Grant(bytes, requests, 0, 0);
    assertRefused(new FrameBody.Welcome(grant), payload);
    assertRefused(new FrameBody.Pong(grant, 0), payload);
  }

  @Test
  void refusesControlsAndRepliesOutOfRange() {
    assertRefused(new FrameBody.Hello(1, 1, 9_999, 4), 9);
    assertRefused(new FrameBody.Hello(1, 1, 10_000, 4), 0);
    assertRefused(new FrameBody.Hello(1, 1, 10_000, 4), 1025);
    assertRefused(new FrameBody.Ping(0), 1);
    assertRefused(new FrameBody.Bye(), 1);
    assertRefused(new FrameBody.Success(50, new ObjectIoResult.Transferred(50, 0)), 51);
    assertRefused(new FrameBody.Failure(50, Errno.EIO), 4097);
  }

  @ParameterizedTest
  @CsvSource({"3,4,-1", "3,4,4096", "4,30,0", "4,30,4096"})
  void refusesAnErrnoOutOfRange(int version, int field, int errno) {
    UnsafeBuffer header = encode(frame(version, new FrameBody.Failure(50, Errno.EIO), 0));
    header.putInt(field, errno, ByteOrder.LITTLE_ENDIAN);
    TestFrames.putChecksum(header);

    assertThatIllegalArgumentException().isThrownBy(() -> decode(header));
  }

  @Test
  void truncatesLongText() {
    assertThat(ObjectStreamFrameHeader.text("x".repeat(10_000)).byteSize())
        .isEqualTo(ObjectStreamFrameHeader.MAX_TEXT);
  }
}
