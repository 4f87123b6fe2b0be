package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class DelegationHolderCodecTest {
  @Test
  void formatOneHasNoOrigin() {
    assertThat(DelegationHolderCodec.leaseOrigin(new byte[] {1})).isZero();
  }

  @Test
  void formatTwoKeepsTheOrigin() {
    byte[] stored = HexFormat.of().parseHex("020000000000000105");

    assertThat(DelegationHolderCodec.encode(0x105)).isEqualTo(stored);
    assertThat(DelegationHolderCodec.leaseOrigin(stored)).isEqualTo(0x105);
  }
}
