package io.troupe.lsm.group;

import io.troupe.lsm.replicated.GroupMemberId;

/**
 * The progress of an incoming snapshot.
 *
 * @param from the sender
 * @param bytes bytes staged so far
 * @param totalBytes size of the snapshot
 * @param installing whether the snapshot is complete and being installed
 */
public record SnapshotTransferProgress(
    GroupMemberId from, long bytes, long totalBytes, boolean installing) {}
