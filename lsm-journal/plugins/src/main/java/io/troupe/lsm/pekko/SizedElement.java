package io.troupe.lsm.pekko;

/** A query result and its stored size in bytes. */
record SizedElement<T>(T element, int bytes) {}
