package io.troupe.gateway.locks;

import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import java.util.concurrent.CompletableFuture;

/**
 * A pending request for a lock or an unlock.
 *
 * @param request by which it can be taken back
 * @param mayHaveChanged the file may have changed before
 */
record Waiter(
    long inode,
    Lock lock,
    boolean waits,
    long request,
    boolean mayHaveChanged,
    long since,
    CompletableFuture<Result<Boolean>> answer) {
  Waiter afterClaim(boolean isAnew) {
    return new Waiter(inode, lock, waits, request, isAnew, since, answer);
  }
}
