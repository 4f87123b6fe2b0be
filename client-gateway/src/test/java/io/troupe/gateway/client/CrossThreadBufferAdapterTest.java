package io.troupe.gateway.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.troupe.actors.errors.Result;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class CrossThreadBufferAdapterTest {
  private static void assertRefused(MemorySegment memory, String why) {
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> CrossThreadBufferAdapter.readInto(memory, CrossThreadBufferAdapterTest::answer))
        .withMessageContaining(why);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> CrossThreadBufferAdapter.toWriteFrom(memory))
        .withMessageContaining(why);
  }

  /** Fills the buffer on another thread, as an OSD's reply does. */
  private static CompletionStage<Result<Integer>> answer(MemorySegment destination) {
    return CompletableFuture.supplyAsync(
        () -> {
          destination.asSlice(0, 7).fill((byte) 7);
          return Result.ok(7);
        });
  }

  @Test
  void rejectsMemoryThatTheCallerCannotAccess() throws Exception {
    MemorySegment closed;
    try (Arena arena = Arena.ofShared()) {
      closed = arena.allocate(8);
    }
    assertRefused(closed, "closed");
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment others = arena.allocate(8);
      CompletableFuture.runAsync(() -> assertRefused(others, "another thread")).get();
    }
    assertThatIllegalArgumentException()
        .isThrownBy(
            () ->
                CrossThreadBufferAdapter.readInto(
                    MemorySegment.ofArray(new byte[8]).asReadOnly(),
                    CrossThreadBufferAdapterTest::answer));
  }

  @Test
  void readsIntoAnyMemoryOfTheCaller() throws Exception {
    try (Arena shared = Arena.ofShared();
        Arena confined = Arena.ofConfined()) {
      for (MemorySegment m :
          List.of(
              shared.allocate(8),
              confined.allocate(8),
              MemorySegment.ofArray(new byte[8]),
              MemorySegment.ofArray(new long[1]),
              MemorySegment.ofBuffer(ByteBuffer.allocateDirect(8)))) {
        assertThat(
                CrossThreadBufferAdapter.readInto(m, CrossThreadBufferAdapterTest::answer)
                    .toCompletableFuture()
                    .get(10, TimeUnit.SECONDS))
            .isEqualTo(Result.ok(7));

        assertThat(m.toArray(ValueLayout.JAVA_BYTE)).containsExactly(7, 7, 7, 7, 7, 7, 7, 0);
      }
    }
  }

  @Test
  void readFailureFailsTheStage() {
    try (Arena confined = Arena.ofConfined()) {
      assertThat(
              CrossThreadBufferAdapter.readInto(
                  confined.allocate(8),
                  m -> CompletableFuture.failedFuture(new IllegalStateException("flaw"))))
          .isCompletedExceptionally();
    }
  }

  @Test
  void writesFromConfinedMemory() throws Exception {
    try (Arena confined = Arena.ofConfined()) {
      MemorySegment m = confined.allocate(8);
      m.set(ValueLayout.JAVA_LONG, 0, 77);

      MemorySegment lent = CrossThreadBufferAdapter.toWriteFrom(m);

      assertThat(
              CompletableFuture.supplyAsync(() -> lent.get(ValueLayout.JAVA_LONG_UNALIGNED, 0))
                  .get())
          .isEqualTo(77);
    }
  }

  @Test
  void aWriteKeepsItsBytesWhenTheArenaIsClosed() {
    MemorySegment lent;
    try (Arena arena = Arena.ofShared()) {
      MemorySegment m = arena.allocate(8);
      m.set(ValueLayout.JAVA_LONG, 0, 77);
      lent = CrossThreadBufferAdapter.toWriteFrom(m);
    }
    assertThat(lent.get(ValueLayout.JAVA_LONG_UNALIGNED, 0)).isEqualTo(77);
  }
}
