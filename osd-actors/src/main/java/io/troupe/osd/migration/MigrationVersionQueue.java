package io.troupe.osd.migration;

import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.VersionId;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * The blocks of a migrating file's preserved versions that the target does not have yet. A
 * preserved block never changes, so the order of the transfers does not matter. One transfer is in
 * flight at a time.
 */
final class MigrationVersionQueue {
  /** Beyond this the queue is dropped, and all versions are listed again. */
  private static final int MAX_VERSIONS = 65_536;

  /** What one or two transfers can send. */
  private static final int SHORT = 64;

  private final MigrationStateMachine.MigrationEffects effects;
  private final Map<VersionId, BitSet> queued = new LinkedHashMap<>();
  private Optional<Map<VersionId, BitSet>> inFlight = Optional.empty();
  private Optional<VersionId> lastListed = Optional.empty();
  private boolean isListed;

  MigrationVersionQueue(MigrationStateMachine.MigrationEffects effects) {
    this.effects = effects;
  }

  void add(Map<VersionId, BitSet> blocks) {
    blocks.forEach((id, more) -> queued.computeIfAbsent(id, _ -> new BitSet()).or(more));
    if (queued.size() > MAX_VERSIONS) {
      queued.clear();
      lastListed = Optional.empty();
      isListed = false;
    }
  }

  /** Starts a transfer, unless one is in flight or nothing is left. */
  void send(long ticket, MigrationState.Outgoing target) throws ObjectStoreException {
    if (inFlight.isPresent()) {
      return;
    }
    if (queued.size() < SHORT && !isListed) {
      SequencedMap<VersionId, BitSet> page = effects.listVersions(lastListed);
      isListed = page.isEmpty();
      lastListed = isListed ? lastListed : Optional.of(page.lastEntry().getKey());
      add(page);
    }
    if (!queued.isEmpty()) {
      Map<VersionId, BitSet> taken = effects.copyVersions(ticket, target, queued);
      taken.forEach(
          (id, blocks) ->
              queued.computeIfPresent(
                  id,
                  (_, left) -> {
                    left.andNot(blocks);
                    return left.isEmpty() ? null : left;
                  }));
      inFlight = Optional.of(taken);
    }
  }

  void sent(boolean hasSucceeded) {
    if (!hasSucceeded) {
      inFlight.ifPresent(this::add);
    }
    inFlight = Optional.empty();
  }

  /** Whether the rest can be sent while clients pause. */
  boolean isShort() {
    return isListed && queued.size() <= SHORT;
  }

  boolean isEmpty() {
    return isListed && queued.isEmpty() && inFlight.isEmpty();
  }
}
