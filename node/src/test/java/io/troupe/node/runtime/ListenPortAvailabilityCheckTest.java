package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Optional;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("a process that another test starts would hold a copy of its socket")
final class ListenPortAvailabilityCheckTest {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();

  private int pauses;

  private void await(int port, ListenPortAvailabilityCheck.Binder binder) throws IOException {
    ListenPortAvailabilityCheck.awaitFree(
        "n1", new InetSocketAddress(HERE, port), binder, () -> pauses++);
  }

  private static ListenPortAvailabilityCheck.Binder refusingFixedPorts(String error) {
    return at -> at.getPort() == 0 ? Optional.empty() : Optional.of(new BindException(error));
  }

  @Test
  void waitsForAPortThatIsAboutToBeReleased() throws IOException {
    try (ServerSocket holder = new ServerSocket(0, 1, HERE)) {
      var address = new InetSocketAddress(HERE, holder.getLocalPort());
      assertThat(ListenPortAvailabilityCheck.isFree(address)).isFalse();
      assertThatThrownBy(() -> await(address.getPort(), ListenPortAvailabilityCheck::bind))
          .hasMessageContaining("of n1 is in use, possibly by another node")
          .hasCauseInstanceOf(BindException.class);

      ListenPortAvailabilityCheck.awaitFree(
          "n1", address, ListenPortAvailabilityCheck::bind, () -> CloseHelper.close(holder));

      assertThat(holder.isClosed()).isTrue();
    }
  }

  @Test
  void rejectsAForeignAddressAtOnce() {
    assertThatThrownBy(() -> await(2551, at -> Optional.of(new BindException())))
        .hasMessageContaining("n1 is not an address of this machine");
    assertThat(pauses).isZero();
  }

  @Test
  void rejectsAForbiddenPortAtOnce() {
    assertThatThrownBy(() -> await(443, refusingFixedPorts("Permission denied")))
        .hasMessageContaining("port 443 needs root");
    assertThat(pauses).isZero();
  }

  @Test
  void waitsForAPrivilegedPortThatIsOnlyInUse() {
    assertThatThrownBy(() -> await(443, refusingFixedPorts("Address already in use")))
        .hasMessageContaining("port 443 of n1 is in use");
    assertThat(pauses).isPositive();
  }
}
