package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FailoverAwareReplyTest {
  private static final NodeId RECIPIENT = new NodeId(new UUID(1, 1));
  private static final NodeId SUCCESSOR = new NodeId(new UUID(2, 2));

  private final CompletableFuture<String> reply = new CompletableFuture<>();
  private final Queue<Runnable> polls = new ArrayDeque<>();
  private Optional<NodeId> master = Optional.of(RECIPIENT);

  @BeforeEach
  void watch() {
    FailoverAwareReply.watch(reply, RECIPIENT, () -> master, polls::add);
  }

  @Test
  void timesOutOnlyOnceAnotherNodeIsMaster() {
    polls.remove().run();
    master = Optional.empty();
    polls.remove().run();
    assertThat(reply).isNotDone();

    master = Optional.of(SUCCESSOR);
    polls.remove().run();

    assertThat(reply.exceptionNow()).isInstanceOf(TimeoutException.class);
    assertThat(polls).isEmpty();
  }

  @Test
  void stopsPollingAfterTheReply() {
    reply.complete("done");

    polls.remove().run();

    assertThat(polls).isEmpty();
  }
}
