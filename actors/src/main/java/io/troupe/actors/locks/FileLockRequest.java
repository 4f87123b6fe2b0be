package io.troupe.actors.locks;

/**
 * A client's lock request.
 *
 * @param number identifies the request while it is pending
 * @param waits whether the request blocks; otherwise it succeeds or fails at once
 */
public record FileLockRequest(long number, Lock lock, boolean waits) {}
