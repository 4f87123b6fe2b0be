package io.troupe.gateway.data;

/** Why a caller waits for the buffered writes of a file. */
public enum WriteDrainReason {
  /** Before a synchronous write, a truncate or a punch. */
  CHANGE(DataWriteBackSafetyRule.DRAIN_BEFORE_CHANGE),
  /** Before a sync or an unlock. */
  SYNC(DataWriteBackSafetyRule.DRAIN_BEFORE_SYNC),
  /** Before a read, or a search for holes. */
  READ(DataWriteBackSafetyRule.DRAIN_BEFORE_READ),
  /** Before a recall is answered. */
  RECALL(DataWriteBackSafetyRule.DRAIN_BEFORE_RECALL),
  /** Before the metadata write-back queue sends the name or size of the file. */
  PUBLISH(DataWriteBackSafetyRule.DATA_BEFORE_NAME),
  /**
   * After a close that did not wait; the writes are not sent early, so that files go in batches.
   */
  BACKGROUND(DataWriteBackSafetyRule.DRAIN_BEFORE_SYNC);

  final DataWriteBackSafetyRule rule;

  WriteDrainReason(DataWriteBackSafetyRule rule) {
    this.rule = rule;
  }
}
