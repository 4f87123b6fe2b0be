package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FrameVersionNegotiationTest {
  private final List<ObjectStreamFrameHeader> afterHello = new ArrayList<>();

  /** An offer of 3 is what an older client sends, and all that an older OSD sees of any offer. */
  @ParameterizedTest
  @CsvSource({"3,3", "4,4", "5,4"})
  void bothEndsUseTheNewestCommonVersion(int offered, int agreed) {
    var sim =
        new ObjectStreamSimulator(
            1,
            ObjectStreamSettingsFixture.of("silence = 3s"),
            ObjectStreamSafetyRules.ALL,
            1,
            (_, _) -> {});
    var client =
        new ObjectStreamClientProtocol(
            new ObjectStreamClientProtocol.ConnectionIdentity(1, 1, 1, 10_000, "sim"),
            sim.settings,
            sim::now);
    var replies =
        new FrameAssembler(
            (frame, session) -> {
              afterHello.add(frame);
              client.onReceived(sim.now());
              return client.begin(frame, session);
            });
    var write =
        new PendingClientObjectRequest(
            new ObjectRequest.Write(TestFrames.LIVE, TestFrames.AT),
            MemorySegment.ofArray(new byte[50]),
            Duration.ofSeconds(5));

    client.begin(
        offering(offered, sim.connect(10_000, replies)),
        ObjectStreamFrameHeader.greeting(ClientReplyChannel.IPC, ObjectStreamSimulator.OSD),
        sim.now());
    client.submit(write, sim.now());
    sim.every(
        10 * ObjectStreamSimulator.MILLI,
        () -> {
          client.sendPending(sim.now());
          client.tick(sim.now());
        });
    sim.run(3 * ObjectStreamSimulator.SECOND);
    client.close("done");

    assertThat(write.done().resultNow().orThrow().bytes()).isEqualTo(50);
    assertThat(afterHello)
        .allMatch(frame -> frame.version() == agreed)
        .anyMatch(frame -> frame.body() instanceof FrameBody.Pong)
        .anyMatch(frame -> frame.body() instanceof FrameBody.Bye);
  }

  @Test
  void aClientRejectsAFrameWithoutAChecksumOutsideTls() {
    var client =
        new ObjectStreamClientProtocol(
            new ObjectStreamClientProtocol.ConnectionIdentity(1, 1, 1, 10_000, "sim"),
            ObjectStreamSettingsFixture.of(""),
            () -> 0);

    client.begin(
        new FrameSink() {
          @Override
          public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
            return SendResult.DONE;
          }

          @Override
          public void close() {}
        },
        MemorySegment.NULL,
        0);

    var receiver =
        client.begin(
            ObjectStreamFrameHeader.control(
                ObjectStreamFrameHeader.VERSION_IN_TLS, 1, new FrameBody.Bye()),
            0);

    assertThat(receiver).isEmpty();
    assertThat(client.endReason()).contains("without a checksum");
  }

  private FrameSink offering(int version, FrameSink osd) {
    return new FrameSink() {
      @Override
      public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
        if (frame.body() instanceof FrameBody.Hello h) {
          assertThat(frame.version()).isEqualTo(3);
          assertThat(h.newestVersion()).isEqualTo(5);
          FrameBody offer = new FrameBody.Hello(h.client(), h.number(), h.replyStream(), version);
          return osd.trySend(
              ObjectStreamFrameHeader.of(3, frame.connection(), 0, offer, payload), payload);
        }
        afterHello.add(frame);
        return osd.trySend(frame, payload);
      }

      @Override
      public void close() {}
    };
  }
}
