package io.troupe.actors.fs;

/** The usage counters that {@code statfs(2)} needs from a volume's metadata. */
public record VolumeUsage(long inodes, long usedBytes) {}
