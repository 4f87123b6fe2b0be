package io.troupe.actors.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.testkit.Eventually;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
final class InProcessTest {
  private static final int WINDOW_BYTES = 2 << 20;
  private static final int WINDOW_REQUESTS = 4;
  private static final StreamSettings SETTINGS =
      TestSettings.of(
          "window = %d, window-requests = %d, max-queued = 16, request-timeout = 400ms"
                  .formatted(WINDOW_BYTES, WINDOW_REQUESTS)
              + ", connect-timeout = 1s, send-timeout = 900ms");
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);
  private static final long INCARNATION = 5;

  private record Taken(
      ObjectRequest request, MemorySegment payload, Responder responder, Thread thread) {
    byte[] bytes() {
      return payload.toArray(ValueLayout.JAVA_BYTE);
    }

    void ok(byte... bytes) {
      responder.ok(MemorySegment.ofArray(bytes), INCARNATION);
    }
  }

  private final BlockingQueue<Taken> taken = new LinkedBlockingQueue<>();
  private final ObjectStreamClient client = ObjectStreamClient.startBesideServers(SETTINGS);
  private ObjectStreamServer server = start();

  private ObjectStreamServer start() {
    return ObjectStreamServer.start(
        SETTINGS,
        "127.0.0.1",
        (request, payload, responder) ->
            taken.add(new Taken(request, payload, responder, Thread.currentThread())));
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private CompletionStage<Result<Transfer>> write(MemorySegment bytes) {
    return client.transfer(
        server.endpoint(),
        new ObjectRequest(ObjectRequest.Kind.WRITE, FILE, 1, 0, (int) bytes.byteSize(), 0, 1),
        bytes);
  }

  private CompletionStage<Result<Transfer>> read(MemorySegment to) {
    return client.transfer(
        server.endpoint(),
        new ObjectRequest(ObjectRequest.Kind.READ, FILE, 1, 0, (int) to.byteSize(), 0, 1),
        to);
  }

  private static MemorySegment bytes(int... values) {
    byte[] all = new byte[values.length];
    for (int i = 0; i < all.length; i++) {
      all[i] = (byte) values[i];
    }
    return MemorySegment.ofArray(all);
  }

  private static Result<Transfer> get(CompletionStage<Result<Transfer>> s) throws Exception {
    return s.toCompletableFuture().get(20, TimeUnit.SECONDS);
  }

  private static void assertFailed(Result<Transfer> r, Errno errno) {
    assertThat(r)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  @Test
  void theHandlerIsCalledOnTheThreadThatAsks() throws Exception {
    CompletionStage<Result<Transfer>> written = write(bytes(1, 2, 3));

    Taken t = taken.remove();
    assertThat(t.thread()).isSameAs(Thread.currentThread());
    assertThat(t.bytes()).containsExactly(1, 2, 3);
    t.ok();
    assertThat(get(written)).isEqualTo(Result.ok(new Transfer(3, INCARNATION)));
  }

  @Test
  void aClientWithAnotherStreamDirectoryUsesAStream(@TempDir Path other) throws Exception {
    StreamSettings elsewhere = TestSettings.of("directory = \"" + other + "\"");
    try (ObjectStreamClient neighbour = ObjectStreamClient.startBesideServers(elsewhere)) {
      ObjectRequest one = new ObjectRequest(ObjectRequest.Kind.WRITE, FILE, 1, 0, 1, 0, 1);
      CompletionStage<Result<Transfer>> written =
          neighbour.transfer(server.endpoint(), one, bytes(1));

      Taken t = Objects.requireNonNull(taken.poll(60, TimeUnit.SECONDS));
      assertThat(t.thread()).isNotSameAs(Thread.currentThread());
      t.ok();
      assertThat(get(written)).isInstanceOf(Result.Ok.class);
    }
  }

  /** See {@link Transfer}. */
  private long rankOfWriteTo(int set) throws Exception {
    MemorySegment bytes = bytes(1);
    ObjectRequest one = new ObjectRequest(ObjectRequest.Kind.WRITE, FILE, 1, 0, 1, 0, 1);
    CompletionStage<Result<Transfer>> written =
        client.transfer(server.endpoint(), one.of(set), bytes);
    taken.remove().responder().ok(MemorySegment.NULL, INCARNATION, 9);
    return get(written).orThrow().rank();
  }

  @Test
  void whatEndsWithThisProcessIsNotToBeWrittenAgain() throws Exception {
    assertThat(rankOfWriteTo(0)).isZero();
    assertThat(rankOfWriteTo(3)).isEqualTo(9);
  }

  @Test
  void readsIntoTheMemoryOfTheRequest() throws Exception {
    MemorySegment to = bytes(0, 0);
    CompletionStage<Result<Transfer>> got = read(to);

    taken.remove().ok((byte) 8, (byte) 9);

    assertThat(get(got)).isEqualTo(Result.ok(new Transfer(2, INCARNATION)));
    assertThat(to.toArray(ValueLayout.JAVA_BYTE)).containsExactly(8, 9);
  }

  @Test
  void anAnswerOfAnotherLengthIsAFailure() throws Exception {
    CompletionStage<Result<Transfer>> got = read(bytes(0, 0));

    taken.remove().ok((byte) 8);

    assertFailed(get(got), Errno.EIO);
  }

  @Test
  void aHandlerMayAnswerAtOnce() throws Exception {
    server.close();
    server =
        ObjectStreamServer.start(
            SETTINGS,
            "127.0.0.1",
            (request, payload, responder) -> {
              responder.ok(MemorySegment.NULL, INCARNATION);
            });

    for (int i = 0; i < 3 * WINDOW_REQUESTS; i++) {
      assertThat(get(write(bytes(i)))).isEqualTo(Result.ok(new Transfer(1, INCARNATION)));
    }
  }

  /** A completion callback may need locks that other submitting threads hold. */
  @Test
  void othersMayAskWhileSomebodyIsTold() throws Exception {
    server.close();
    AtomicInteger asked = new AtomicInteger();
    server =
        ObjectStreamServer.start(
            SETTINGS,
            "127.0.0.1",
            (request, payload, responder) -> {
              if (asked.incrementAndGet() <= WINDOW_REQUESTS) {
                taken.add(new Taken(request, payload, responder, Thread.currentThread()));
              } else {
                responder.failed(Errno.EBUSY, "on purpose");
              }
            });
    for (int i = 0; i < WINDOW_REQUESTS; i++) {
      var unused = write(bytes(i));
    }
    CompletionStage<Result<Transfer>> queued = write(bytes(9));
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

    taken.remove().ok();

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
  void noMoreUnderWayThanTheWindow() throws Exception {
    List<CompletionStage<Result<Transfer>>> all = new ArrayList<>();
    for (int i = 0; i < WINDOW_REQUESTS + 2; i++) {
      all.add(write(bytes(i)));
    }
    assertThat(taken).hasSize(WINDOW_REQUESTS);

    List<Byte> seen = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      Taken t = taken.remove();
      seen.add(t.bytes()[0]);
      t.ok();
      assertThat(get(all.get(i))).isInstanceOf(Result.Ok.class);
    }

    assertThat(seen).containsExactly((byte) 0, (byte) 1, (byte) 2, (byte) 3, (byte) 4, (byte) 5);
  }

  @Test
  void moreThanTheQueueTakesAreRefused() throws Exception {
    for (int i = 0; i < WINDOW_REQUESTS + 16; i++) {
      var unused = write(bytes(i));
    }

    assertFailed(get(write(bytes(9))), Errno.EBUSY);
  }

  @Test
  void anAnswerAfterTheDeadlineTouchesNothing() throws Exception {
    MemorySegment to = bytes(0, 0);
    MemorySegment from = bytes(1, 1);
    CompletionStage<Result<Transfer>> got = read(to);
    CompletionStage<Result<Transfer>> written = write(from);
    assertThat(taken).allMatch(t -> t.responder().begin());

    assertFailed(get(got), Errno.ETIMEDOUT);
    assertFailed(get(written), Errno.ETIMEDOUT);
    from.fill((byte) 7);
    taken.remove().ok((byte) 8, (byte) 9);

    assertThat(to.toArray(ValueLayout.JAVA_BYTE)).containsExactly(0, 0);
    assertThat(taken.remove().bytes()).containsExactly(1, 1);
  }

  /** Fills the window with requests that the server has started and that then time out. */
  private void fillUnanswered() throws Exception {
    List<CompletionStage<Result<Transfer>>> all = new ArrayList<>();
    for (int i = 0; i < WINDOW_REQUESTS; i++) {
      all.add(write(bytes(i)));
    }
    assertThat(taken).allMatch(t -> t.responder().begin());
    for (CompletionStage<Result<Transfer>> s : all) {
      assertFailed(get(s), Errno.ETIMEDOUT);
    }
  }

  @Test
  void whatTheServerKeepsAfterTheDeadlineIsBoundedAndItsAnswerMakesRoom() throws Exception {
    fillUnanswered();
    CompletionStage<Result<Transfer>> more = write(bytes(9));
    assertThat(taken).hasSize(WINDOW_REQUESTS);

    taken.remove().ok();

    assertThat(taken).hasSize(WINDOW_REQUESTS);
    taken.forEach(Taken::ok);
    assertThat(get(more)).isInstanceOf(Result.Ok.class);
  }

  @Test
  void whatIsNotBegunInTimeIsNotBegunAtAll() throws Exception {
    CompletionStage<Result<Transfer>> written = write(bytes(1));

    assertFailed(get(written), Errno.ETIMEDOUT);

    assertThat(taken.remove().responder().begin()).isFalse();
  }

  @Test
  void aServerThatNeverAnswersIsUsedAnewAfterAWhile() throws Exception {
    fillUnanswered();
    List<Taken> forgotten = new ArrayList<>();
    taken.drainTo(forgotten);

    Eventually.holds(
        "a write that is taken in",
        Duration.ofSeconds(10),
        () -> {
          var answered = write(bytes(9));
          Taken t = taken.poll(300, TimeUnit.MILLISECONDS);
          if (t == null) {
            return false;
          }
          t.ok();
          return get(answered) instanceof Result.Ok<Transfer>;
        });
  }

  @Test
  void aServerThatStopsIsNotCalledAnyMoreAndAnotherIs() throws Exception {
    StreamEndpoint old = server.endpoint();
    var first = write(bytes(1));
    taken.remove().ok();
    assertThat(get(first)).isInstanceOf(Result.Ok.class);

    server.close();
    assertFailed(
        get(
            client.transfer(
                old, new ObjectRequest(ObjectRequest.Kind.WRITE, FILE, 1, 0, 1, 0, 1), bytes(2))),
        Errno.ETIMEDOUT);
    assertThat(taken).isEmpty();

    server = start();
    var again = write(bytes(3));
    taken.remove().ok();
    assertThat(get(again)).isInstanceOf(Result.Ok.class);
  }
}
