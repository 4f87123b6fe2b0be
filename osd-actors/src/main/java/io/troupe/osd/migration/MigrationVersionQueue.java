package io.troupe.osd.migration;

import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.VersionId;
import io.troupe.osd.store.VersionTransfer;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * The blocks of a migrating file's preserved versions that the target does not have yet. A
 * preserved block never changes, so the order of the transfers does not matter. One transfer is in
 * flight at a time, alternately of existing versions and of blocks that clients have replaced
 * since.
 *
 * <p>While the latter need more than one transfer, clients may write half as much as is
 * transferred. Otherwise random writes to a large file could keep the migration from ending.
 */
final class MigrationVersionQueue {
  /** Beyond this the mirrored versions are dropped, and all versions are listed again. */
  private static final int MAX_VERSIONS = 65_536;

  private static final int WRITE_BLOCKS_PER_TRANSFER = VersionTransfer.MAX_DATA_BLOCKS / 2;

  /** A small write may take one of the few versions that fit a transfer. */
  private static final int MIN_BLOCKS_PER_WRITE =
      Math.ceilDiv(VersionTransfer.MAX_DATA_BLOCKS, VersionTransfer.MAX_VERSIONS);

  private record Transfer(Map<VersionId, BitSet> blocks, boolean isMirrored) {}

  private final MigrationStateMachine.MigrationEffects effects;
  private final Map<VersionId, BitSet> listed = new LinkedHashMap<>();
  private final Map<VersionId, BitSet> mirrored = new LinkedHashMap<>();
  private Optional<Transfer> inFlight = Optional.empty();
  private Optional<VersionId> lastListed = Optional.empty();
  private boolean isListed;
  private boolean wasMirrored;

  /** Whether the last transfer of mirrored blocks has left some behind. */
  private boolean hasBacklog;

  /** What clients may write until the next transfer has succeeded, while there is a backlog. */
  private int creditBlocks;

  MigrationVersionQueue(MigrationStateMachine.MigrationEffects effects) {
    this.effects = effects;
  }

  /** Queues the blocks that a commit has preserved. */
  void add(Map<VersionId, BitSet> blocks) {
    merge(blocks, mirrored);
    if (mirrored.size() > MAX_VERSIONS) {
      mirrored.clear();
      hasBacklog = false;
      lastListed = Optional.empty();
      isListed = false;
    }
  }

  private static void merge(Map<VersionId, BitSet> blocks, Map<VersionId, BitSet> into) {
    blocks.forEach((id, more) -> into.computeIfAbsent(id, _ -> new BitSet()).or(more));
  }

  boolean admitsWrite() {
    return !hasBacklog || creditBlocks > 0;
  }

  void written(int blocks) {
    creditBlocks = hasBacklog ? creditBlocks - Math.max(blocks, MIN_BLOCKS_PER_WRITE) : 0;
  }

  /**
   * Starts a transfer, unless one is in flight or nothing is left.
   *
   * @param mayCopyExisting whether the rate limit allows a transfer of existing versions
   */
  void send(long ticket, MigrationState.Outgoing target, boolean mayCopyExisting)
      throws ObjectStoreException {
    if (inFlight.isPresent()) {
      return;
    }
    while (listed.size() < VersionTransfer.MAX_VERSIONS && !isListed) {
      SequencedMap<VersionId, BitSet> page = effects.listVersions(lastListed);
      isListed = page.isEmpty();
      lastListed = isListed ? lastListed : Optional.of(page.lastEntry().getKey());
      merge(page, listed);
    }
    boolean isMirrored =
        listed.isEmpty() || !mayCopyExisting || (!wasMirrored && !mirrored.isEmpty());
    Map<VersionId, BitSet> queue = isMirrored ? mirrored : listed;
    if (!queue.isEmpty()) {
      Map<VersionId, BitSet> taken = effects.copyVersions(ticket, target, queue);
      taken.forEach(
          (id, blocks) ->
              queue.computeIfPresent(
                  id,
                  (_, left) -> {
                    left.andNot(blocks);
                    return left.isEmpty() ? null : left;
                  }));
      inFlight = Optional.of(new Transfer(taken, isMirrored));
      wasMirrored = isMirrored;
      hasBacklog = isMirrored ? !mirrored.isEmpty() : hasBacklog;
    }
  }

  /** Ends a successful transfer, and returns whether it has copied existing versions. */
  boolean acknowledge() {
    Transfer done = inFlight.orElseThrow();
    inFlight = Optional.empty();
    if (done.isMirrored()) {
      creditBlocks = Math.min(0, creditBlocks) + creditFor(done);
    }
    return !done.isMirrored();
  }

  /** A transfer has one target, so in a split it leaves a backlog even if it is far from full. */
  private int creditFor(Transfer transfer) {
    int blocks =
        transfer.blocks().values().stream()
            .mapToInt(b -> Math.max(b.cardinality(), MIN_BLOCKS_PER_WRITE))
            .sum();
    return hasBacklog ? Math.min(blocks / 2, WRITE_BLOCKS_PER_TRANSFER) : WRITE_BLOCKS_PER_TRANSFER;
  }

  /** Queues the blocks of a failed transfer again. */
  void putBack() {
    inFlight.ifPresent(failed -> merge(failed.blocks(), failed.isMirrored() ? mirrored : listed));
    inFlight = Optional.empty();
  }

  /** Whether the rest can be sent while clients pause. */
  boolean isShort() {
    return isListed
        && listed.isEmpty()
        && !hasBacklog
        && mirrored.size() <= VersionTransfer.MAX_VERSIONS;
  }

  boolean isEmpty() {
    return isShort() && mirrored.isEmpty() && inFlight.isEmpty();
  }
}
