package io.troupe.lsm.pekko;

/**
 * Marks an event, durable state or snapshot that its writer needs in order to serve requests or
 * delete data. It is committed even on a nearly full disk, from the store's reserve. Such records
 * must therefore be small, and their number bounded by operations that a full disk rejects.
 */
public interface Essential {}
