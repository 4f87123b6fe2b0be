package io.troupe.transport;

import static io.troupe.transport.TestFrames.AT;
import static io.troupe.transport.TestFrames.FILE;
import static io.troupe.transport.TestFrames.LIVE;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.FileTime;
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
import io.troupe.actors.stream.ObjectRequest.SyncedWrite;
import io.troupe.actors.stream.ObjectRequest.Write;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import java.lang.foreign.MemorySegment;
import java.util.Base64;
import java.util.Optional;
import java.util.OptionalInt;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

/**
 * The Base64 strings are headers that the classes of release 0.3 have encoded. Never change them.
 */
final class FrameVersion3Test {
  private static final ObjectTarget COPY = new ObjectTarget.Migration(FILE, 0, 4, 6);

  @Test
  void readsAndWritesTheReleasedRequests() {
    assertRequest(
        new Read(LIVE, AT, Optional.empty()),
        "AwIAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAAAAAAAAAAAADAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAb0GwUA==");
    assertRequest(
        new Read(
            new ObjectTarget.Snapshot(FILE, 2, 70_000, 5),
            AT,
            Optional.of(
                new ReadRedirectRequestFields(ReadRedirectRequestFields.Step.FETCHES, -6, 7))),
        "AwwAAAIAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAHARAQAFAAAAAAAAAAAAAAADAAAAAAAAAAcAAAAAAAAAAvr///////8AAAAAKu/Zcw==");
    assertRequest(
        new Write(LIVE.inSet(2), AT),
        "AwMAAAIAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58DAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAXboT+w==");
    assertRequest(
        new SyncedWrite(LIVE, AT, Optional.of(new FileTime(7, 8))),
        "AwMAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58DAAAAAAAAAAIAAAAAAAAACIY7oQEAAAAAAAAAuL2Pcg==");
    assertRequest(
        new SyncedWrite(LIVE, AT, Optional.empty()),
        "AwMAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58DAAAAAAAAAAIAAAAAAAAAAAAAAAAAAAAAAAAACVMjGg==");
    assertRequest(
        new AppendingWrite(LIVE, AT, new ObjectRequest.Append(1, 9, 10, 70, 4096)),
        "AwMMAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58DAAAAAAAAAAEAAAAAAAAACQAAAAoAAABGAAAAbzRGoQ==");
    assertRequest(
        new Punch(LIVE, AT),
        "AwMAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58DAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAAAAAzkvnQw==");
    assertRequest(
        new Replay(LIVE, AT, new ObjectRequest.Rewrite(9, 8, true), false),
        "AwgAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58DAAAAAAAAAPf/////////CQAAAAAAAAAAAAAAlhy4Eg==");
    assertRequest(
        new Replay(LIVE, AT, new ObjectRequest.Rewrite(9, 8, false), false),
        "AwgAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58DAAAAAAAAAAgAAAAAAAAACQAAAAAAAAAAAAAAQtAN7A==");
    assertRequest(
        new Write(COPY, AT),
        "AwMAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAGAABAMgAAAGKNW58DAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAENv7Gw==");
    assertRequest(
        new Punch(COPY, AT),
        "AwMAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAGAABAMgAAAGKNW58DAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAAAAArSy4LA==");
    assertRequest(
        new MarkLost(COPY, AT),
        "AwMAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAGAABgMgAAAGKNW58DAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAAAAAooA3qA==");
    assertRequest(
        new CopyVersions(COPY, AT),
        "AwMAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAGAABQMgAAAGKNW58DAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAbzZK2w==");
    assertRequest(
        new PresentCapability(new ObjectTarget.Cache(FILE, 0, 0), AT),
        "AwkAAP///38CAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAAAAAAAAAAAMgAAAGKNW58DAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAHySv0Q==");
    assertRequest(
        new Batch(new ObjectTarget.Volume(FILE.volume(), 2), ObjectExtent.ofLength(50)),
        "AwoAAAIAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAA"
            + "AAAAMgAAAAAAAAAAAAAAMgAAAGKNW58DAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA8gFteA==");
    assertRequest(
        new CacheCall(LIVE, AT),
        "Aw0AAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58DAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA/PGpYg==");
    assertRequest(
        new CacheCall(LIVE, AT).inSnapshot(9),
        "Aw0AAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAkAAAAFAAAAMgAAAGKNW58DAAAAAAAAAAkAAAAAAAAAAAAAAAAAAAAAAAAAgbVdAg==");
    assertRequest(
        new CacheCall(new ObjectTarget.Cache(FILE, 9, 5), AT),
        "Aw0AAP///38CAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAkAAAAFAAAAMgAAAGKNW58DAAAAAAAAAAkAAAAAAAAAAAAAAAAAAAAAAAAASbRvng==");
    assertRequest(
        new Write(new ObjectTarget.Segment(2, 7), AT),
        "AwMAAAAAAAACAAAAAAAAAAEAAAAAAAAAAIAAAAAAAAACAAAAAAAAgAcAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAAAAAAAAAAAMgAAAGKNW58DAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAr1GUng==");
    assertRequest(
        new Read(
            new ObjectTarget.Shard(2, 7),
            AT,
            Optional.of(
                new ReadRedirectRequestFields(ReadRedirectRequestFields.Step.FETCHES, -6, 7))),
        "AwIAAAAAAAACAAAAAAAAAAEAAAAAAAAAAIAAAAAAAAACAAAAAAAAgAcAAEAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAAAAAAAAAAAAAAAAAAAAAADAAAAAAAAAAcAAAAAAAAAAvr///////8AAAAAqLPfOw==");
    assertRequest(
        new Read(new ObjectTarget.MemberStatus(2), AT, Optional.empty()),
        "AwIAAAAAAAACAAAAAAAAAAEAAAAAAAAAAIAAAAAAAAACAAAAAAAAgAAAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAAAAAAAAAAAAAAAAAAAAAADAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAElDP7g==");
  }

