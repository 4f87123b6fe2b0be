package io.troupe.lease.flease;

/**
 * Bounds on the memory that a node uses for leases.
 *
 * @param cells maximum number of open cells
 * @param unopened maximum number of messages buffered for unopened cells, one per cell; the oldest
 *     is dropped
 * @param queued maximum number of queued messages per peer; further ones are dropped like lost
 *     packets
 * @param batch maximum number of messages in one batch
 */
public record LeaseResourceLimits(int cells, int unopened, int queued, int batch) {
  public LeaseResourceLimits {
    if (cells < 1 || unopened < 1 || batch < 1 || queued < batch) {
      throw new IllegalArgumentException(
          "the lease limits (cells, unopened, queued, batch) must be positive, with queued >= batch: "
              + cells
              + ", "
              + unopened
              + ", "
              + queued
              + ", "
              + batch);
    }
  }
}
