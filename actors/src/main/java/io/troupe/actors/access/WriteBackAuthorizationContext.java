package io.troupe.actors.access;

import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;

/**
 * The authorization context that a gate attaches to the deferred changes of a restricted key. The
 * MRC authorizes each change with it. Paths may cross other partitions, so the gate checks those.
 *
 * @param grant see {@link ClientKeyPermissions#words}
 * @param reachable existing inodes of the batch that are reachable from the key's root
 * @param refusal why the volume's authorization policy refuses the whole batch; empty if it does
 *     not. Since protocol 20
 */
public record WriteBackAuthorizationContext(
    String grant, List<Long> reachable, @AddedInLaterRelease String refusal) {

  public WriteBackAuthorizationContext {
    reachable = List.copyOf(reachable);
  }
}
