package io.troupe.mrc.journal;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.namespace.NamespaceWriter;
import java.util.List;
import java.util.Optional;

/**
 * Decides which of a partition's batches are synced before they are acknowledged.
 *
 * <p>A node has one log, so a sync makes all earlier commits durable.
 */
public final class BatchSyncPolicy {
  /** The durability of the last batch. */
  private MetadataDurability durability;

  /** The durability from the next batch on. */
  private MetadataDurability nextDurability;

  /** Whether a commit may be unsynced. The first batch syncs what earlier entities left. */
  private boolean hasUnsyncedCommits;

  /** Whether the inode numbers that an earlier entity may have assigned and lost were skipped. */
  private boolean hasSkippedSerials;

  private boolean isSkippingSerials;
  private boolean syncing;

  public BatchSyncPolicy(MetadataDurability durability) {
    this.durability = durability;
    this.nextDurability = durability;
  }

  /** Applies the volume's current setting from the DIR. */
  public void setDurability(MetadataDurability ofVolume) {
    nextDurability = ofVolume;
  }

  /**
   * Whether the client may treat the reply as durable. It can learn of a new setting earlier or
   * later than this node, and an older client never does.
   */
  public static boolean requiresSync(RequestAttemptContext attempt) {
    return !attempt.durability().equals(Optional.of(MetadataDurability.INTERVAL));
  }

  /**
   * Whether a client's change is synced at any durability. The client keeps no copy of a change of
   * names or attributes, so it could not repeat one that a power failure has lost.
   */
  public static boolean requiresSync(VolumeCommand.Change change) {
    return !(change instanceof VolumeCommand.ReportSize
        || (change instanceof VolumeCommand.SetAttributes c && c.change().isOfReader()));
  }

  /**
   * Starts a batch. The first one skips inode numbers that may have been lost, since OSDs may hold
   * their objects. That batch, and the first after a change of durability, record whether future
   * commits may be lost.
   *
   * @return whether the batch must therefore be synced
   */
  public boolean begin(NamespaceWriter change) {
    hasSkippedSerials &= durability == nextDurability;
    durability = nextDurability;
    isSkippingSerials = false;
    if (!hasSkippedSerials && change.isInitialized()) {
      isSkippingSerials =
          change.lifecycle().skipLostSerials(durability == MetadataDurability.INTERVAL);
      hasSkippedSerials = !isSkippingSerials;
    }
    return isSkippingSerials;
  }

  /** Whether an empty batch must be committed in order to sync earlier ones. */
  public boolean needsCommit(boolean sync) {
    return sync && hasUnsyncedCommits;
  }

  /**
   * Returns the event for a batch.
   *
   * @param sync whether a change in it requires a sync
   */
  public MetadataBatchEvent event(
      MasterEpoch epoch, List<RecordChange> changes, boolean reclaims, boolean sync) {
    syncing = sync || durability == MetadataDurability.ALWAYS;
    if (syncing) {
      return new SyncedMetadataBatchEvent(epoch, changes, reclaims);
    }
    hasUnsyncedCommits = true;
    return new UnsyncedMetadataBatchEvent(epoch, changes, reclaims);
  }

  /** The batch of the last event was committed. */
  public void committed() {
    hasSkippedSerials |= isSkippingSerials;
    hasUnsyncedCommits &= !syncing;
  }
}
