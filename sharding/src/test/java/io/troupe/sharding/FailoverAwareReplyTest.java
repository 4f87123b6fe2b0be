package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.Cancellable;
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
    FailoverAwareReply.watch(reply, RECIPIENT, () -> master, this::schedule);
  }

  private Cancellable schedule(Runnable poll) {
    polls.add(poll);
    return new Cancellable() {
      @Override
      public boolean cancel() {
        return polls.remove(poll);
      }

      @Override
      public boolean isCancelled() {
        return !polls.contains(poll);
      }
    };
  }

  @Test
  void timesOutOnlyOnceAnotherNodeIsMaster() {
    polls.element().run();
    master = Optional.empty();
    polls.element().run();
    assertThat(reply).isNotDone();

    master = Optional.of(SUCCESSOR);
    polls.element().run();

    assertThat(reply.exceptionNow()).isInstanceOf(TimeoutException.class);
    assertThat(polls).isEmpty();
  }

  @Test
  void stopsPollingAfterTheReply() {
    reply.complete("done");

    assertThat(polls).isEmpty();
  }
}
