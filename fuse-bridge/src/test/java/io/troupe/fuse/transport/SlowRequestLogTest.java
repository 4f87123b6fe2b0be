package io.troupe.fuse.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.FuseOpcode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SlowRequestLogTest {
  private long now;
  private final List<String> lines = new ArrayList<>();
  private final SlowRequestLog log = new SlowRequestLog(() -> now, lines::add);

  private void reply(int opcode, int errno, long seconds) {
    log.replied(opcode, 7, errno, now - TimeUnit.SECONDS.toNanos(seconds));
  }

  @Test
  void ignoresFastRequestsAndLockWaits() {
    reply(FuseOpcode.READ, 0, 5);
    reply(FuseOpcode.SETLKW, 0, 60);

    assertThat(lines).isEmpty();
  }

  @Test
  void logsEachOperationOncePerIntervalAndCountsTheRest() {
    reply(FuseOpcode.FSYNC, 0, 6);
    reply(FuseOpcode.FSYNC, 0, 7);
    reply(FuseOpcode.READ, Errno.EIO.code(), 8);
    now += TimeUnit.SECONDS.toNanos(10);
    reply(FuseOpcode.FSYNC, 0, 9);

    assertThat(lines)
        .containsExactly(
            "event=slow-request operation=fsync inode=7 duration-ms=6000 result=ok suppressed=0",
            "event=slow-request operation=read inode=7 duration-ms=8000 result=EIO suppressed=0",
            "event=slow-request operation=fsync inode=7 duration-ms=9000 result=ok suppressed=1");
  }
}
