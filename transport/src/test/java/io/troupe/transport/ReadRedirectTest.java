package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReadRedirectTest {
  private static final int BLOCK = ReadRedirect.BLOCK;
  private static final NodeId MEMBER = new NodeId(new UUID(1, 2));

  /** Builds a redirect into a segment, with a run starting at each of the given blocks. */
  private static ReadRedirect redirectTo(byte[] segment, int length, int... firsts) {
    List<ReadRedirect.BlockRun> runs = new ArrayList<>();
    int left = Math.ceilDiv(length, BLOCK);
    for (int i = 0; i < firsts.length; i++) {
      int n = i == firsts.length - 1 ? left : Math.min(left - (firsts.length - 1 - i), 2);
      int[] checksums = new int[n];
      for (int b = 0; b < n; b++) {
        CRC32C crc = new CRC32C();
        crc.update(segment, (firsts[i] + b) * BLOCK, BLOCK);
        checksums[b] = (int) crc.getValue();
      }
      runs.add(new ReadRedirect.BlockRun(5, firsts[i], checksums));
      left -= n;
    }
    return new ReadRedirect(
        MEMBER, 9, new ObjectIoResult.Read(length, 3, 4, true, OptionalInt.empty()), runs);
  }

  private static ReadRedirect.SegmentReader source(byte[] segment) {
    return (file, object, offset, into) -> {
      assertThat(file).isEqualTo(new ObjectTarget.Segment(1, 5));
      assertThat(offset + into.byteSize()).isLessThanOrEqualTo(ReadRedirect.PART);
      long from = object * ReadRedirect.PART + offset;
      into.copyFrom(MemorySegment.ofArray(segment).asSlice(from, into.byteSize()));
      return CompletableFuture.completedFuture(true);
    };
  }

  private static ReadRedirect.FetchResult fetch(
      ReadRedirect r, ReadRedirect.SegmentReader from, MemorySegment into) {
    return r.fetch(1, from, into).toCompletableFuture().join();
  }

  @Property(tries = 200)
  void fetchesDataForAnyLayout(
      @ForAll long seed, @ForAll @IntRange(min = 3 * BLOCK, max = 1 << 20) int length) {
    Random random = new Random(seed);
    byte[] segment = new byte[3 << 20];
    random.nextBytes(segment);
    int second = 260 + random.nextInt(200); // the second run may cross an object boundary
    MemorySegment memory = MemorySegment.ofArray(new byte[length]);
    ReadRedirect sent = redirectTo(segment, length, 250, second);

    ReadRedirect r = ReadRedirect.decode(sent.encode(), length).orElseThrow();

    assertThat(sent.encode()).hasSizeLessThan(ObjectStreamFrameHeader.MAX_TEXT);
    assertThat(r.member()).isEqualTo(MEMBER);
    assertThat(r.load()).isEqualTo(9);
    assertThat(r.reply()).isEqualTo(sent.reply());
    assertThat(fetch(r, source(segment), memory)).isEqualTo(ReadRedirect.FetchResult.RIGHT);
    byte[] is = memory.toArray(ValueLayout.JAVA_BYTE);
    assertThat(Arrays.equals(is, 0, 2 * BLOCK, segment, 250 * BLOCK, 252 * BLOCK)).isTrue();
    int from = second * BLOCK;
    assertThat(Arrays.equals(is, 2 * BLOCK, length, segment, from, from + length - 2 * BLOCK))
        .isTrue();
  }

  /** A member that lacks a block returns zeros, and other content can have their checksum. */
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void doesNotAcceptZerosThatMatchTheChecksum(int block) {
    byte[] segment = new byte[3 * BLOCK];
    new Random(1).nextBytes(segment);
    Arrays.fill(segment, block * BLOCK, (block + 1) * BLOCK, (byte) 0);
    MemorySegment memory = MemorySegment.ofArray(new byte[3 * BLOCK - 1]);

    ReadRedirect.FetchResult fetchResult =
        fetch(redirectTo(segment, 3 * BLOCK - 1, 0), source(segment), memory);

    assertThat(fetchResult).isEqualTo(ReadRedirect.FetchResult.MISSED);
  }

  /** Covers whole blocks, and the unrequested part of the last block. */
  @ParameterizedTest
  @ValueSource(ints = {0, 70_000, 100_000, 102_399})
  void detectsFlippedBit(int at) {
    byte[] segment = new byte[1 << 20];
    new Random(1).nextBytes(segment);
    ReadRedirect r = redirectTo(segment, 100_001, 0);

    segment[at] ^= 1;

    assertThat(fetch(r, source(segment), MemorySegment.ofArray(new byte[100_001])))
        .isEqualTo(ReadRedirect.FetchResult.WRONG);
  }

  @Test
  void reportsFailedRead() {
    ReadRedirect r = redirectTo(new byte[1 << 20], 10 * BLOCK, 0, 10);
    int[] asked = {0};

    ReadRedirect.FetchResult fetchResult =
        fetch(
            r,
            (file, object, offset, into) -> CompletableFuture.completedFuture(asked[0]++ > 0),
            MemorySegment.ofArray(new byte[10 * BLOCK]));

    assertThat(fetchResult).isEqualTo(ReadRedirect.FetchResult.MISSED);
    assertThat(asked[0]).isEqualTo(2);
  }

  @Test
  void rejectsMalformedOrIncompleteRedirect() {
    String good = redirectTo(new byte[1 << 20], 10 * BLOCK, 0).encode();

    assertThat(ReadRedirect.decode(good, 10 * BLOCK)).isPresent();
    for (int length : new int[] {BLOCK, 9 * BLOCK, 10 * BLOCK + 1, 1 << 20}) {
      assertThat(ReadRedirect.decode(good, length)).isEmpty();
    }
    for (String bad : List.of("", "?", "the disk is gone", good.substring(0, good.length() - 8))) {
      assertThat(ReadRedirect.decode(bad, 10 * BLOCK)).isEmpty();
    }
  }

  @Test
  void redirectHintRoundTripsInReadFrame() {
    ObjectRequest plain =
        new ObjectRequest.Read(
            new ObjectTarget.Segment(1, 5), new ObjectExtent(1, 2, 3), Optional.empty());
    for (ReadRedirectRequestFields.Step step : ReadRedirectRequestFields.Step.values()) {
      ObjectRequest r =
          new ObjectRequest.Read(
              plain.target(),
              plain.extent(),
              Optional.of(new ReadRedirectRequestFields(step, -77, Long.MIN_VALUE)));
      assertThat(TestFrames.received(3, r)).isEqualTo(r);
    }
    assertThat(TestFrames.received(3, plain)).isEqualTo(plain);
    assertThat(ReadRedirectRequestFields.of(200, 1)).as("a step of a later version").isEmpty();
  }
}
