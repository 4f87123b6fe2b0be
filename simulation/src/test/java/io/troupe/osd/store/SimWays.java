package io.troupe.osd.store;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The ways from the master of a set to the others, on one thread: questions and answers get lost,
 * are late, and overtake each other. Who waits for an answer has what is late arrive.
 */
final class SimWays {
  /** With more on their way a writer would wait, by the clock, for a lane or a buffer. */
  private static final int MOST_LATE = 4;

  /** What a member does about a question. */
  interface Work<T> {
    T run() throws IOException;
  }

  private final Random random;
  private final List<Runnable> late = new ArrayList<>();

  /** Of a hundred questions, and of as many answers. */
  private int lossPercent;

  private final int latePercent;

  SimWays(Random random) {
    this.random = random;
    this.lossPercent = random.nextInt(3) * 8;
    this.latePercent = random.nextInt(3) * 25;
  }

  /** The stage fails where question or answer is lost. */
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

  /** One of those that are late; false if there is none. */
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

  /** Nothing gets lost any more. */
  void mend() {
    lossPercent = 0;
  }

  /** The master is gone, and so is what it has sent. */
  void clear() {
    late.clear();
  }

  /** Without a trace of the stack, which would cost more than all else about a message. */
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
