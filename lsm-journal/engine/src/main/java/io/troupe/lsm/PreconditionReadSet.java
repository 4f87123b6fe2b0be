package io.troupe.lsm;

/**
 * The state of a batch's precondition keys, read before enqueuing so that the log thread only has
 * to check newer writes.
 *
 * @param asOf the sequence number at which the keys were read, or -1 if they were not
 * @param sequences the sequence number of each precondition's key, or 0 if it was absent
 */
record PreconditionReadSet(long asOf, long[] sequences) {

  static final PreconditionReadSet NONE = new PreconditionReadSet(-1, new long[0]);
}
