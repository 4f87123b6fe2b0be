package io.troupe.lsm.pekko;

/** A query result and its stored size in bytes. */
record SizedQueryResult<T>(T element, int bytes) {}
