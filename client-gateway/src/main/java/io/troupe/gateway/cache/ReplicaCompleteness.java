package io.troupe.gateway.cache;

/**
 * How much of some files' current data the caches of a site hold. Holes do not count.
 *
 * @param cachedBytes includes the pinned bytes
 */
public record ReplicaCompleteness(long totalBytes, long cachedBytes, long pinnedBytes) {
  public static final ReplicaCompleteness NOTHING = new ReplicaCompleteness(0, 0, 0);

  public ReplicaCompleteness plus(ReplicaCompleteness other) {
    return new ReplicaCompleteness(
        totalBytes + other.totalBytes,
        cachedBytes + other.cachedBytes,
        pinnedBytes + other.pinnedBytes);
  }
}