  @Test
  void readsAndWritesTheReleasedReplies() {
    assertReply(
        new Read(LIVE, AT, Optional.empty()),
        new ObjectIoResult.Read(50, 7, 4, true, OptionalInt.empty()),
        "AwQAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58HAAAAAAAAAAQAAAAAAAAAAQAAAAAAAAAAAAAAOuqkkg==");
    assertReply(
        new Read(LIVE, AT, Optional.empty()),
        new ObjectIoResult.Read(50, 7, 4, false, OptionalInt.empty()),
        "AwQAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAMgAAAGKNW58HAAAAAAAAAAQAAAAAAAAAAAAAAAAAAAAAAAAACj7Vow==");
    assertReply(
        new Write(LIVE.inSet(2), AT),
        new ObjectIoResult.Written(50, 7, 9, false),
        "AwQAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAAAAAAAAAAAAHAAAAAAAAAAAAAAAAAAAACQAAAAAAAAAAAAAA9x/xZA==");
    assertReply(
        new SyncedWrite(LIVE, AT, Optional.of(new FileTime(7, 8))),
        new ObjectIoResult.Written(50, 7, 9, true),
        "AwQAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAAAAAAAAAAAAHAAAAAAAAAAEAAAAAAAAACQAAAAAAAAAAAAAASuiyUw==");
    assertReply(
        new AppendingWrite(LIVE, AT, new ObjectRequest.Append(1, 9, 10, 70, 4096)),
        new ObjectIoResult.Appended(50, 7, 9, 1),
        "AwQAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAAAAAAAAAAAAAHAAAAAAAAAAEAAAAAAAAACQAAAAAAAAAAAAAASuiyUw==");
    assertReply(
        new Batch(new ObjectTarget.Volume(FILE.volume(), 2), ObjectExtent.ofLength(50)),
        new ObjectIoResult.Transferred(21, 7),
        "AwsAAAAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAA"
            + "AAAAMgAAAAAAAAAAAAAAFQAAAJFgWs4HAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA4EOp7g==");
  }

