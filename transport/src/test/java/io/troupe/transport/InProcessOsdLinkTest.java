package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.testkit.TestConditionPoller;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that direct calls to a server in the same process have the guarantees of a stream. */
@Timeout(30)
final class InProcessOsdLinkTest {
  private static final int WINDOW_BYTES = 2 << 20;
  private static final int WINDOW_REQUESTS = 4;
  private static final ObjectStreamSettings SETTINGS =
      ObjectStreamSettingsFixture.of(
          "window = %d, window-requests = %d, max-queued = 16, request-timeout = 400ms"
                  .formatted(WINDOW_BYTES, WINDOW_REQUESTS)
              + ", connect-timeout = 1s, send-timeout = 900ms");
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);
  private static final long INCARNATION = 5;

  /** The timeout of requests that must not expire, even if a thread stalls. */
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);

  private record ReceivedRequest(
      ObjectRequest request, MemorySegment payload, ObjectResponder responder, Thread thread) {
    byte[] bytes() {
      return payload.toArray(ValueLayout.JAVA_BYTE);
    }

    void ok(byte... bytes) {
      responder.ok(MemorySegment.ofArray(bytes), INCARNATION);
    }
  }

  private final BlockingQueue<ReceivedRequest> received = new LinkedBlockingQueue<>();
  private final ObjectStreamClient client = ObjectStreamClient.startWithInProcessLinks(SETTINGS);
  private ObjectStreamServer server = start();

  private ObjectStreamServer start() {
    return ObjectStreamServer.start(
        SETTINGS,
        "127.0.0.1",
        (request, payload, responder) ->
            received.add(new ReceivedRequest(request, payload, responder, Thread.currentThread())));
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private CompletionStage<Result<ObjectIoResult>> write(MemorySegment bytes) {
    return write(bytes, LONG_TIMEOUT);
  }

  private CompletionStage<Result<ObjectIoResult>> write(MemorySegment bytes, Duration timeout) {
    return client.transfer(
        server.endpoint(),
        new ObjectRequest.Write(
            ObjectTarget.live(FILE, 0, 1), new ObjectExtent(1, 0, (int) bytes.byteSize())),
        bytes,
        timeout);
  }

  private CompletionStage<Result<ObjectIoResult>> read(MemorySegment to) {
    return read(to, LONG_TIMEOUT);
  }

  private CompletionStage<Result<ObjectIoResult>> read(MemorySegment to, Duration timeout) {
    return client.transfer(
        server.endpoint(),
        ObjectRequest.of(
            ObjectRequest.Kind.READ,
            ObjectTarget.live(FILE, 0, 1),
            new ObjectExtent(1, 0, (int) to.byteSize())),
        to,
        timeout);
  }

  private static MemorySegment bytes(int... values) {
    byte[] all = new byte[values.length];
    for (int i = 0; i < all.length; i++) {
      all[i] = (byte) values[i];
    }
    return MemorySegment.ofArray(all);
  }

  private static Result<ObjectIoResult> get(CompletionStage<Result<ObjectIoResult>> s)
      throws Exception {
    return s.toCompletableFuture().get(20, TimeUnit.SECONDS);
  }

  private static void assertFailed(Result<ObjectIoResult> r, Errno errno) {
    assertThat(r)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  @Test
  void handlerRunsOnCallingThread() throws Exception {
    CompletionStage<Result<ObjectIoResult>> written = write(bytes(1, 2, 3));

    ReceivedRequest t = received.remove();
    assertThat(t.thread()).isSameAs(Thread.currentThread());
    assertThat(t.bytes()).containsExactly(1, 2, 3);
    t.ok();
    assertThat(get(written)).isEqualTo(Result.ok(new ObjectIoResult.Transferred(3, INCARNATION)));
  }

  @Test
  void aClientWithAnotherStreamDirectoryUsesAStream(@TempDir Path other) throws Exception {
    ObjectStreamSettings elsewhere =
        ObjectStreamSettingsFixture.of("directory = \"" + other + "\"");
    try (ObjectStreamClient neighbour = ObjectStreamClient.startWithInProcessLinks(elsewhere)) {
      ObjectRequest one =
          new ObjectRequest.Write(ObjectTarget.live(FILE, 0, 1), new ObjectExtent(1, 0, 1));
      CompletionStage<Result<ObjectIoResult>> written =
          neighbour.transfer(server.endpoint(), one, bytes(1));

      ReceivedRequest t = Objects.requireNonNull(received.poll(60, TimeUnit.SECONDS));
      assertThat(t.thread()).isNotSameAs(Thread.currentThread());
      t.ok();
      assertThat(get(written)).isInstanceOf(Result.Ok.class);
    }
  }

  /** See {@link ObjectIoResult}. */
  private long sequenceOfWriteTo(int set) throws Exception {
    MemorySegment bytes = bytes(1);
    ObjectRequest one =
        new ObjectRequest.Write(ObjectTarget.live(FILE, 0, 1), new ObjectExtent(1, 0, 1));
    CompletionStage<Result<ObjectIoResult>> written =
        client.transfer(server.endpoint(), one.inSet(set), bytes, LONG_TIMEOUT);
    received
        .remove()
        .responder()
        .ok(MemorySegment.NULL, new ObjectIoResult.Written(1, INCARNATION, 9, false));
    return get(written).orThrow().sequence();
  }

  @Test
  void unreplicatedLocalWritesNeedNoReplay() throws Exception {
    assertThat(sequenceOfWriteTo(0)).isZero();
    assertThat(sequenceOfWriteTo(3)).isEqualTo(9);
  }

  @Test
  void readsIntoTheMemoryOfTheRequest() throws Exception {
    MemorySegment to = bytes(0, 0);
    CompletionStage<Result<ObjectIoResult>> got = read(to);

    received.remove().ok((byte) 8, (byte) 9);

    assertThat(get(got)).isEqualTo(Result.ok(new ObjectIoResult.Transferred(2, INCARNATION)));
    assertThat(to.toArray(ValueLayout.JAVA_BYTE)).containsExactly(8, 9);
  }

  @Test
  void replyOfWrongLengthFails() throws Exception {
    CompletionStage<Result<ObjectIoResult>> got = read(bytes(0, 0));

    received.remove().ok((byte) 8);

    assertFailed(get(got), Errno.EIO);
  }

  @Test
  void handlerMayReplySynchronously() throws Exception {
    server.close();
    server =
        ObjectStreamServer.start(
            SETTINGS,
            "127.0.0.1",
            (request, payload, responder) -> {
              responder.ok(MemorySegment.NULL, INCARNATION);
            });

    for (int i = 0; i < 3 * WINDOW_REQUESTS; i++) {
      assertThat(get(write(bytes(i))))
          .isEqualTo(Result.ok(new ObjectIoResult.Transferred(1, INCARNATION)));
    }
  }

  /** A completion callback may need locks that other submitting threads hold. */
  @Test
  void completesRequestsOutsideLock() throws Exception {
    server.close();
    AtomicInteger asked = new AtomicInteger();
    server =
        ObjectStreamServer.start(
            SETTINGS,
            "127.0.0.1",
            (request, payload, responder) -> {
              if (asked.incrementAndGet() <= WINDOW_REQUESTS) {
                received.add(
                    new ReceivedRequest(request, payload, responder, Thread.currentThread()));
              } else {
                responder.failed(Errno.EBUSY, "on purpose");
              }
            });
    for (int i = 0; i < WINDOW_REQUESTS; i++) {
      var unused = write(bytes(i));
    }
    CompletionStage<Result<ObjectIoResult>> queued = write(bytes(9));
    CompletionStage<Boolean> couldAsk =
        queued.thenApply(
            told -> {
              var other = Thread.ofPlatform().daemon().start(() -> write(bytes(8)));
              try {
                return other.join(Duration.ofSeconds(5));
              } catch (InterruptedException e) {
                return false;
              }
            });

    received.remove().ok();

    assertThat(couldAsk.toCompletableFuture().get(20, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void aHandlerThatThrowsIsAFailure() throws Exception {
    server.close();
    server =
        ObjectStreamServer.start(
            SETTINGS,
            "127.0.0.1",
            (request, payload, responder) -> {
              throw new IllegalStateException("on purpose");
            });

    assertFailed(get(write(bytes(1))), Errno.EIO);
  }

  @Test
  void limitsInFlightRequestsToWindow() throws Exception {
    List<CompletionStage<Result<ObjectIoResult>>> all = new ArrayList<>();
    for (int i = 0; i < WINDOW_REQUESTS + 2; i++) {
      all.add(write(bytes(i)));
    }
    assertThat(received).hasSize(WINDOW_REQUESTS);

    List<Byte> seen = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      ReceivedRequest t = received.remove();
      seen.add(t.bytes()[0]);
      t.ok();
      assertThat(get(all.get(i))).isInstanceOf(Result.Ok.class);
    }

    assertThat(seen).containsExactly((byte) 0, (byte) 1, (byte) 2, (byte) 3, (byte) 4, (byte) 5);
  }

  @Test
  void fullQueueRejectsRequests() throws Exception {
    for (int i = 0; i < WINDOW_REQUESTS + 16; i++) {
      var unused = write(bytes(i));
    }

    assertFailed(get(write(bytes(9))), Errno.EBUSY);
  }

  @Test
  void lateReplyDoesNotTouchCallerMemory() throws Exception {
    MemorySegment to = bytes(0, 0);
    MemorySegment from = bytes(1, 1);
    CompletionStage<Result<ObjectIoResult>> got = read(to, SETTINGS.requestTimeout());
    CompletionStage<Result<ObjectIoResult>> written = write(from, SETTINGS.requestTimeout());
    assertThat(received).allMatch(t -> t.responder().begin());

    assertFailed(get(got), Errno.ETIMEDOUT);
    assertFailed(get(written), Errno.ETIMEDOUT);
    from.fill((byte) 7);
    received.remove().ok((byte) 8, (byte) 9);

    assertThat(to.toArray(ValueLayout.JAVA_BYTE)).containsExactly(0, 0);
    assertThat(received.remove().bytes()).containsExactly(1, 1);
  }

  /** Fills the window with requests that the server has started and that then time out. */
  private void fillUnanswered() throws Exception {
    List<CompletionStage<Result<ObjectIoResult>>> all = new ArrayList<>();
    for (int i = 0; i < WINDOW_REQUESTS; i++) {
      all.add(write(bytes(i), SETTINGS.requestTimeout()));
    }
    assertThat(received).allMatch(t -> t.responder().begin());
    for (CompletionStage<Result<ObjectIoResult>> s : all) {
      assertFailed(get(s), Errno.ETIMEDOUT);
    }
  }

  @Test
  void timedOutRequestsOccupyWindowUntilReply() throws Exception {
    fillUnanswered();
    CompletionStage<Result<ObjectIoResult>> more = write(bytes(9));
    assertThat(received).hasSize(WINDOW_REQUESTS);

    received.remove().ok();

    assertThat(received).hasSize(WINDOW_REQUESTS);
    received.forEach(ReceivedRequest::ok);
    assertThat(get(more)).isInstanceOf(Result.Ok.class);
  }

  @Test
  void expiredRequestNeverStarts() throws Exception {
    CompletionStage<Result<ObjectIoResult>> written = write(bytes(1), SETTINGS.requestTimeout());

    assertFailed(get(written), Errno.ETIMEDOUT);

    assertThat(received.remove().responder().begin()).isFalse();
  }

  @Test
  void replacesLinkToUnresponsiveServer() throws Exception {
    fillUnanswered();
    List<ReceivedRequest> forgotten = new ArrayList<>();
    received.drainTo(forgotten);

    TestConditionPoller.holds(
        "a write that is taken in",
        Duration.ofSeconds(10),
        () -> {
          var answered = write(bytes(9), SETTINGS.requestTimeout());
          ReceivedRequest t = received.poll(300, TimeUnit.MILLISECONDS);
          if (t == null) {
            return false;
          }
          t.ok();
          return get(answered) instanceof Result.Ok<ObjectIoResult>;
        });
  }

  @Test
  void stoppedServerFailsAndNewServerWorks() throws Exception {
    StreamEndpoint old = server.endpoint();
    var first = write(bytes(1));
    received.remove().ok();
    assertThat(get(first)).isInstanceOf(Result.Ok.class);

    server.close();
    assertFailed(
        get(
            client.transfer(
                old,
                new ObjectRequest.Write(ObjectTarget.live(FILE, 0, 1), new ObjectExtent(1, 0, 1)),
                bytes(2))),
        Errno.ETIMEDOUT);
    assertThat(received).isEmpty();

    server = start();
    var again = write(bytes(3));
    received.remove().ok();
    assertThat(get(again)).isInstanceOf(Result.Ok.class);
  }

  @Test
  void aReadKeepsItsFirstUnwrittenByte() throws Exception {
    var got = read(bytes(1, 2), LONG_TIMEOUT);

    received
        .remove()
        .responder()
        .ok(bytes(8, 0), new ObjectIoResult.Read(2, INCARNATION, 3, true, OptionalInt.of(1)));

    assertThat(get(got).orThrow())
        .isEqualTo(new ObjectIoResult.Read(2, INCARNATION, 3, false, OptionalInt.of(1)));
  }
}
