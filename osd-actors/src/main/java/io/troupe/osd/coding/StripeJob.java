package io.troupe.osd.coding;

import java.io.IOException;

/**
 * Writes new shards for one segment, a row at a time. Nothing refers to them until the coder
 * commits the result.
 */
sealed interface StripeJob permits EncodeJob, RebuildJob {
  int segment();

  ShardWriter writer();

  /**
   * Processes one row, and returns the number of bytes of file data that it covers; 0 if no row is
   * left.
   */
  long step() throws IOException;
}
