package io.troupe.mrc.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.namespace.NamespaceChange;
import java.util.List;
import java.util.Optional;

/**
 * How far the disk may be behind what a partition has acknowledged: which batches wait for it.
 *
 * <p>The log of the node is one: what is synced makes all durable that was committed before.
 */
final class DiskLag {
  /** Of the last batch. */
  private MetadataDurability durability;

  /** From the next one on. */
  private MetadataDurability wanted;

  /**
   * Something that was committed may not be on the disk; the first batch syncs what earlier
   * entities left.
   */
  private boolean behind;

  /** Inode numbers that an earlier entity may have given away, and lost, are passed over. */
  private boolean passed;

  private boolean passing;
  private boolean syncing;

  DiskLag(MetadataDurability durability) {
    this.durability = durability;
    this.wanted = durability;
  }

  /** What the directory says of the volume now. */
  void goBy(MetadataDurability ofVolume) {
    wanted = ofVolume;
  }

  /**
   * Whether its client may take a change for durable when it is answered: it may hear of another
   * durability earlier or later than this node does, and one of an earlier version never.
   */
  static boolean isReliedOn(Attempt attempt) {
    return !attempt.durability().equals(Optional.of(MetadataDurability.INTERVAL));
  }

  /**
   * A batch begins. The first one goes on behind the inode numbers that may have been lost: OSDs
   * may have objects of them. That, and the first one with another durability, notes whether some
   * may be lost from now on.
   *
   * @return whether it has to be synced for that
   */
  boolean begin(NamespaceChange change) {
    passed &= durability == wanted;
    durability = wanted;
    passing = false;
    if (!passed && change.isInitialized()) {
      passing = change.passSerials(durability == MetadataDurability.INTERVAL);
      passed = !passing;
    }
    return passing;
  }

  /** Whether a batch that changes nothing is committed all the same, for what was before it. */
  boolean needsCommit(boolean sync) {
    return sync && behind;
  }

  /**
   * The event of a batch.
   *
   * @param sync somebody waits for the disk
   */
  VolumeEvent event(Epoch epoch, List<RecordChange> changes, boolean reclaims, boolean sync) {
    syncing = sync || durability == MetadataDurability.ALWAYS;
    if (syncing) {
      return new VolumeCommitted(epoch, changes, reclaims);
    }
    behind = true;
    return new VolumeLogged(epoch, changes, reclaims);
  }

  /** The batch of the last event was committed. */
  void committed() {
    passed |= passing;
    behind &= !syncing;
  }
}
