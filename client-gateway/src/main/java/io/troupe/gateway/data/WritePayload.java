package io.troupe.gateway.data;

import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.io.ObjectRange;
import io.troupe.gateway.journal.WriteJournal;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The data of a write that is about to be buffered. Its whole objects are copied into the journal
 * in advance, outside the gateway actor. The actor copies smaller parts itself, because they join
 * other writes.
 */
final class WritePayload {
  private final MemorySegment data;
  private final Map<ObjectRange, WriteMemoryBudget.Copy> staged = new HashMap<>();
  private boolean hasStaged;

  WritePayload(MemorySegment data) {
    this.data = data;
  }

  MemorySegment data() {
    return data;
  }

  MemorySegment part(ObjectRange range) {
    return data.asSlice(range.offsetInRange(), range.length());
  }

  /** Starts to copy the whole objects, once. Returns empty if there is nothing to wait for. */
  Optional<CompletableFuture<Void>> stage(
      List<ObjectRange> ranges,
      int objectBytes,
      WriteMemoryBudget memory,
      WriteJournal journal,
      GatewayMailbox mailbox) {
    if (hasStaged
        || data.byteSize() < objectBytes
        || objectBytes <= GatewayMailbox.MAX_COPY_BYTES) {
      return Optional.empty();
    }
    hasStaged = true;
    List<CompletableFuture<?>> copies = new ArrayList<>();
    for (ObjectRange range : ranges) {
      if (range.length() == objectBytes) {
        memory
            .allocate(journal, objectBytes)
            .map(entry -> entry.fill(part(range), mailbox).toCompletableFuture())
            .ifPresent(
                filled ->
                    copies.add(
                        filled.thenAccept(copy -> copy.ifPresent(c -> staged.put(range, c)))));
      }
    }
    return Optional.of(CompletableFuture.allOf(copies.toArray(CompletableFuture<?>[]::new)));
  }

  /** Passes the staged copy of a range, if there is one, to the caller. */
  Optional<WriteMemoryBudget.Copy> take(ObjectRange range) {
    return Optional.ofNullable(staged.remove(range));
  }

  /** Frees the copies that were not taken. */
  void release() {
    staged.values().forEach(WriteMemoryBudget.Copy::close);
    staged.clear();
  }
}
