package io.troupe.actors.transaction;

import java.util.Comparator;

/**
 * Identifies one attempt of a cross-partition transaction. In a conflict the smaller id, which is
 * the older one, has priority.
 *
 * @param since time of the first attempt in epoch milliseconds; retries keep it
 * @param coordinator number of the coordinating partition
 * @param nonce random for each attempt
 */
public record TransactionId(long since, int coordinator, long nonce)
    implements Comparable<TransactionId> {
  private static final Comparator<TransactionId> OLDEST_FIRST =
      Comparator.comparingLong(TransactionId::since)
          .thenComparingInt(TransactionId::coordinator)
          .thenComparingLong(TransactionId::nonce);

  @Override
  public int compareTo(TransactionId o) {
    return OLDEST_FIRST.compare(this, o);
  }

  @Override
  public String toString() {
    return since + "-" + coordinator + "-" + Long.toHexString(nonce);
  }
}
