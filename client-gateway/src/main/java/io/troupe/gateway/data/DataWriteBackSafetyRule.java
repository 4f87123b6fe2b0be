package io.troupe.gateway.data;

/** The safety rules of write-back. Only simulators disable one, to check that they detect it. */
public enum DataWriteBackSafetyRule {
  /** A write is buffered only while no other client has the file open. */
  REQUIRE_SOLE_OPENER,
  /** A write is not sent while an earlier one that it overlaps is in flight. */
  ORDER_OVERLAPPING_WRITES,
  /** A read waits for the buffered writes that it overlaps. */
  DRAIN_BEFORE_READ,
  /** A synchronous write, a truncate or a punch waits for all buffered writes. */
  DRAIN_BEFORE_CHANGE,
  /** A close or fsync waits for all buffered writes. */
  DRAIN_BEFORE_SYNC,
  /** The answer to a recall waits for all buffered writes. */
  DRAIN_BEFORE_RECALL,
  /** The MRC receives the name and size of a new file after the OSDs have its data. */
  DATA_BEFORE_NAME,
  /** A close waits for the OSDs, unless the create of the file is still unsent. */
  CLOSE_WAITS_IF_PUBLISHED,
  /** No timeout and no refusal by an OSD discards the buffered writes of a closed file. */
  KEEP_CLOSED_FILES,
  /**
   * No OSD begins a buffered write after the end of the delegation lease under which it was
   * accepted.
   */
  DEADLINE_WITHIN_TERM,
  /**
   * After the loss of a delegation lease, buffered writes are sent only if the file is unchanged.
   */
  VERIFY_AFTER_LOST_TERM,
  /** A new process sends the writes in the journal of a dead one. */
  RECOVER_JOURNAL
}
