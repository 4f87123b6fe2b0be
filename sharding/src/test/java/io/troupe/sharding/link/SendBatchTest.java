package io.troupe.sharding.link;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.troupe.actors.security.ByteStreamTransport;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class SendBatchTest {
  private final List<String> writes = new CopyOnWriteArrayList<>();
  private final ConnectionWriter writer =
      new ConnectionWriter(
          SocketChannel.open(),
          _ -> ByteStreamTransport.plain(bytes -> writes.add(UTF_8.decode(bytes).toString())),
          Runnable::run,
          () -> {});

  SendBatchTest() throws IOException {}

  @AfterEach
  void close() {
    writer.close();
  }

  private void send(String text, boolean mayBatch) {
    assertThat(writer.send(UTF_8.encode(text), mayBatch)).isTrue();
  }

  @Test
  void joinsMessagesUntilTheOutermostBatchEnds() {
    SendBatch.run(
        () -> {
          SendBatch.run(() -> send("a", true));
          send("b", true);
        });
    send("c", true);

    assertThat(writes).containsExactly("ab", "c");
  }

  @Test
  void aBatchForOneConnectionDelaysNoOther() throws IOException {
    try (var other =
        new ConnectionWriter(
            SocketChannel.open(), ByteStreamTransport::plain, Runnable::run, () -> {})) {
      SendBatch.runFor(other, () -> List.of("a", "b").forEach(text -> send(text, true)));
    }

    assertThat(writes).containsExactly("a", "b");
  }

  @Test
  void noLaterMessageOvertakesABatch() {
    SendBatch.run(
        () -> {
          send("a", true);
          CompletableFuture.runAsync(() -> send("b", true), Thread::startVirtualThread).join();
          send("c", true);
          send("d", false);
          send("e", true);
        });

    assertThat(writes).containsExactly("ab", "cd", "e");
  }

  @Test
  void sendsALargeMessageByItselfAndTheRestDespiteAFailure() {
    String large = "x".repeat(16 << 10);

    assertThatIllegalStateException()
        .isThrownBy(
            () ->
                SendBatch.run(
                    () -> {
                      send("a", true);
                      send(large, true);
                      send("b", true);
                      throw new IllegalStateException();
                    }));

    assertThat(writes).containsExactly("a", large, "b");
  }
}
