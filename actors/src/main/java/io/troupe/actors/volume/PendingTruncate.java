package io.troupe.actors.volume;

/**
 * A truncate that has not reached all OSDs yet. It has its own size, because the file may have
 * grown since.
 *
 * @param sizeBytes the file offset from which data is discarded
 */
public record PendingTruncate(int truncateEpoch, long sizeBytes) {}
