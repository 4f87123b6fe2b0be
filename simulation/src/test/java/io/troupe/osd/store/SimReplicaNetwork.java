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
final class SimReplicaNetwork {
  /**
   * With more messages in flight, a writer would block in real time on flow control or a buffer.
   */
  private static final int MAX_DELAYED = 4;

  /** A member's handling of a request. */
  interface RequestHandler<T> {
    T run() throws IOException;
  }

  private final Random random;
  private final List<Runnable> delayed = new ArrayList<>();

  /** Applies to requests and to replies. */
  private int lossPercent;

  private final int delayPercent;

  SimReplicaNetwork(Random random) {
    this.random = random;
    this.lossPercent = random.nextInt(3) * 8;
    this.delayPercent = random.nextInt(3) * 25;
  }

  /** Sends a request. The stage fails if the request or its reply is lost. */
  <T> CompletionStage<T> ask(RequestHandler<T> requestHandler) {
    DeliveringFuture<T> deliveringFuture = new DeliveringFuture<>();
    transmit(
        deliveringFuture,
        () -> {
          try {
            T result = requestHandler.run();
            transmit(deliveringFuture, () -> deliveringFuture.complete(result));
          } catch (IOException e) {
            deliveringFuture.completeExceptionally(e);
          }
        });
    return deliveringFuture;
  }

  private void transmit(DeliveringFuture<?> deliveringFuture, Runnable arrival) {
    Runnable end =
        random.nextInt(100) < lossPercent
            ? () -> deliveringFuture.completeExceptionally(new NoReplyException())
            : arrival;
    if (delayed.size() < MAX_DELAYED && random.nextInt(100) < delayPercent) {
      delayed.add(end);
    } else {
      end.run();
    }
  }

  /** Delivers a random delayed message. Returns false if there is none. */
  boolean deliverOne() {
    if (delayed.isEmpty()) {
      return false;
    }
    delayed.remove(random.nextInt(delayed.size())).run();
    return true;
  }

  boolean isIdle() {
    return delayed.isEmpty();
  }

  void stopLosses() {
    lossPercent = 0;
  }

  /** Drops the messages of a master that has failed. */
  void clear() {
    delayed.clear();
  }

  /** Has no stack trace, which would cost more than the rest of a message. */
  static final class NoReplyException extends IOException {
    private static final long serialVersionUID = 1L;

    NoReplyException() {
      super("no answer");
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }
  }

  private final class DeliveringFuture<T> extends CompletableFuture<T> {
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
      return new DeliveringFuture<>();
    }

    @Override
    public T join() {
      while (!isDone()) {
        if (!deliverOne()) {
          throw new AssertionError("somebody waits for an answer that is not on its way");
        }
      }
      return super.join();
    }
  }
}
