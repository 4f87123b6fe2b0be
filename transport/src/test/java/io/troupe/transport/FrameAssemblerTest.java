package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

final class FrameAssemblerTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(3, 4)), 5);
  private static final int SESSION = 21;

  private final List<RecordingReceiver> begun = new ArrayList<>();
  private boolean wanted = true;
  private final FrameAssembler frameAssembler =
      new FrameAssembler(
          (frame, session) -> {
            RecordingReceiver m = new RecordingReceiver(frame);
            begun.add(m);
            return Optional.of(m);
          });

  private final class RecordingReceiver implements FrameAssembler.PayloadReceiver {
    final byte[] memory;
    int completed;
    int damaged;

    RecordingReceiver(ObjectStreamFrameHeader frame) {
      this.memory = new byte[frame.payloadLength()];
    }

    @Override
    public MemorySegment memory() {
      return MemorySegment.ofArray(memory);
    }

    @Override
    public boolean isWanted() {
      return wanted;
    }

    @Override
    public void complete() {
      completed++;
    }

    @Override
    public void damaged(String why) {
      damaged++;
    }
  }

  private static byte[] bytes(long seed, int length) {
    byte[] b = new byte[length];
    new Random(seed).nextBytes(b);
    return b;
  }

  private static ObjectStreamFrameHeader write(byte[] payload) {
    return ObjectStreamFrameHeader.of(
        ObjectStreamFrameHeader.VERSION,
        2,
        1,
        new FrameBody.Request(
            0,
            new ObjectRequest.Write(
                ObjectTarget.live(FILE, 0, 0), ObjectExtent.ofLength(payload.length))),
        MemorySegment.ofArray(payload));
  }

  private static List<MessageFragmenter.Fragment> message(byte[] payload, int size, int session) {
    return MessageFragmenter.of(write(payload), payload, size, session);
  }

  private void deliver(List<MessageFragmenter.Fragment> fragments) {
    fragments.forEach(f -> f.deliver(frameAssembler));
  }

  @Property(tries = 300)
  void messagesOfSeveralSessionsInterleaved(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 20_000) int length,
      @ForAll @IntRange(min = 96, max = 3_000) int size) {
    begun.clear();
    byte[] one = bytes(seed, length);
    byte[] other = bytes(~seed, length);
    List<MessageFragmenter.Fragment> a = message(one, size, 1);
    List<MessageFragmenter.Fragment> b = message(other, size, 2);

    for (int i = 0; i < a.size(); i++) {
      a.get(i).deliver(frameAssembler);
      b.get(i).deliver(frameAssembler);
    }

    assertThat(begun).extracting(m -> m.completed).containsExactly(1, 1);
    assertThat(begun.getFirst().memory).isEqualTo(one);
    assertThat(begun.getLast().memory).isEqualTo(other);
  }

  @Property(tries = 1_000)
  void fragmentsLostDoubledOrMovedNeverMakeAMessageThatWasNotSent(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 20_000) int length,
      @ForAll @IntRange(min = 96, max = 3_000) int size,
      @ForAll @IntRange(max = 2) int fault) {
    begun.clear();
    Random random = new Random(seed);
    byte[] payload = bytes(seed, length);
    List<MessageFragmenter.Fragment> fragments = message(payload, size, SESSION);
    int at = random.nextInt(fragments.size());
    switch (fault) {
      case 0 -> fragments.remove(at);
      case 1 -> fragments.add(random.nextInt(fragments.size() + 1), fragments.get(at));
      default -> fragments.add(random.nextInt(fragments.size()), fragments.remove(at));
    }

    deliver(fragments);
    byte[] next = bytes(seed + 1, 5_000);
    deliver(message(next, 1_000, SESSION));

    for (RecordingReceiver m : begun) {
      assertThat(m.completed + m.damaged).isEqualTo(1);
      if (m.completed == 1) {
        assertThat(m.memory).isEqualTo(m == begun.getLast() ? next : payload);
      }
    }
    assertThat(begun.getLast().completed).isEqualTo(1);
    assertThat(begun.getLast().memory).isEqualTo(next);
  }

  @Property(tries = 300)
  void detectsFlippedPayloadBit(
      @ForAll long seed, @ForAll @IntRange(min = 1, max = 5_000) int length) {
    begun.clear();
    byte[] payload = bytes(seed, length);
    ObjectStreamFrameHeader frame = write(payload);
    payload[new Random(seed).nextInt(length)] ^= (byte) (1 << Math.floorMod(seed, 8));

    deliver(MessageFragmenter.of(frame, payload, 1_000, SESSION));

    assertThat(begun).extracting(m -> m.completed).containsExactly(0);
    assertThat(begun).extracting(m -> m.damaged).containsExactly(1);
  }

  @Test
  void nothingIsAllocatedForAHostileLength() {
    byte[] payload = bytes(1, 100);
    List<MessageFragmenter.Fragment> fragments = message(payload, 1_000, SESSION);
    byte[] bytes = fragments.getFirst().bytes();
    Arrays.fill(bytes, 72, 75, (byte) 0xff);

    deliver(fragments);

    assertThat(begun).isEmpty();
  }

  @Test
  void stopsWritingToAbandonedRequest() {
    byte[] payload = bytes(1, 5_000);
    List<MessageFragmenter.Fragment> fragments = message(payload, 1_000, SESSION);
    fragments.getFirst().deliver(frameAssembler);
    wanted = false;

    deliver(fragments.subList(1, fragments.size()));

    RecordingReceiver m = begun.getFirst();
    assertThat(m.completed + m.damaged).isZero();
    assertThat(Arrays.copyOfRange(m.memory, 1_000, 5_000)).containsOnly(0);
  }

  @Test
  void failsPartialMessageOfEndedSession() {
    List<MessageFragmenter.Fragment> fragments = message(bytes(1, 5_000), 1_000, SESSION);
    fragments.getFirst().deliver(frameAssembler);

    frameAssembler.retain(session -> session != SESSION);

    assertThat(begun.getFirst().damaged).isEqualTo(1);
  }

  @Test
  void skippedFragmentsCountAsTraffic() {
    FrameAssembler refusing = new FrameAssembler((frame, session) -> Optional.empty());
    List<MessageFragmenter.Fragment> fragments = message(bytes(1, 5_000), 1_000, SESSION);

    fragments.forEach(f -> f.deliver(refusing));

    assertThat(refusing.takeTraffic()).isEqualTo(fragments.size() - 1);
  }
}
