package io.troupe.mrc.journal;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.lsm.pekko.RecordChange;
import java.util.List;

/**
 * The journal event of one synced batch. It carries the resulting records, so applying it needs no
 * logic.
 *
 * @param epoch the epoch of the partition's master
 * @param reclaims whether all its operations free space
 */
public record SyncedMetadataBatchEvent(
    MasterEpoch epoch, List<RecordChange> changes, boolean reclaims)
    implements MetadataBatchEvent {}
