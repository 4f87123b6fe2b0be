package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.ByteStreamTransport;
import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.compat.LegacyRequestServer;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("it depends on how long work takes")
@Timeout(60)
class ClientRequestConnectionTest {
  private static final String HOST = "127.0.0.1";
  private static final int MAX = 2 << 20;
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final NodeId NODE = new NodeId(new UUID(0, 1));

  /** A received request, which the test answers when it chooses. */
  private record ReceivedRequest(byte[] request, Duration limit, Consumer<byte[]> answer) {}

  private final ExecutorService blocking = Executors.newVirtualThreadPerTaskExecutor();
  private final LinkedBlockingQueue<ReceivedRequest> asked = new LinkedBlockingQueue<>();
  private final LegacyRequestServer server =
      LegacyRequestServer.open(
          HOST,
          TlsContext.NONE,
          NODE,
          MAX,
          (r, limit, a) -> asked.add(new ReceivedRequest(r, limit, a)));

  ClientRequestConnectionTest() throws IOException {}

  @AfterEach
  void close() {
    server.close();
    blocking.shutdown();
  }

  private ClientRequestConnection connect(NodeId node) throws IOException {
    return ClientRequestConnection.connect(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()),
        TlsContext.NONE,
        LegacyRequestServer.greeting(node),
        MAX,
        blocking);
  }

  private ReceivedRequest next() throws InterruptedException {
    ReceivedRequest next = asked.poll(LIMIT.toSeconds(), TimeUnit.SECONDS);
    assertThat(next).isNotNull();
    return next;
  }

  private static byte[] bytes(int number) {
    return ByteBuffer.allocate(number % 50 == 0 ? 1 << 20 : Integer.BYTES).putInt(number).array();
  }

  @Test
  void matchesOutOfOrderRepliesToRequests() throws Exception {
    try (ClientRequestConnection link = connect(NODE)) {
      List<CompletableFuture<byte[]>> answers = new ArrayList<>();
      List<ReceivedRequest> open = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        answers.add(link.ask(bytes(i), LIMIT));
        open.add(next());
      }
      assertThat(open.getFirst().limit()).isEqualTo(LIMIT);
      Collections.shuffle(open, new Random(1));
      open.forEach(a -> a.answer().accept(a.request()));
      for (int i = 0; i < 300; i++) {
        assertThat(answers.get(i).get(20, TimeUnit.SECONDS)).isEqualTo(bytes(i));
      }
    }
  }

  @Test
  void isOverdueAfterOneSecondWithoutAnyReply() throws Exception {
    try (ClientRequestConnection link = connect(NODE)) {
      long soon = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(900);
      long late = soon + TimeUnit.MINUTES.toNanos(1);
      assertThat(link.isOverdue(late)).isFalse();

      var unused = link.ask(bytes(1), LIMIT);
      assertThat(link.isOverdue(soon)).isFalse();
      assertThat(link.isOverdue(late)).isTrue();

      CompletableFuture<byte[]> second = link.ask(bytes(2), LIMIT);
      Stream.of(next(), next())
          .filter(a -> Arrays.equals(a.request(), bytes(2)))
          .forEach(a -> a.answer().accept(a.request()));
      assertThat(second).succeedsWithin(LIMIT);
      assertThat(link.isOverdue(late)).isFalse();
    }
  }

  @Test
  void pendingRequestFailsWhenServerCloses() throws Exception {
    try (ClientRequestConnection link = connect(NODE)) {
      CompletableFuture<byte[]> answer = link.ask(bytes(1), LIMIT);
      next();
      server.close();

      assertThatThrownBy(() -> answer.get(20, TimeUnit.SECONDS))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(IOException.class);
      assertThat(link.ask(bytes(2), LIMIT)).isCompletedExceptionally();
      assertThat(link.isClosed()).isTrue();
    }
  }

  @Test
  void lateReplyIsIgnored() throws Exception {
    try (ClientRequestConnection link = connect(NODE)) {
      CompletableFuture<byte[]> late = link.ask(bytes(1), LIMIT);
      late.completeExceptionally(new IOException("has waited long enough"));
      ReceivedRequest first = next();
      first.answer().accept(first.request());
      CompletableFuture<byte[]> second = link.ask(bytes(2), LIMIT);
      next().answer().accept(bytes(3));

      assertThat(second.get(20, TimeUnit.SECONDS)).isEqualTo(bytes(3));
    }
  }

  /** The connection stays open, since other requests wait for their replies. */
  @Test
  void oversizedReplyIsNotSent() throws Exception {
    try (ClientRequestConnection link = connect(NODE)) {
      CompletableFuture<byte[]> first = link.ask(bytes(1), LIMIT);
      next().answer().accept(new byte[MAX]);
      CompletableFuture<byte[]> second = link.ask(bytes(2), LIMIT);
      next().answer().accept(bytes(3));

      assertThat(second.get(20, TimeUnit.SECONDS)).isEqualTo(bytes(3));
      assertThat(first).isNotDone();
      assertThat(link.ask(new byte[MAX], LIMIT)).isCompletedExceptionally();
      assertThat(link.isClosed()).isFalse();
    }
  }

  @Test
  void pingIsAnsweredWhileRequestIsPending() throws Exception {
    try (SocketChannel client =
        SocketChannel.open(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()))) {
      LengthPrefixedFrameCodec lengthPrefixedFrameCodec =
          new LengthPrefixedFrameCodec(MAX, ByteStreamTransport.plain(out -> {}));
      client.write(LengthPrefixedFrameCodec.encode(LegacyRequestServer.greeting(NODE)));
      assertThat(lengthPrefixedFrameCodec.read(client))
          .containsExactly(LegacyRequestServer.greeting(NODE));
      client.write(LengthPrefixedFrameCodec.encode(1, 20_000, bytes(1)));
      next();

      client.write(LengthPrefixedFrameCodec.encode(ClientRequestConnection.PING, 0, new byte[0]));

      assertThat(lengthPrefixedFrameCodec.read(client)).containsExactly(new byte[Long.BYTES]);
    }
  }

  /** A restarted node may have another node's former port. */
  @Test
  void rejectsWrongNodeId() {
    assertThatThrownBy(() -> connect(new NodeId(new UUID(0, 2))))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("does not answer");
  }

  @Test
  void onlyRepeatedSlowRequestsSuspendInlineExecution() throws Exception {
    byte[] slow = {1};
    byte[] quick = {2};
    try (LegacyRequestServer inlineServer =
            LegacyRequestServer.open(
                HOST,
                TlsContext.NONE,
                NODE,
                MAX,
                (request, limit, answer) -> {
                  if (request[0] == slow[0]) {
                    // simulates disk latency
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
                  }
                  boolean here = CallerRunsThread.tryEnqueueBlocking(() -> {}, () -> {});
                  assertThat(here).isFalse(); // further requests may arrive at any time
                  boolean ranInline = CallerRunsThread.tryEnqueue(() -> {}, Runnable::run);
                  answer.accept(new byte[] {(byte) (ranInline ? 1 : 0)});
                });
        ClientRequestConnection link =
            ClientRequestConnection.connect(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), inlineServer.port()),
                TlsContext.NONE,
                LegacyRequestServer.greeting(NODE),
                MAX,
                blocking)) {
      // On a busy machine, the greeting may already have suspended inline execution.
      TestConditionPoller.holds(
          "requests run inline after a single slow one",
          LIMIT,
          () ->
              link.ask(quick, LIMIT).get()[0] == 1
                  && link.ask(slow, LIMIT).get()[0] == 1
                  && link.ask(quick, LIMIT).get()[0] == 1);
      TestConditionPoller.holds(
          "two slow requests suspend inline execution",
          LIMIT,
          () -> {
            link.ask(slow, LIMIT).get();
            link.ask(slow, LIMIT).get();
            return link.ask(quick, LIMIT).get()[0] == 0;
          });
    }
  }
}
