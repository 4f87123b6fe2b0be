package io.troupe.fuse.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.metrics.Load;
import io.troupe.fuse.protocol.FuseOpcode;
import org.junit.jupiter.api.Test;

final class MountActivityTest {
  private static final long SECOND = 1_000_000_000;

  private final MountActivity activity = new MountActivity();

  private MountActivity.Report reportAt(long nanos) {
    return MountActivity.Report.decode(activity.report(nanos).encode());
  }

  @Test
  void countsByOperationAndThread() {
    activity.add(FuseOpcode.WRITE, 11, 5, 4_096, 0, 100);
    activity.add(FuseOpcode.WRITE, 12, 5, 1 << 20, 0, 300);

    assertThat(reportAt(SECOND).operations())
        .extracting(MountActivity.Calls::load)
        .containsExactly(new Load(2, 400, 0, 4_096 + (1 << 20)));
    assertThat(reportAt(SECOND).callers())
        .extracting(MountActivity.Calls::thread)
        .containsExactly(12, 11);
  }

  @Test
  void keepsTheSlowestRequestsOfTheLastMinuteButNoLockWaits() {
    for (int inode = 1; inode <= 30; inode++) {
      activity.add(FuseOpcode.READ, 11, inode, 0, 0, inode);
    }
    activity.add(FuseOpcode.SETLKW, 11, 99, 0, 0, SECOND);
    assertThat(reportAt(SECOND).slowest())
        .extracting(MountActivity.SlowRequest::inode)
        .hasSize(10)
        .startsWith(30L, 29L);

    activity.add(FuseOpcode.READ, 11, 77, 0, 62 * SECOND, 62 * SECOND + 1);
    assertThat(reportAt(63 * SECOND).slowest())
        .extracting(MountActivity.SlowRequest::inode)
        .containsExactly(77L);
  }
}
