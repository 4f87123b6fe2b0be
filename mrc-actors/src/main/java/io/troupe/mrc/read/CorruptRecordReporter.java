package io.troupe.mrc.read;

import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.StoreException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports unreadable records. Only the requests that need them fail; the partition keeps serving.
 */
public final class CorruptRecordReporter {
  private static final Logger LOG = LoggerFactory.getLogger(CorruptRecordReporter.class);

  /** Limits logging, since a directory scan hits the same block repeatedly. */
  private static final long LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final PartitionId partition;
  private long lastLogNanos = System.nanoTime() - LOG_INTERVAL_NANOS;

  public CorruptRecordReporter(PartitionId partition) {
    this.partition = partition;
  }

  /**
   * Logs the failure, and returns the message for the client.
   *
   * @throws StoreException if the failure is not confined to individual records
   */
  public String report(StoreException failure) {
    if (failure.kind() != StoreException.Kind.CORRUPT
        && failure.kind() != StoreException.Kind.FAILED) {
      throw failure;
    }
    long now = System.nanoTime();
    if (now - lastLogNanos >= LOG_INTERVAL_NANOS) {
      lastLogNanos = now;
      LOG.error("partition={} event=damaged cause=\"{}\"", partition, failure.getMessage());
    }
    return "records of partition " + partition + " cannot be read: " + failure.getMessage();
  }
}