  @Test
  void distinguishesEremchgFromEbusy() {
    assertFailure(
        Errno.EBUSY,
        "AwQAABAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAABQAAADV2ckUAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAUFu3xw==");
    assertFailure(
        Errno.EREMCHG,
        "AwQAABAAAAACAAAAAAAAAAEAAAAAAAAAAwAAAAAAAAAEAAAAAAAAAAUAAAAAAAAAAwAAAAAAAABk"
            + "AAAAMgAAAAQAAAAFAAAABQAAADV2ckUAAAAAAAAAAE4AAAAAAAAAAAAAAAAAAAAAAAAAOlQPJg==");
  }

  @Test
  void readsAndWritesTheReleasedControlFrames() {
    assertControl(
        new FrameBody.Hello(5, 6, 10_000, 3),
        "AwAAAAAAAAAFAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
            + "AAAAECcAAAAAAAAAAAAACQAAAKNo5bsGAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAnz8NGQ==");
    assertControl(
        new FrameBody.Welcome(new FrameBody.Grant(1 << 20, 64, 100, 0)),
        "AwEAAAAAAAAAAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABA"
            + "AAAAAAAQAAAAAAAAAAAAAAAAAAAAAABkAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAATdUtRA==");
    assertControl(
        new FrameBody.Ping(99),
        "AwUAAAAAAABjAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
            + "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA8QbY4g==");
    assertControl(
        new FrameBody.Pong(new FrameBody.Grant(1 << 20, 64, 100, 0), 99),
        "AwYAAAAAAABjAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABA"
            + "AAAAAAAQAAAAAAAAAAAAAAAAAAAAAABkAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAzzSNYQ==");
    assertControl(
        new FrameBody.Bye(),
        "AwcAAAAAAAAAAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
            + "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAlQ48SQ==");
  }

  private static UnsafeBuffer bytes(String released) {
    return new UnsafeBuffer(Base64.getDecoder().decode(released));
  }

  private static void assertRequest(ObjectRequest request, String released) {
    assertFrame(TestFrames.request(3, request), released);
  }

  private static void assertControl(FrameBody body, String released) {
    assertFrame(TestFrames.frame(3, body, body instanceof FrameBody.Hello ? 9 : 0), released);
  }

  private static void assertFrame(ObjectStreamFrameHeader frame, String released) {
    assertThat(TestFrames.decode(bytes(released))).isEqualTo(frame);
    assertThat(TestFrames.encode(frame).byteArray()).isEqualTo(bytes(released).byteArray());
  }

  private static void assertReply(ObjectRequest request, ObjectIoResult result, String released) {
    ObjectStreamFrameHeader frame = TestFrames.decode(bytes(released));
    int length = frame.payloadLength();
    assertThat(frame.correlation()).isEqualTo(2);
    assertThat(FrameVersion3.result((FrameBody.UntypedSuccess) frame.body(), length, request))
        .isEqualTo(result);
    assertEqualButForAddress(
        TestFrames.request(3, request).success(result, MemorySegment.ofArray(new byte[length])),
        released);
  }

  private static void assertFailure(Errno errno, String released) {
    ObjectStreamFrameHeader frame = TestFrames.frame(3, new FrameBody.Failure(50, errno), 5);
    assertThat(TestFrames.decode(bytes(released))).isEqualTo(frame);
    assertEqualButForAddress(frame, released);
  }

  /** No released client reads the file, object, offset, epoch or view of a reply. */
  private static void assertEqualButForAddress(ObjectStreamFrameHeader reply, String released) {
    UnsafeBuffer expected = bytes(released);
    expected.setMemory(24, 36, (byte) 0);
    expected.putLong(64, 0);
    TestFrames.putChecksum(expected);
    assertThat(TestFrames.encode(reply).byteArray()).isEqualTo(expected.byteArray());
  }
}
