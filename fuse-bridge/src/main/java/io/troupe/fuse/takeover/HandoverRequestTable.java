package io.troupe.fuse.takeover;

import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Stores the {@link IdempotencyRecord} of each unanswered request. Thread-safe.
 *
 * <pre>
 *   | 3 | request | version | a | b | c | d |
 * </pre>
 */
public final class HandoverRequestTable {
  private static final long KIND = 3;

  private final SharedMemorySlotTable sharedMemorySlotTable;

  /**
   * The slots of earlier processes, by request. Each process may have leaked one, for a request
   * that it had just answered.
   */
  private final Map<Long, Integer> inherited = new ConcurrentHashMap<>();

  HandoverRequestTable(SharedMemorySlotTable sharedMemorySlotTable) {
    this.sharedMemorySlotTable = sharedMemorySlotTable;
    for (int slot : sharedMemorySlotTable.ofKind(KIND)) {
      inherited.merge(sharedMemorySlotTable.word(slot, 0), slot, this::newer);
    }
  }

  private int newer(int one, int other) {
    boolean isNewer = sharedMemorySlotTable.word(one, 1) > sharedMemorySlotTable.word(other, 1);
    sharedMemorySlotTable.remove(isNewer ? other : one);
    return isNewer ? one : other;
  }

  /**
   * Returns the record of a request. The caller must later call {@link PendingRequest#answered}.
   */
  public PendingRequest of(long request) {
    return new PendingRequest(request, Optional.ofNullable(inherited.remove(request)));
  }

  /** The record of one request. */
  public final class PendingRequest implements IdempotencyRecord {
    private final long request;
    private final Optional<IdempotencyRecord.Note> before;
    private final List<Runnable> afterReplyActions = new ArrayList<>(1);
    private Optional<Integer> slot;
    private boolean isAnswered;

    private PendingRequest(long request, Optional<Integer> slot) {
      this.request = request;
      this.slot = slot;
      this.before =
          slot.map(
              s ->
                  new IdempotencyRecord.Note(
                      sharedMemorySlotTable.word(s, 2),
                      sharedMemorySlotTable.word(s, 3),
                      sharedMemorySlotTable.word(s, 4),
                      sharedMemorySlotTable.word(s, 5)));
    }

    @Override
    public Optional<IdempotencyRecord.Note> before() {
      return before;
    }

    @Override
    public synchronized void note(IdempotencyRecord.Note note) {
      long count = slot.map(s -> sharedMemorySlotTable.word(s, 1) + 1).orElse(0L);
      int next =
          sharedMemorySlotTable.add(KIND, request, count, note.a(), note.b(), note.c(), note.d());
      slot.ifPresent(sharedMemorySlotTable::remove);
      slot = Optional.of(next);
    }

    @Override
    public synchronized void afterwards(Runnable action) {
      if (isAnswered) {
        action.run();
      } else {
        afterReplyActions.add(action);
      }
    }

    /** Frees the record once the kernel has the reply. */
    public synchronized void answered() {
      isAnswered = true;
      slot.ifPresent(sharedMemorySlotTable::remove);
      slot = Optional.empty();
      afterReplyActions.forEach(Runnable::run);
    }
  }
}
