package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.driver.media.ReceiveChannelEndpoint;
import io.aeron.logbuffer.FragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.troupe.testkit.FreePortFinder;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.agrona.CloseHelper;
import org.agrona.concurrent.SleepingIdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends messages over loopback between Troupe's drivers, and to and from the stock Aeron driver of
 * release 0.2.
 */
@Timeout(30)
final class BatchEndpointsTest {
  private static final int STREAM = 1;
  private static final int MIB = 1 << 20;

  /** Lengths around the datagram and batch boundaries, followed by more than a term of data. */
  private static final int[] LENGTHS =
      IntStream.concat(
              IntStream.of(1, 1375, 1376, 1377, 4208, 63_295, 63_296, 63_297),
              IntStream.range(0, 17).map(i -> MIB - i))
          .toArray();

  private final String channel = ClientReplyChannel.udp("127.0.0.1:" + FreePortFinder.find());
  private final List<AutoCloseable> open = new ArrayList<>();
  private final AtomicInteger longestDatagram = new AtomicInteger();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    CloseHelper.closeAll(open.reversed());
  }

  private <T extends AutoCloseable> T opened(T resource) {
    open.add(resource);
    return resource;
  }

  private MediaDriverLauncher.EmbeddedDriver driver(String settings) {
    MediaDriverLauncher.EmbeddedDriver driver =
        opened(MediaDriverLauncher.launch(ObjectStreamSettingsFixture.of(settings), 1));
    driver.remotePeers.incrementAndGet();
    return driver;
  }

  /**
   * Starts a stock driver that drops every n-th full datagram (0 for none), and returns its
   * directory.
   */
  private String stockDriver(int dropEvery) {
    MediaDriver.Context context =
        new MediaDriver.Context()
            .aeronDirectoryName(directory.resolve("stock").toString())
            .threadingMode(ThreadingMode.SHARED)
            .sharedIdleStrategy(new SleepingIdleStrategy(50_000))
            .dirDeleteOnShutdown(true)
            .receiveChannelEndpointSupplier(
                (udp, dispatcher, status, c) ->
                    new ReceiveChannelEndpoint(udp, dispatcher, status, c) {
                      private int full;

                      @Override
                      public @Nullable InetSocketAddress receive(ByteBuffer buffer) {
                        InetSocketAddress from = super.receive(buffer);
                        longestDatagram.accumulateAndGet(buffer.position(), Math::max);
                        boolean drops =
                            dropEvery > 0
                                && buffer.position() == AeronFrameBuilder.DATAGRAM
                                && ++full % dropEvery == 0;
                        return drops ? null : from;
                      }
                    });
    return opened(MediaDriver.launch(context)).aeronDirectoryName();
  }

  private Subscription subscribe(String driverDirectory) {
    return opened(SharedAeronClient.of(driverDirectory)).aeron().addSubscription(channel, STREAM);
  }

  private ExclusivePublication publish(String driverDirectory) {
    return opened(SharedAeronClient.of(driverDirectory))
        .aeron()
        .addExclusivePublication(channel, STREAM);
  }

  private Predicate<byte[]> sender(MediaDriverLauncher.EmbeddedDriver driver) {
    FragmentingDatagramSender sender = driver.sender(publish(driver.directory()), () -> {});
    return message -> sender.trySend(ByteBuffer.wrap(message)) == FrameSink.SendResult.DONE;
  }

  private static byte[] message(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  /** Sends messages of these lengths as fast as they are taken, and checks what arrives. */
  private static void transfer(
      Predicate<byte[]> sender, Subscription in, String receiverDirectory, int... lengths)
      throws InterruptedException {
    List<byte[]> sent = IntStream.of(lengths).mapToObj(BatchEndpointsTest::message).toList();
    List<byte[]> received = new ArrayList<>();
    // Like the product, use only the flags. Aeron's assembler drops a message that spans two terms.
    ByteArrayOutputStream partial = new ByteArrayOutputStream();
    FragmentHandler assembler =
        (buffer, offset, length, header) -> {
          assertThat((header.flags() & FrameDescriptor.BEGIN_FRAG_FLAG) != 0)
              .isEqualTo(partial.size() == 0);
          byte[] fragment = new byte[length];
          buffer.getBytes(offset, fragment);
          partial.writeBytes(fragment);
          if ((header.flags() & FrameDescriptor.END_FRAG_FLAG) != 0) {
            received.add(partial.toByteArray());
            partial.reset();
          }
        };
    for (int next = 0; received.size() < sent.size(); ) {
      if (next < sent.size() && sender.test(sent.get(next))) {
        next++;
      } else if (in.poll(assembler, 1000) > 0) {
        PollerWakeupRegistry.wake(PollerWakeupRegistry.Key.ofDriver(receiverDirectory));
      } else if (Thread.interrupted()) {
        throw new InterruptedException();
      } else {
        LockSupport.parkNanos(100_000);
      }
    }
    for (int i = 0; i < sent.size(); i++) {
      assertThat(ByteBuffer.wrap(received.get(i))).isEqualTo(ByteBuffer.wrap(sent.get(i)));
    }
  }

  @Test
  void sendsEachDatagramByItselfIfOffloadIsOff() throws InterruptedException {
    String receiver = driver("udp-offload = off").directory();
    Subscription in = subscribe(receiver);
    MediaDriverLauncher.EmbeddedDriver driver = driver("udp-offload = off");

    transfer(sender(driver), in, receiver, MIB);

    assertThat(driver.sendCalls()).isGreaterThan(MIB / 1408);
  }

  @Test
  void sendsAMibInAtMost25SystemCalls() throws InterruptedException {
    String receiver = driver("").directory();
    Subscription in = subscribe(receiver);
    MediaDriverLauncher.EmbeddedDriver driver = driver("");
    Predicate<byte[]> sender = sender(driver);
    transfer(sender, in, receiver, 1);
    long before = driver.sendCalls();

    transfer(sender, in, receiver, IntStream.range(0, 32).map(i -> MIB - i).toArray());

    assertThat(driver.sendCalls() - before).isBetween(32L * 16, 32L * 25);
  }

  @ParameterizedTest
  @ValueSource(ints = {576, 8192, 65_504})
  void worksWithOtherDatagramSizes(int mtu) throws InterruptedException {
    String receiver = driver("").directory();
    Subscription in = subscribe(receiver);

    transfer(sender(driver("mtu = " + mtu)), in, receiver, 1, mtu, MIB);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 997})
  void aStockDriverReceivesOrdinaryDatagramsAndHasLostOnesSentAgain(int dropEvery)
      throws InterruptedException {
    String receiver = stockDriver(dropEvery);
    Subscription in = subscribe(receiver);

    transfer(sender(driver("")), in, receiver, LENGTHS);

    assertThat(longestDatagram).hasValue(AeronFrameBuilder.DATAGRAM);
  }

  @Test
  void receivesFromAStockDriver() throws InterruptedException {
    String receiver = driver("").directory();
    Subscription in = subscribe(receiver);
    ExclusivePublication stock = publish(stockDriver(0));

    transfer(message -> stock.offer(new UnsafeBuffer(message)) > 0, in, receiver, LENGTHS);
  }
}
