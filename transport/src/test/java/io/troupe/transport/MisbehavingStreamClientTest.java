package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.aeron.Publication;
import io.aeron.Subscription;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The server must keep serving other clients, whatever one client does. */
final class MisbehavingStreamClientTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);
  private static final int REPLIES = 12_345;
  private static final long ID = 99;
  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** No timeout expires during a test, so only the client's behaviour can end its connection. */
  private static final ObjectStreamSettings SETTINGS =
      ObjectStreamSettingsFixture.of(
          "window = 2MiB, window-requests = 4, max-queued = 64, max-peers = 2, silence = 1h"
              + ", request-timeout = 1h, connect-timeout = 1h, send-timeout = 1h");

  /** For a client that the server refuses, which it does by not answering. */
  private static final ObjectStreamSettings SHORT_TIMEOUTS =
      ObjectStreamSettingsFixture.of("request-timeout = 2s, connect-timeout = 1s");

  private final MemorySegment content = MemorySegment.ofArray(new byte[1 << 20]);
  private final ObjectStreamServer server =
      ObjectStreamServer.start(SETTINGS, "127.0.0.1", this::serve);
  private final SharedAeronClient aeron = SharedAeronClient.of(server.endpoint().driverDirectory());
  private final Publication publication =
      aeron.aeron().addExclusivePublication("aeron:ipc", ObjectStreamServer.REQUEST_STREAM);
  private final IpcFrameSender sender =
      new IpcFrameSender(
          publication,
          PollerWakeupRegistry.waker(PollerWakeupRegistry.Key.ofDriver("none")),
          () -> {},
          () -> {});
  private final Subscription replies = aeron.aeron().addSubscription("aeron:ipc", REPLIES);
  private final List<ObjectStreamFrameHeader> received = new ArrayList<>();
  private final FrameAssembler frameAssembler =
      new FrameAssembler(
          (frame, session) -> {
            received.add(frame);
            return Optional.empty();
          });

  /** Runs on the receiving thread, which must never block. */
  private void serve(ObjectRequest r, MemorySegment p, ObjectResponder responder) {
    if (r.kind() == ObjectRequest.Kind.READ) {
      responder.ok(content.asSlice(0, r.lengthBytes()), 0x1234_5678_9abc_def0L);
    } else {
      responder.ok(MemorySegment.NULL, 0x1234_5678_9abc_def0L);
    }
  }

  @AfterEach
  void stop() {
    aeron.close();
    server.close();
  }

  private static void until(BooleanSupplier condition) {
    long end = System.nanoTime() + LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).isLessThan(end);
      LockSupport.parkNanos(200_000);
    }
  }

  private void send(ObjectStreamFrameHeader frame, MemorySegment payload) {
    until(() -> sender.trySend(frame, payload) == FrameSink.SendResult.DONE);
  }

  private void hello(long id, String channel) {
    MemorySegment text =
        ObjectStreamFrameHeader.greeting(channel, server.endpoint().driverDirectory());
    send(ObjectStreamFrameHeader.hello(id, 0, 0, REPLIES, text), text);
  }

  private boolean hasReceived(Class<? extends FrameBody> type) {
    replies.poll(frameAssembler, 10);
    return received.stream().anyMatch(f -> type.isInstance(f.body()));
  }

  private void connect() {
    connect(ID);
  }

  private void connect(long id) {
    until(
        () -> {
          hello(id, "aeron:ipc");
          return hasReceived(FrameBody.Welcome.class);
        });
  }

  private static long later() {
    return System.nanoTime() + LIMIT.toNanos();
  }

  private static ObjectStreamFrameHeader read(int bytes, long correlation) {
    return read(ID, bytes, correlation);
  }

  private static ObjectStreamFrameHeader read(long connection, int bytes, long correlation) {
    return ObjectStreamFrameHeader.of(
        FrameVersion3.NUMBER,
        connection,
        correlation,
        new FrameBody.Request(
            later(),
            ObjectRequest.of(
                ObjectRequest.Kind.READ,
                ObjectTarget.live(FILE, 0, 0),
                new ObjectExtent(0, 0, bytes))),
        MemorySegment.NULL);
  }

  private void assertServesOthers() throws Exception {
    try (ObjectStreamClient sound = ObjectStreamClient.start(SETTINGS)) {
      Result<ObjectIoResult> r =
          sound
              .transfer(
                  server.endpoint(),
                  ObjectRequest.of(
                      ObjectRequest.Kind.READ,
                      ObjectTarget.live(FILE, 0, 0),
                      new ObjectExtent(0, 0, 100)),
                  MemorySegment.ofArray(new byte[100]))
              .toCompletableFuture()
              .get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      assertThat(r)
          .isEqualTo(Result.ok(new ObjectIoResult.Transferred(100, 0x1234_5678_9abc_def0L)));
    }
  }

  @Test
  void aMalformedFrameEndsItsConnectionAndHarmsNobodyElse() throws Exception {
    int[][] flaws = {{0, 9}, {1, 8}, {1, 200}, {75, 0xff}, {59, 0xff}, {63, 0xff}, {55, 0xff}};
    for (int i = 0; i < flaws.length; i++) {
      long id = ID + i;
      connect(id);
      UnsafeBuffer b = new UnsafeBuffer(new byte[ObjectStreamFrameHeader.BYTES]);
      read(id, 100, 1).encode(b);
      b.putByte(flaws[i][0], (byte) flaws[i][1]);
      TestFrames.putChecksum(b);

      until(() -> publication.offer(b, 0, ObjectStreamFrameHeader.BYTES) > 0);

      // The server closes the stream, so that the sender retries instead of waiting forever.
      until(
          () -> {
            replies.poll(frameAssembler, 10);
            return replies.hasNoImages();
          });
      received.clear();
    }
    assertServesOthers();
  }

  @Test
  void aFrameWithoutAChecksumEndsAConnectionWithoutTls() throws Exception {
    connect();

    send(
        ObjectStreamFrameHeader.control(
            ObjectStreamFrameHeader.VERSION_IN_TLS, ID, new FrameBody.Ping(0)),
        MemorySegment.NULL);

    until(
        () -> {
          replies.poll(frameAssembler, 10);
          return replies.hasNoImages();
        });
    assertThat(hasReceived(FrameBody.Pong.class)).isFalse();
  }

  @Test
  void corruptPayloadGetsEbusyAndReleasesCredit() throws Exception {
    connect();
    MemorySegment payload = MemorySegment.ofArray(new byte[100]);
    ObjectStreamFrameHeader f =
        ObjectStreamFrameHeader.of(
            FrameVersion3.NUMBER,
            ID,
            3,
            new FrameBody.Request(
                later(),
                new ObjectRequest.Write(
                    ObjectTarget.live(FILE, 0, 0), new ObjectExtent(0, 0, 100))),
            payload);
    UnsafeBuffer b = new UnsafeBuffer(new byte[ObjectStreamFrameHeader.BYTES + 100]);
    f.encode(b);
    b.putInt(76, f.payloadChecksum() ^ 1, ByteOrder.LITTLE_ENDIAN);
    TestFrames.putChecksum(b);

    // Exceed the window size to show that each request releases its credit.
    for (int i = 0; i < 20; i++) {
      received.clear();
      until(() -> publication.offer(b, 0, b.capacity()) > 0);
      until(() -> hasReceived(FrameBody.Failure.class));
      assertThat(received.getLast().body()).isEqualTo(new FrameBody.Failure(100, Errno.EBUSY));
    }
    assertServesOthers();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "aeron:udp?endpoint=127.0.0.1:PORT",
        "aeron:ipc?term-length=1073741824",
        "aeron-spy:aeron:ipc",
        "nonsense"
      })
  void helloWithAnotherChannelIsRefused(String template) throws Exception {
    try (DatagramSocket other = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      String channel = template.replace("PORT", Integer.toString(other.getLocalPort()));
      hello(ID, channel);
      hello(ID, channel);

      assertServesOthers();
      assertThat(hasReceived(FrameBody.Welcome.class)).isFalse();
    }
  }

  @Test
  void refusesHelloForOtherIncarnation() throws Exception {
    MemorySegment meant =
        ObjectStreamFrameHeader.greeting("aeron:ipc", "/dev/shm/troupe-aeron-1-of-before");
    ObjectStreamFrameHeader hello = ObjectStreamFrameHeader.hello(ID, 0, 0, REPLIES, meant);
    send(hello, meant);
    send(hello, meant);

    assertServesOthers();
    assertThat(hasReceived(FrameBody.Welcome.class)).isFalse();
  }

  @Test
  void acceptsExtraLinesInHello() {
    MemorySegment text =
        ObjectStreamFrameHeader.greeting(
            "aeron:ipc", server.endpoint().driverDirectory() + "\nversions=2-3");

    until(
        () -> {
          send(ObjectStreamFrameHeader.hello(ID, 0, 0, REPLIES, text), text);
          return hasReceived(FrameBody.Welcome.class);
        });
  }

  @Test
  void onlyAClientsNewestConnectionIsServed() {
    MemorySegment channel =
        ObjectStreamFrameHeader.greeting("aeron:ipc", server.endpoint().driverDirectory());
    for (long number = 1; number <= 2; number++) {
      long id = ID + number;
      until(
          () -> {
            send(ObjectStreamFrameHeader.hello(id, 5, id, REPLIES, channel), channel);
            return hasReceived(FrameBody.Welcome.class) && received.getLast().connection() == id;
          });
    }
    received.clear();

    send(read(ID + 1, 100, 7), MemorySegment.NULL);
    send(ObjectStreamFrameHeader.hello(ID + 1, 5, ID + 1, REPLIES, channel), channel);
    send(read(ID + 1, 100, 8), MemorySegment.NULL);
    send(read(ID + 2, 100, 9), MemorySegment.NULL);

    until(() -> hasReceived(FrameBody.UntypedSuccess.class));
    assertThat(received).filteredOn(f -> f.body().creditBytes() > 0).hasSize(1);
    assertThat(received.getLast().correlation()).isEqualTo(9);
  }

  @Test
  void moreClientsThanAllowedAreRefusedUntilOthersLeave() throws Exception {
    connect();
    StreamEndpoint osd = server.endpoint();
    ObjectRequest request =
        ObjectRequest.of(
            ObjectRequest.Kind.READ, ObjectTarget.live(FILE, 0, 0), new ObjectExtent(0, 0, 100));
    MemorySegment memory = MemorySegment.ofArray(new byte[100]);
    try (ObjectStreamClient second = ObjectStreamClient.start(SETTINGS);
        ObjectStreamClient third = ObjectStreamClient.start(SHORT_TIMEOUTS)) {
      assertThat(
              second
                  .transfer(osd, request, memory)
                  .toCompletableFuture()
                  .get(LIMIT.toSeconds(), TimeUnit.SECONDS))
          .isEqualTo(Result.ok(new ObjectIoResult.Transferred(100, 0x1234_5678_9abc_def0L)));
      assertThat(
              third
                  .transfer(osd, request, memory)
                  .toCompletableFuture()
                  .get(LIMIT.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOf(Result.Failed.class);

      ObjectStreamFrameHeader bye =
          ObjectStreamFrameHeader.control(ObjectStreamFrameHeader.VERSION, ID, new FrameBody.Bye());
      send(bye, MemorySegment.NULL);

      until(
          () ->
              third.transfer(osd, request, memory).toCompletableFuture().join()
                  instanceof Result.Ok<ObjectIoResult>);
    }
  }

  /** The file is in the driver's directory, and normally only the client removes it. */
  @Test
  void removesWakeupFileOfKilledClient() throws Exception {
    Path alarm =
        new PollerWakeupRegistry.Key(server.endpoint().driverDirectory(), REPLIES)
            .file(); // as if created by another process
    WakeupSignal.FutexSignal made = WakeupSignal.FutexSignal.create(alarm);
    connect();
    assertThat(made.state()).isZero();
    assertThat(alarm).exists();

    replies.close();

    ObjectStreamFrameHeader ping =
        ObjectStreamFrameHeader.control(ObjectStreamFrameHeader.VERSION, ID, new FrameBody.Ping(0));
    until(
        () -> {
          send(ping, MemorySegment.NULL);
          return !Files.exists(alarm);
        });
  }

  @Test
  void dropsNonReadingClientWithoutBlockingOthers() throws Exception {
    connect();
    // Eight replies of 1 MiB fill its stream; more have to wait at the server.
    for (int i = 0; i < 40; i++) {
      send(read(1 << 20, i), MemorySegment.NULL);
    }

    assertServesOthers(); // a receiving thread that waited for this client would still be waiting
    until(
        () -> {
          // The client starts reading only now, and eventually finds its stream closed.
          replies.poll(frameAssembler, 1);
          return replies.hasNoImages();
        });
    assertServesOthers();
  }
}
