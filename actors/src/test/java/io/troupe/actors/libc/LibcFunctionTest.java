package io.troupe.actors.libc;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.junit.jupiter.api.Test;

final class LibcFunctionTest {
  private static final int EBADF = 9;

  @Test
  void aFailureReturnsTheNegatedErrno() {
    assertThat(LibcFunction.named("close").call(-1)).isEqualTo(-EBADF);
    assertThat(LibcFunction.named("read").callForLong(-1, 0, 0)).isEqualTo(-EBADF);
    try (Arena arena = Arena.ofConfined()) {
      assertThat(LibcFunction.named("write").callForLong(ErrnoBuffer.allocate(arena), -1, 0, 0))
          .isEqualTo(-EBADF);
    }
  }

  @Test
  void resultsKeepTheirSignAndWidth() {
    try (Arena arena = Arena.ofConfined()) {
      assertThat(LibcFunction.named("atoi").callUnchecked(arena.allocateFrom("-1").address()))
          .isEqualTo(-1);
      assertThat(LibcFunction.named("atol").callForLong(arena.allocateFrom("4294967295").address()))
          .isEqualTo(4_294_967_295L);
    }
  }

  @Test
  void aVariadicFunctionGetsAllSixArguments() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment text = arena.allocate(64);
      long format = arena.allocateFrom("%d %ld %d").address();

      int length = LibcFunction.named("snprintf").call(text.address(), 64, format, -1, 1L << 40, 3);

      assertThat(text.getString(0)).isEqualTo("-1 1099511627776 3").hasSize(length);
    }
  }
}
