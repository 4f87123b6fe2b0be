package io.troupe.gateway.locks;

import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import java.util.concurrent.CompletableFuture;

/**
 * A pending request for a lock or an unlock.
 *
 * @param request the id by which it can be cancelled
 * @param mayHaveChanged whether the file may have changed before the lock is granted
 */
record PendingLockRequest(
    long inode,
    Lock lock,
    boolean waits,
    long request,
    boolean mayHaveChanged,
    long since,
    CompletableFuture<Result<Boolean>> result) {
  PendingLockRequest afterClaim(boolean changed) {
    return new PendingLockRequest(inode, lock, waits, request, changed, since, result);
  }
}
