package io.troupe.bench.wan;

import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.cluster.VirtualNetwork;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Connects hosts through TUN devices, with one {@link WanLink} from each host to each other. One
 * thread moves all packets.
 */
final class DelayLine implements AutoCloseable {
  private static final String DEVICE = "wan0";

  /**
   * The kernel's queue must hold the largest burst, so that only the links drop packets. The flush
   * timeout lets the kernel merge received packets (GRO), as it does for a network card.
   */
  private static final String CONFIGURE =
      """
      ip link set "$0" mtu "$2" txqueuelen 20000 up
      ip address add "$1/24" dev "$0"
      echo 50000 > "/sys/class/net/$0/gro_flush_timeout"
      """;

  /** Under load the thread sleeps between batches, which costs less than a wake-up per packet. */
  private static final long BATCH_INTERVAL_NANOS = 500_000;

  private static final int MAX_BATCH_PACKETS = 2048;
  private static final long MAX_WAIT_NANOS = 100_000_000;
  private static final int IPV4 = 4;
  private static final int DESTINATION_OFFSET = 16;

  private final List<VirtualNetwork.Host> hosts;
  private final List<Integer> devices = new ArrayList<>();
  private final int[] addresses;

  /** Indexed by sender and receiver. */
  private final WanLink[][] links;

  private final long startNanos = System.nanoTime();
  private final Thread thread =
      Thread.ofPlatform().name("delay-line").daemon().unstarted(this::run);

  private DelayLine(List<VirtualNetwork.Host> hosts, WanLink.Shape shape) {
    this.hosts = List.copyOf(hosts);
    this.addresses =
        hosts.stream()
            .mapToInt(
                host ->
                    ByteBuffer.wrap(InetAddress.ofLiteral(host.address()).getAddress()).getInt())
            .toArray();
    this.links = new WanLink[hosts.size()][hosts.size()];
    for (WanLink[] outgoing : links) {
      Arrays.setAll(outgoing, _ -> new WanLink(shape, new SplittableRandom()));
    }
  }

  /** Gives each host a device with its address, and starts to carry packets. */
  static DelayLine connect(List<VirtualNetwork.Host> hosts, WanLink.Shape shape)
      throws IOException, InterruptedException {
    DelayLine line = new DelayLine(hosts, shape);
    try {
      for (VirtualNetwork.Host host : hosts) {
        line.devices.add(
            NetworkSyscalls.inNamespace(host.namespace(), () -> NetworkSyscalls.openTun(DEVICE)));
        TimedProcess.run(
            Path.of("/"),
            List.of(
                "ip",
                "netns",
                "exec",
                host.namespace(),
                "sh",
                "-ec",
                CONFIGURE,
                DEVICE,
                host.address(),
                Integer.toString(WanLink.MTU)));
      }
    } catch (IOException | InterruptedException e) {
      line.close();
      throw e;
    }
    line.thread.start();
    return line;
  }

  void setLoss(double percent) {
    Arrays.stream(links).flatMap(Arrays::stream).forEach(link -> link.setLoss(percent / 100));
  }

  /** Silently drops all packets from and to a host, or stops doing so. */
  void setCut(VirtualNetwork.Host host, boolean isCut) {
    int index = hosts.indexOf(host);
    for (int other = 0; other < hosts.size(); other++) {
      links[index][other].setCut(isCut);
      links[other][index].setCut(isCut);
    }
  }

  WanLink.Traffic sentBy(VirtualNetwork.Host host) {
    return sum(Arrays.stream(links[hosts.indexOf(host)]));
  }

  WanLink.Traffic sentTo(VirtualNetwork.Host host) {
    return sum(Arrays.stream(links).map(outgoing -> outgoing[hosts.indexOf(host)]));
  }

  WanLink.Traffic total() {
    return sum(Arrays.stream(links).flatMap(Arrays::stream));
  }

  private static WanLink.Traffic sum(Stream<WanLink> links) {
    return links.map(WanLink::traffic).reduce(WanLink.Traffic.NONE, WanLink.Traffic::plus);
  }

  /** Returns the thread's CPU time, which includes the receivers' network stacks. */
  double cpuSeconds() {
    return ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()) / 1e9;
  }

  private void run() {
    // A thread that waits for a CPU would add delay and bursts of its own.
    NetworkSyscalls.raisePriority();
    List<WanLink.Receiver> receivers = devices.stream().map(DelayLine::writerTo).toList();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment memory = arena.allocate(WanLink.MTU, Long.BYTES);
      DirectBuffer packet = new UnsafeBuffer(memory.address(), WanLink.MTU);
      while (!thread.isInterrupted()) {
        int packets = 0;
        for (int from = 0; from < links.length; from++) {
          packets += readBatch(from, memory, packet);
        }
        long now = now();
        long wakeUp = now + MAX_WAIT_NANOS;
        for (WanLink[] outgoing : links) {
          for (int to = 0; to < outgoing.length; to++) {
            wakeUp = Math.min(wakeUp, outgoing[to].deliver(now, receivers.get(to)));
          }
        }
        if (packets > 0 || wakeUp - now < BATCH_INTERVAL_NANOS) {
          LockSupport.parkNanos(BATCH_INTERVAL_NANOS);
        } else {
          NetworkSyscalls.awaitInput(devices, Math.max(0, wakeUp - now()));
        }
      }
    }
  }

  private static WanLink.Receiver writerTo(int device) {
    return (buffer, offset, length) ->
        NetworkSyscalls.write(device, buffer.addressOffset() + offset, length);
  }

  /**
   * Passes a host's waiting packets to their links, and returns their number. Packets for other
   * addresses are dropped.
   */
  private int readBatch(int from, MemorySegment memory, DirectBuffer packet) {
    long now = now();
    for (int count = 0; count < MAX_BATCH_PACKETS; count++) {
      int length = NetworkSyscalls.read(devices.get(from), memory);
      if (length <= 0) {
        return count;
      }
      if (packet.getByte(0) >> 4 == IPV4) {
        int destination = packet.getInt(DESTINATION_OFFSET, ByteOrder.BIG_ENDIAN);
        for (int to = 0; to < addresses.length; to++) {
          if (addresses[to] == destination) {
            links[from][to].send(packet, length, now);
          }
        }
      }
    }
    return MAX_BATCH_PACKETS;
  }

  private long now() {
    return System.nanoTime() - startNanos;
  }

  @Override
  public void close() throws InterruptedIOException {
    thread.interrupt();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("stopping the delay line");
    }
    devices.forEach(NetworkSyscalls::close);
  }
}
