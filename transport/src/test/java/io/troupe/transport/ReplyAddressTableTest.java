package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

final class ReplyAddressTableTest {
  private static final InetSocketAddress CLIENT = InetSocketAddress.createUnresolved("client", 1);
  private static final InetSocketAddress OTHER = InetSocketAddress.createUnresolved("other", 1);

  private final ReplyAddressTable addresses = new ReplyAddressTable();

  @Test
  void theFirstRequestFixesTheAddressUntilTheStreamCloses() {
    addresses.setupRequested(1, CLIENT);
    addresses.setupRequested(1, OTHER);
    assertThat(addresses.open(1)).contains(CLIENT);
    addresses.setupRequested(1, OTHER);

    assertThat(addresses.isClient(1, OTHER)).isFalse();
    assertThat(addresses.close(1)).contains(CLIENT);
    assertThat(addresses.isClient(1, CLIENT)).isFalse();
  }

  @Test
  void dropsTheOldestEarlyRequestAndAcceptsItsRepetition() {
    for (int stream = 0; stream <= ReplyAddressTable.MAX_EARLY; stream++) {
      addresses.setupRequested(stream, CLIENT);
    }

    assertThat(addresses.open(1)).contains(CLIENT);
    assertThat(addresses.open(0)).isEmpty();
    addresses.setupRequested(0, CLIENT);
    assertThat(addresses.isClient(0, CLIENT)).isTrue();
  }
}
