package io.troupe.actors.access;

import java.util.List;

/**
 * What a gate attaches to the deferred changes of a restricted key. The MRC authorizes each change
 * with it. Paths may lead through other partitions, so the gate checks those.
 *
 * @param grant see {@link Grant#words}
 * @param reachable existing inodes of the batch to which a path of the key leads
 */
public record Restriction(String grant, List<Long> reachable) {
  public Restriction {
    reachable = List.copyOf(reachable);
  }
}
