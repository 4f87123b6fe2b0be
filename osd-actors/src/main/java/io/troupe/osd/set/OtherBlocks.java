package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Writes blocks to another member's copy, some at a time, and tells whether that has all of them.
 * Not thread-safe.
 */
final class OtherBlocks implements Filling.Copy {
  /** Writes on their way: this disk reads while that one writes. */
  static final int WINDOW = 4;

  private final Copies copies;
  private final Buffers buffers;
  private final NodeId member;
  private final int attempts;
  private final Duration pause;
  private final BooleanSupplier goesOn;
  private final Queue<Write> underWay = new ArrayDeque<>();

  /** Each has one of its own, once a sync of it has failed. */
  private final Map<Integer, Long> incarnations = new HashMap<>();

  private boolean broken;

  /** Its bytes are kept until it is known that they need not be sent again. */
  private record Write(int segment, long offset, Buffers.Copy copy, CompletionStage<Long> answer) {}

  /**
   * Of one member.
   *
   * @param attempts for each question: what comes before would have to be copied again
   * @param pause between them, after which who did not answer is asked again
   * @param goesOn asked in between
   */
  OtherBlocks(
      Copies copies,
      Buffers buffers,
      NodeId member,
      int attempts,
      Duration pause,
      BooleanSupplier goesOn) {
    this.copies = copies;
    this.buffers = buffers;
    this.member = member;
    this.attempts = attempts;
    this.pause = pause;
    this.goesOn = goesOn;
  }

  /** A failure may be told by one of the next calls. */
  @Override
  public void take(int segment, long offset, MemorySegment bytes) throws IOException {
    while (underWay.size() == WINDOW || isOldestDone()) {
      awaitOldest();
    }
    Buffers.Copy copy = buffers.copy(bytes, 1);
    CompletionStage<Long> answer;
    try {
      answer = copies.write(member, segment, offset, copy.bytes());
    } catch (RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    underWay.add(new Write(segment, offset, copy, answer));
  }

  private boolean isOldestDone() {
    return !underWay.isEmpty() && underWay.element().answer().toCompletableFuture().isDone();
  }

  private void awaitOldest() throws IOException {
    Write w = underWay.remove();
    try {
      await(
          w.segment(),
          w.answer(),
          () -> copies.write(member, w.segment(), w.offset(), w.copy().bytes()));
    } finally {
      w.copy().release();
    }
  }

  /** Whoever has done it already does it again: that comes to the same. */
  private void await(
      int segment, CompletionStage<Long> first, Supplier<CompletionStage<Long>> again)
      throws IOException {
    CompletionStage<Long> answer = first;
    for (int attempt = 1; ; attempt++) {
      try {
        answered(segment, CopiedFile.await(answer));
        return;
      } catch (IOException e) {
        if (attempt >= attempts || !goesOn.getAsBoolean()) {
          broken = true;
          throw e;
        }
        Rest.take(pause, goesOn);
        answer = again.get();
      }
    }
  }

  private void answered(int segment, long incarnation) {
    Long before = incarnations.put(segment, incarnation);
    broken |= before != null && before != incarnation;
  }

  /**
   * Whether all that was written since the last sync is durable there; begins anew then. A disk may
   * need longer than an answer may take: it goes on meanwhile, and has less to do the next time.
   */
  @Override
  public boolean sync() throws IOException {
    while (!underWay.isEmpty()) {
      awaitOldest();
    }
    for (int segment : List.copyOf(incarnations.keySet())) {
      await(segment, copies.sync(member, segment), () -> copies.sync(member, segment));
    }
    boolean whole = !broken;
    incarnations.clear();
    broken = false;
    return whole;
  }

  /** The memory of what is still on its way is given back when that has ended. */
  @Override
  public void close() {
    for (Write w : underWay) {
      var unused = w.answer().whenComplete((incarnation, failure) -> w.copy().release());
    }
    underWay.clear();
  }
}
