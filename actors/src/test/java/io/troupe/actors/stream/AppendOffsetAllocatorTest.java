package io.troupe.actors.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the assignment of append offsets. See also the append simulation. */
final class AppendOffsetAllocatorTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(0, 1)), 2);
  private static final int SIZE = 4096;

  private final AppendOffsetAllocator tail = new AppendOffsetAllocator(0);

  /** Returns the assigned offset. The data is written only if that is the requested offset. */
  private long append(long writer, int number, int at, int length) {
    ObjectRequest.Append a = new ObjectRequest.Append(writer, number, 0, length, SIZE);
    long place =
        tail.append(
            new ObjectRequest.AppendingWrite(
                ObjectTarget.live(FILE, 0, 1), new ObjectExtent(0, at, length), a),
            a,
            new AppendOffsetAllocator.Target<RuntimeException>() {
              @Override
              public int contentEnd(int from) {
                return from;
              }

              @Override
              public boolean hasContent(int from, int length) {
                return false;
              }

              @Override
              public void write() {}
            });
    return PackedFileOffsetCodec.offset(place, SIZE);
  }

  @Test
  void retryKeepsOffsetAndGrowsOnlyAtEndOfFile() {
    assertThat(append(1, 7, 0, 100)).isZero();
    assertThat(append(1, 7, 0, 100)).isZero();
    assertThat(append(1, 7, 0, 200)).isZero();
    assertThat(append(2, 1, 200, 50)).isEqualTo(200);

    assertThat(append(1, 7, 0, 200)).isZero();
    assertThat(append(1, 7, 0, 300)).isEqualTo(250);
  }

  @Test
  void rangeStaysReservedUntilWritten() {
    append(1, 1, 0, 100);
    assertThat(append(2, 1, 0, 50)).isEqualTo(100);
    assertThat(tail.isPromised(0, 140, 20)).isTrue();
    assertThat(tail.isPromised(0, 0, 100)).isFalse();

    append(2, 1, 100, 50);
    assertThat(tail.isPromised(0, 140, 20)).isFalse();
  }
}
