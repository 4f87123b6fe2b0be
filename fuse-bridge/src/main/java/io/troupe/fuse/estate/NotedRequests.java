package io.troupe.fuse.estate;

import io.troupe.gateway.succession.Memo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Stores the {@link Memo} of each unanswered request. Thread-safe.
 *
 * <pre>
 *   | 3 | request | version | a | b | c | d |
 * </pre>
 */
public final class NotedRequests {
  private static final long KIND = 3;

  private final Slots slots;

  /**
   * The slots of earlier processes, by request. Each process may have leaked one, for a request
   * that it had just answered.
   */
  private final Map<Long, Integer> left = new ConcurrentHashMap<>();

  NotedRequests(Slots slots) {
    this.slots = slots;
    for (int slot : slots.ofKind(KIND)) {
      left.merge(slots.word(slot, 0), slot, this::newer);
    }
  }

  private int newer(int one, int other) {
    boolean isNewer = slots.word(one, 1) > slots.word(other, 1);
    slots.remove(isNewer ? other : one);
    return isNewer ? one : other;
  }

  /** Returns the record of a request. The caller must later call {@link Noted#answered}. */
  public Noted of(long request) {
    return new Noted(request, Optional.ofNullable(left.remove(request)));
  }

  /** The record of one request. */
  public final class Noted implements Memo {
    private final long request;
    private final Optional<Memo.Note> before;
    private final List<Runnable> afterwards = new ArrayList<>(1);
    private Optional<Integer> slot;
    private boolean isAnswered;

    private Noted(long request, Optional<Integer> slot) {
      this.request = request;
      this.slot = slot;
      this.before =
          slot.map(
              s ->
                  new Memo.Note(
                      slots.word(s, 2), slots.word(s, 3), slots.word(s, 4), slots.word(s, 5)));
    }

    @Override
    public Optional<Memo.Note> before() {
      return before;
    }

    @Override
    public synchronized void note(Memo.Note note) {
      long count = slot.map(s -> slots.word(s, 1) + 1).orElse(0L);
      int next = slots.add(KIND, request, count, note.a(), note.b(), note.c(), note.d());
      slot.ifPresent(slots::remove);
      slot = Optional.of(next);
    }

    @Override
    public synchronized void afterwards(Runnable action) {
      if (isAnswered) {
        action.run();
      } else {
        afterwards.add(action);
      }
    }

    /** Frees the record once the kernel has the reply. */
    public synchronized void answered() {
      isAnswered = true;
      slot.ifPresent(slots::remove);
      slot = Optional.empty();
      afterwards.forEach(Runnable::run);
    }
  }
}
