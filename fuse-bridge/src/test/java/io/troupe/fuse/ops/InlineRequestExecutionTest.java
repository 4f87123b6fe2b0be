package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.fuse.protocol.FuseOpcode;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which requests run their follow-up tasks inline on the reader thread. */
@Timeout(30)
class InlineRequestExecutionTest {
  private final AtomicBoolean ranInline = new AtomicBoolean();
  private final FakeFuseKernel kernel =
      new FakeFuseKernel(
          request -> {
            ranInline.set(CallerRunsThread.tryEnqueueBlocking(() -> {}, () -> {}));
            request.replyDone();
          });

  @AfterEach
  void end() {
    kernel.close();
  }

  private boolean runsInline(int opcode, int bytes) {
    kernel.call(opcode, 1, new byte[bytes]);
    return ranInline.get();
  }

  @Test
  void metadataAndCloseRequestsRunInline() {
    assertThat(runsInline(FuseOpcode.CREATE, 40)).isTrue();
    assertThat(runsInline(FuseOpcode.SETATTR, 88)).isTrue();
    assertThat(runsInline(FuseOpcode.FLUSH, 24)).isTrue();
    assertThat(runsInline(FuseOpcode.RELEASE, 24)).isTrue();
  }

  @Test
  void onlySmallWritesRunInline() {
    assertThat(runsInline(FuseOpcode.WRITE, 40 + 16_384)).isTrue();
    assertThat(runsInline(FuseOpcode.WRITE, 40 + (1 << 20) - 4096)).isFalse();
  }

  @Test
  void fsyncDoesNotRunInline() {
    assertThat(runsInline(FuseOpcode.FSYNC, 24)).isFalse();
  }
}
