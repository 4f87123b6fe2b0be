package io.troupe.osd.store;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The single-threaded network of a simulated set, which loses, delays and reorders requests and
 * replies. Waiting for a reply delivers the delayed messages.
 */
final class SimWays {
  /**
   * With more messages in flight, a writer would block in real time on flow control or a buffer.
   */
  private static final int MOST_LATE = 4;

  /** A member's handling of a request. */
  interface Work<T> {
    T run() throws IOException;
  }

  private final Random random;
  private final List<Runnable> late = new ArrayList<>();

  /** Applies to requests and to replies. */
  private int lossPercent;

  private final int latePercent;

  SimWays(Random random) {
    this.random = random;
    this.lossPercent = random.nextInt(3) * 8;
    this.latePercent = random.nextInt(3) * 25;
  }

  /** Sends a request. The stage fails if the request or its reply is lost. */
  <T> CompletionStage<T> ask(Work<T> work) {
    Answer<T> answer = new Answer<>();
    travel(
        answer,
        () -> {
          try {
            T result = work.run();
            travel(answer, () -> answer.complete(result));
          } catch (IOException e) {
            answer.completeExceptionally(e);
          }
        });
    return answer;
  }

  private void travel(Answer<?> answer, Runnable arrival) {
    Runnable end =
        random.nextInt(100) < lossPercent
            ? () -> answer.completeExceptionally(new Unanswered())
            : arrival;
    if (late.size() < MOST_LATE && random.nextInt(100) < latePercent) {
      late.add(end);
    } else {
      end.run();
    }
  }

  /** Delivers a random delayed message. Returns false if there is none. */
  boolean arrive() {
    if (late.isEmpty()) {
      return false;
    }
    late.remove(random.nextInt(late.size())).run();
    return true;
  }

  boolean areEmpty() {
    return late.isEmpty();
  }

  void mend() {
    lossPercent = 0;
  }

  /** Drops the messages of a master that has failed. */
  void clear() {
    late.clear();
  }

  /** Has no stack trace, which would cost more than the rest of a message. */
  static final class Unanswered extends IOException {
    private static final long serialVersionUID = 1L;

    Unanswered() {
      super("no answer");
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }
  }

  private final class Answer<T> extends CompletableFuture<T> {
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
      return new Answer<>();
    }

    @Override
    public T join() {
      while (!isDone()) {
        if (!arrive()) {
          throw new AssertionError("somebody waits for an answer that is not on its way");
        }
      }
      return super.join();
    }
  }
}
