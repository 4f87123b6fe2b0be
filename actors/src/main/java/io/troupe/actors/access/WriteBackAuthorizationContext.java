package io.troupe.actors.access;

import java.util.List;

/**
 * The authorization context that a gate attaches to the deferred changes of a restricted key. The
 * MRC authorizes each change with it. Paths may cross other partitions, so the gate checks those.
 *
 * @param grant see {@link ClientKeyPermissions#words}
 * @param reachable existing inodes of the batch that are reachable from the key's root
 */
public record WriteBackAuthorizationContext(String grant, List<Long> reachable) {
  public WriteBackAuthorizationContext {
    reachable = List.copyOf(reachable);
  }
}
