package io.troupe.lsm.pekko;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Collects the record changes of events or states for their commit. Changes are validated as they
 * are added, so that one invalid event cannot fail a batch of several.
 */
final class RecordChangeSet {
  private static final long NO_EPOCH = Long.MAX_VALUE;

  /** Upper bound on a batch's encoding overhead, per operation and for the batch itself. */
  private static final int OVERHEAD = 64;

  private static final long MAX_BYTES = WriteBatch.MAX_BYTES - (1 << 20);

  private record Change(Index index, byte[] key, Optional<byte[]> value) {}

  private final Store store;
  private final List<Change> changes = new ArrayList<>(0);
  private boolean reclaims;
  private Durability requiredDurability = Durability.OS;
  private boolean added;
  private long epoch = NO_EPOCH;
  private long bytes;

  RecordChangeSet(Store store) {
    this.store = store;
  }

  /**
   * Adds the changes of an event or state.
   *
   * @param written the object that the entity passed to the plugin, with any wrappers
   */
  void add(Object written) {
    Object payload = Fenced.payloadOf(written);
    if (written instanceof Fenced fenced) {
      epoch = Math.min(epoch, fenced.epoch()); // the oldest epoch applies
    }
    added = true;
    reclaims |= payload instanceof Essential;
    requiredDurability =
        requiredDurability.strictest(
            payload instanceof RecordedEvent recorded ? recorded.durability() : Durability.SYNC);
    if (payload instanceof RecordedEvent recorded) {
      reclaims |= recorded.reclaims();
      for (RecordChange c : recorded.changes()) {
        if (c.key().length == 0 || c.key().length > WriteBatch.MAX_KEY_BYTES) {
          throw new IllegalArgumentException(
              "invalid key length of " + c.key().length + " bytes in index " + c.index());
        }
        if (c.value().isPresent() && c.value().get().length > WriteBatch.MAX_VALUE_BYTES) {
          throw new IllegalArgumentException(
              "oversized value of " + c.value().get().length + " bytes in index " + c.index());
        }
        addSize(c.key().length + (long) c.value().map(v -> v.length).orElse(0));
        changes.add(new Change(store.index(c.index()), c.key(), c.value()));
      }
    }
  }

  /**
   * Accounts for bytes that go into the batch. An oversized write is rejected here, because as a
   * commit failure it would recur on every retry.
   */
  void addSize(long more) {
    bytes += more + OVERHEAD;
    if (bytes > MAX_BYTES) {
      throw new IllegalArgumentException("more than " + MAX_BYTES + " bytes in one atomic write");
    }
  }

  /** Returns the strictest durability that any added object requires. */
  Durability durability() {
    return added ? requiredDurability : Durability.SYNC;
  }

  /** Commits a batch through a route, fenced by the oldest epoch of its change sets, if any. */
  static CompletionStage<Long> commit(
      CommitRoute route, WriteBatch batch, List<RecordChangeSet> all) {
    long epoch = all.stream().mapToLong(c -> c.epoch).min().orElse(NO_EPOCH);
    return epoch == NO_EPOCH ? route.commit(batch) : route.commit(batch, epoch);
  }

  void addTo(WriteBatch batch) {
    if (reclaims) {
      batch.reclaiming();
    }
    for (Change c : changes) {
      if (c.value().isPresent()) {
        batch.put(c.index(), c.key(), c.value().get());
      } else {
        batch.delete(c.index(), c.key());
      }
    }
  }
}
