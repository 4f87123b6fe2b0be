package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class OsdPerClientStateTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(3, 4)), 5);
  private static final long SECOND = 1_000_000_000L;
  private static final ObjectStreamSettings SETTINGS =
      ObjectStreamSettingsFixture.of(
          "window = 2MiB, window-requests = 4, silence = 3s, send-timeout = 2s");

  private final List<byte[]> sent = new ArrayList<>();
  private FrameSink.SendResult next = FrameSink.SendResult.DONE;
  private boolean closed;
  private final OsdPerClientState connectedStreamClient =
      new OsdPerClientState(
          new OsdPerClientState.ConnectionId(1, 1),
          new OsdPerClientState.Origin(true, 1),
          new FrameSink() {
            @Override
            public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
              if (next == SendResult.DONE) {
                sent.add(payload.toArray(ValueLayout.JAVA_BYTE));
              }
              return next;
            }

            @Override
            public void close() {
              closed = true;
            }
          },
          new BufferPool(8 << 20),
          SETTINGS,
          ObjectStreamSafetyRules.ALL,
          0);

  private static ObjectStreamFrameHeader read(int bytes) {
    return TestFrames.request(
        ObjectStreamFrameHeader.VERSION,
        ObjectRequest.of(
            ObjectRequest.Kind.READ, ObjectTarget.live(FILE, 0, 0), new ObjectExtent(0, 0, bytes)));
  }

  private boolean reply(ObjectStreamFrameHeader request, byte[] payload) {
    MemorySegment m = MemorySegment.ofArray(payload);
    return connectedStreamClient.reply(
        request.success(new ObjectIoResult.Transferred(payload.length, 0), m), m, 0);
  }

  @Test
  void enforcesWindowRequestLimit() {
    for (int i = 0; i < 4; i++) {
      assertThat(connectedStreamClient.admit(read(10))).isTrue();
    }
    assertThat(connectedStreamClient.admit(read(10))).isFalse();
    assertThat(connectedStreamClient.requestsInFlight()).isEqualTo(4);
  }

  @Test
  void enforcesWindowByteLimit() {
    for (int i = 0; i < 2; i++) {
      assertThat(connectedStreamClient.admit(read(1 << 20))).isTrue();
    }
    assertThat(connectedStreamClient.admit(read(1))).isFalse();
    assertThat(connectedStreamClient.bytesInFlight()).isEqualTo(2 << 20);
  }

  @Test
  void queuedReplyKeepsItsCreditUntilSent() {
    connectedStreamClient.admit(read(3));
    next = FrameSink.SendResult.FULL;
    byte[] memory = {1, 2, 3};
    assertThat(reply(read(3), memory)).isTrue();
    // The OSD reuses its buffer.
    memory[0] = 9;
    assertThat(connectedStreamClient.drain(SECOND)).isFalse();
    assertThat(connectedStreamClient.bytesInFlight()).isEqualTo(3);

    next = FrameSink.SendResult.DONE;
    assertThat(connectedStreamClient.drain(SECOND)).isTrue();

    assertThat(sent).containsExactly(new byte[] {1, 2, 3});
    assertThat(connectedStreamClient.bytesInFlight()).isZero();
    assertThat(connectedStreamClient.requestsInFlight()).isZero();
  }

  @Test
  void laterRepliesDoNotOvertakeQueuedOnes() {
    connectedStreamClient.admit(read(1));
    connectedStreamClient.admit(read(1));
    next = FrameSink.SendResult.FULL;
    reply(read(1), new byte[] {1});
    next = FrameSink.SendResult.DONE;

    assertThat(reply(read(1), new byte[] {2})).isTrue();
    connectedStreamClient.drain(0);

    assertThat(sent).containsExactly(new byte[] {1}, new byte[] {2});
  }

  @Test
  void dropsBlockedClientAfterSendTimeout() {
    connectedStreamClient.admit(read(1));
    next = FrameSink.SendResult.FULL;
    reply(read(1), new byte[] {1});

    connectedStreamClient.drain(2 * SECOND);
    assertThat(connectedStreamClient.isLost()).isFalse();
    connectedStreamClient.drain(2 * SECOND + 1);
    assertThat(connectedStreamClient.isLost()).isTrue();

    connectedStreamClient.close();
    assertThat(closed).isTrue();
    assertThat(connectedStreamClient.bytesInFlight()).isZero();
  }

  @Test
  void aClosedStreamIsLostAtOnceAndKeepsNothing() {
    connectedStreamClient.admit(read(1));
    next = FrameSink.SendResult.GONE;

    assertThat(reply(read(1), new byte[] {1})).isTrue();

    assertThat(connectedStreamClient.isLost()).isTrue();
    assertThat(connectedStreamClient.requestsInFlight()).isZero();
  }

  @Test
  void discardsReplyAfterClose() {
    connectedStreamClient.admit(read(1));
    connectedStreamClient.close();
    next = FrameSink.SendResult.FULL;

    reply(read(1), new byte[] {1});

    assertThat(connectedStreamClient.drain(0)).isTrue();
    assertThat(connectedStreamClient.requestsInFlight()).isZero();
  }

  @Test
  void aClientIsNotSilentWhileOneFrameKeepsArriving() {
    long step = SETTINGS.silenceTimeout().toNanos();
    for (int i = 1; i <= 10; i++) {
      connectedStreamClient.onPosition(i, i * step);
      assertThat(connectedStreamClient.isSilent(i * step)).isFalse();
    }

    connectedStreamClient.onPosition(10, 12 * step);

    assertThat(connectedStreamClient.isSilent(12 * step)).isTrue();
  }
}
