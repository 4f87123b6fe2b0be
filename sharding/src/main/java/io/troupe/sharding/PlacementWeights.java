package io.troupe.sharding;

import io.troupe.actors.id.NodeId;
import java.util.Map;

/**
 * The answer of a placement policy.
 *
 * @param weights of the OSDs that may get new data; all are positive
 */
public record PlacementWeights(Map<NodeId, Double> weights, PlacementWeights.Origin origin) {
  /** Where the weights come from. */
  public enum Origin {
    BUILT_IN,
    PLUGIN,
    /** The default policy, in place of one that is faulty, missing or no longer used. */
    FALLBACK
  }

  public PlacementWeights {
    weights = Map.copyOf(weights);
  }

  /** Returns an OSD's weight; 0 if it gets no new data. */
  public double of(NodeId osd) {
    return weights.getOrDefault(osd, 0.0);
  }

  /** Whether an OSD may get new data. */
  public boolean allows(NodeId osd) {
    return weights.containsKey(osd);
  }

  /**
   * Whether replicas and shards move off an OSD. Only labels cause that: a plug-in's answer may
   * depend on load or free space, and data would then move back and forth.
   */
  public boolean evicts(NodeId osd) {
    return origin == Origin.BUILT_IN && !allows(osd);
  }
}
