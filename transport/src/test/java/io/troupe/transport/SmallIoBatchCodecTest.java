package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SmallIoBatchCodecTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 2));

  private static SmallIoBatchCodec.Member member(ObjectRequest.Kind kind, long inode, int length) {
    return new SmallIoBatchCodec.Member(
        ObjectRequest.of(
            kind,
            ObjectTarget.live(new FileId(VOLUME, inode), 3, 4),
            new ObjectExtent(0, 0, length)),
        MemorySegment.ofArray(new byte[length]).fill((byte) inode));
  }

  /** Fills each read with the negated inode number, and declines inode 13. */
  private static void serve(
      ObjectRequest request, MemorySegment payload, ObjectResponder responder) {
    List<Optional<SmallIoBatchCodec.MemberResult>> outcomes = new ArrayList<>();
    for (SmallIoBatchCodec.Member m : SmallIoBatchCodec.decode(request, payload).members()) {
      long inode = m.request().file().inode();
      MemorySegment read =
          MemorySegment.ofArray(new byte[m.isWrite() ? 0 : m.request().lengthBytes()]);
      long lastWritten =
          m.isWrite() ? m.memory().get(ValueLayout.JAVA_BYTE, m.memory().byteSize() - 1) : 0;
      outcomes.add(
          Optional.of(
                  new SmallIoBatchCodec.MemberResult(
                      read.byteSize() == 0
                          ? new ObjectIoResult.Written(0, 7, lastWritten, true)
                          : new ObjectIoResult.Read(0, 7, 3, false, OptionalInt.empty()),
                      read.fill((byte) -inode)))
              .filter(memberResult -> inode != 13));
    }
    responder.ok(SmallIoBatchCodec.encodeReply(outcomes), 0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"in-process", "shared-memory", "udp"})
  void eachMemberGetsItsOwnOutcome(String transport) throws Exception {
    ObjectStreamSettings settings = ObjectStreamSettingsFixture.of("request-timeout = 20s");
    SmallIoBatchCodec batch = new SmallIoBatchCodec();
    batch.add(member(ObjectRequest.Kind.WRITE, 11, 5_000));
    batch.add(member(ObjectRequest.Kind.READ, 13, 60_000));
    batch.add(member(ObjectRequest.Kind.READ, 12, 9_000));
    MemorySegment memory = batch.encode();

    ObjectIoResult done;
    try (var server =
            ObjectStreamServer.start(settings, "127.0.0.1", SmallIoBatchCodecTest::serve);
        var client =
            transport.equals("in-process")
                ? ObjectStreamClient.startWithInProcessLinks(settings)
                : ObjectStreamClient.start(settings)) {
      StreamEndpoint near = server.endpoint();
      StreamEndpoint osd = transport.equals("udp") ? near.withHostId("elsewhere") : near;
      done =
          client
              .transfer(osd, batch.request(), memory)
              .toCompletableFuture()
              .get(60, TimeUnit.SECONDS)
              .orThrow();
    }

    assertThat(batch.decodeReply(memory.asSlice(0, done.bytes())))
        .containsExactly(
            Optional.of(new ObjectIoResult.Written(5_000, 7, 11, true)),
            Optional.empty(),
            Optional.of(new ObjectIoResult.Read(9_000, 7, 3, false, OptionalInt.empty())));
    assertThat(batch.members().getLast().memory().toArray(ValueLayout.JAVA_BYTE)).containsOnly(-12);
  }

  @Test
  void readsOfSnapshotsAndOfLiveDataShareABatch() {
    SmallIoBatchCodec.Member live = member(ObjectRequest.Kind.READ, 2, 10);
    ObjectRequest ofSnapshot = live.request().inSnapshot(70_000);
    SmallIoBatchCodec batch = new SmallIoBatchCodec();
    batch.add(new SmallIoBatchCodec.Member(ofSnapshot, live.memory()));
    batch.add(live);

    SmallIoBatchCodec decoded =
        SmallIoBatchCodec.decode(batch.request(), SmallIoBatchCodec.payloadOf(batch.encode()));

    assertThat(decoded.members())
        .map(SmallIoBatchCodec.Member::request)
        .containsExactly(ofSnapshot, live.request());
  }

  @Test
  void aBatchNeverExceedsOneFrame() {
    for (var kind : List.of(ObjectRequest.Kind.READ, ObjectRequest.Kind.WRITE)) {
      SmallIoBatchCodec batch = new SmallIoBatchCodec();

      while (batch.add(member(kind, 2, SmallIoBatchCodec.MAX_MEMBER_BYTES))) {}

      assertThat(batch.members()).hasSize(15);
      assertThat(batch.request().lengthBytes())
          .isLessThanOrEqualTo(ObjectStreamFrameHeader.MAX_PAYLOAD);
    }
  }

  @Test
  void rejectsEveryTruncatedRequest() {
    SmallIoBatchCodec batch = new SmallIoBatchCodec();
    batch.add(member(ObjectRequest.Kind.READ, 2, 10));
    batch.add(member(ObjectRequest.Kind.WRITE, 3, 10));
    MemorySegment whole = SmallIoBatchCodec.payloadOf(batch.encode());

    for (int length = Integer.BYTES; length < whole.byteSize(); length++) {
      MemorySegment part = whole.asSlice(0, length);
      part.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN).putInt(length);
      assertThatThrownBy(() -> SmallIoBatchCodec.decode(batch.request(), part))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
