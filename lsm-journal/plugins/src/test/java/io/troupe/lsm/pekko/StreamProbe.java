package io.troupe.lsm.pekko;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;

/** Pulls a stream's elements one at a time. */
public final class StreamProbe<T> {
  private final SinkQueueWithCancel<T> queue;

  private StreamProbe(SinkQueueWithCancel<T> queue) {
    this.queue = queue;
  }

  public static <T> StreamProbe<T> from(Source<T, NotUsed> source, ActorSystem system) {
    return new StreamProbe<>(
        source.runWith(Sink.<T>queue().addAttributes(Attributes.inputBuffer(1, 1)), system));
  }

  /** Collects all elements of a finite stream. */
  public static <T> List<T> all(Source<T, NotUsed> source, ActorSystem system) {
    return await(source.runWith(Sink.seq(), system));
  }

  public static <T> T await(CompletionStage<T> stage) {
    return stage
        .toCompletableFuture()
        .orTimeout(PersistenceTestNode.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .join();
  }

  /** Requests the next element. The stage completes when one is available. */
  public CompletionStage<Optional<T>> pull() {
    return queue.pull();
  }

  public T next() {
    return await(pull()).orElseThrow();
  }

  public List<T> next(int count) {
    List<T> elements = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      elements.add(next());
    }
    return elements;
  }

  public boolean hasEnded() {
    return await(pull()).isEmpty();
  }

  public void cancel() {
    queue.cancel();
  }
}
