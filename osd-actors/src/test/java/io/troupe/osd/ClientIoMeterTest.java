package io.troupe.osd;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.metrics.FileSystemOperationKind;
import io.troupe.actors.metrics.OperationOutcomeCategory;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectRequest.Kind;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.osd.replica.ObjectRequestWithPayload;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.SmallIoBatchCodec;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ClientIoMeterTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 7));

  private final ClientOperationMetrics activity = new ClientOperationMetrics();

  private static final class Client implements ObjectResponder {
    @Override
    public boolean begin() {
      return false;
    }

    @Override
    public void ok(MemorySegment bytes, long incarnation) {}

    @Override
    public void failed(Errno errno, String detail) {}
  }

  private static MemorySegment bytes(int length) {
    return MemorySegment.ofArray(new byte[length]);
  }

  private static ObjectRequest request(Kind kind, int length, int view) {
    return ObjectRequest.of(
        kind,
        ObjectTarget.live(new FileId(VOLUME, length), 0, view),
        new ObjectExtent(0, 0, length));
  }

  private static Optional<SmallIoBatchCodec.MemberResult> served(int length) {
    return Optional.of(
        new SmallIoBatchCodec.MemberResult(
            new ObjectIoResult.Transferred(length, 0), bytes(length)));
  }

  private ObjectResponder meter(ObjectRequest request, MemorySegment payload) {
    return new ClientIoMeter(activity)
        .meter(new ObjectRequestWithPayload(request, payload, new Client()))
        .responder();
  }

  @Test
  void countsTheServedMembersOfABatch() {
    SmallIoBatchCodec batch = new SmallIoBatchCodec();
    for (ObjectRequest r :
        List.of(request(Kind.READ, 10, 0), request(Kind.READ, 20, 0), request(Kind.WRITE, 40, 0))) {
      assertThat(batch.add(new SmallIoBatchCodec.Member(r, bytes(r.lengthBytes())))).isTrue();
    }

    meter(batch.request(), SmallIoBatchCodec.payloadOf(batch.encode()))
        .ok(SmallIoBatchCodec.encodeReply(List.of(served(10), Optional.empty(), served(0))), 0);

    assertThat(activity.readBytes().sum()).isEqualTo(10);
    assertThat(activity.writtenBytes().sum()).isEqualTo(40);
  }

  @Test
  void copiesAndLateWritesAddNoBytes() {
    meter(
            new ObjectRequest.Write(
                new ObjectTarget.Migration(new FileId(VOLUME, 10), 0, 0, 0),
                ObjectExtent.ofLength(10)),
            bytes(10))
        .ok(bytes(0), 0);
    ObjectResponder late = meter(request(Kind.WRITE, 10, 0), bytes(10));
    assertThat(late.begin()).isFalse();
    late.failed(Errno.EIO, "a second reply");

    assertThat(activity.writtenBytes().sum()).isZero();
    assertThat(activity.stats(FileSystemOperationKind.WRITE).count(OperationOutcomeCategory.ERROR))
        .isOne();
  }
}
