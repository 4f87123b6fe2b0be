package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import org.junit.jupiter.api.Test;

final class StreamPeerSegmentClientTest {
  private static final long GIB = 1L << 30;

  @Test
  void keepsAMarginUntilAllOsdsHaveARecoveryReserve() {
    assertThat(StreamPeerSegmentClient.offeredBytes(ProtocolVersions.RELEASE_0_3, GIB, 100 * GIB))
        .isEqualTo(GIB / 2);
    assertThat(StreamPeerSegmentClient.offeredBytes(ProtocolVersions.RELEASE_0_4, GIB, 100 * GIB))
        .isEqualTo(GIB);
  }
}
