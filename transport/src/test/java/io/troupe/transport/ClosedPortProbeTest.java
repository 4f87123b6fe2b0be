package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ClosedPortProbeTest {
  @Test
  void aSilentPortCountsAsOpenUntilItIsClosed() throws IOException {
    ClosedPortProbe probe;
    try (DatagramSocket silent = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      probe = new ClosedPortProbe("127.0.0.1:" + silent.getLocalPort(), Runnable::run);

      assertThat(probe.poll()).as("the first call only starts a probe").isFalse();
      assertThat(probe.poll()).isFalse();

      DatagramPacket received = new DatagramPacket(new byte[64], 64);
      silent.setSoTimeout(10_000);
      silent.receive(received);
      assertThat(received.getLength()).isOne();
    }

    TestConditionPoller.holds("the port is closed", Duration.ofSeconds(20), probe::poll);
    probe.reset();
    assertThat(probe.poll()).isFalse();
  }
}
