package io.troupe.transport;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.PortUnreachableException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Detects that a remote OSD's process has exited, long before the silence timeout. The kernel of
 * its host then answers a datagram with ICMP "port unreachable", whereas a slow or frozen OSD still
 * owns the port. Aeron does not report that error, so the probe uses a socket of its own. Only the
 * client's polling thread may use it.
 */
final class ClosedPortProbe {
  /** How long a probe waits for the ICMP error. */
  private static final int WAIT_MILLIS = 300;

  private static final CompletableFuture<Boolean> NONE = CompletableFuture.completedFuture(false);

  private final String address;
  private final Executor blocking;
  private CompletableFuture<Boolean> latest = NONE;

  ClosedPortProbe(String address, Executor blocking) {
    this.address = address;
    this.blocking = blocking;
  }

  /** Whether a probe has found the port closed. If not, starts one unless one is in progress. */
  boolean poll() {
    if (!latest.isDone()) {
      return false;
    }
    if (latest.join()) {
      return true;
    }
    try {
      latest = CompletableFuture.supplyAsync(this::isRefused, blocking);
    } catch (RejectedExecutionException e) {
      // The client is closing, which ends the connection anyway.
    }
    return false;
  }

  /** Discards the last probe, whose result is outdated once the OSD has answered. */
  void reset() {
    latest = NONE;
  }

  private boolean isRefused() {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(UdpAddresses.resolve(address));
      socket.setSoTimeout(WAIT_MILLIS);
      // Too short for an Aeron frame, so a running OSD discards it.
      DatagramPacket packet = new DatagramPacket(new byte[1], 1);
      socket.send(packet);
      socket.receive(packet);
      return false;
    } catch (PortUnreachableException e) {
      return true;
    } catch (IOException | RuntimeException e) {
      return false; // no evidence; the timeouts still apply
    }
  }
}
