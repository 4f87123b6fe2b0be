package io.troupe.actors.policy;

import io.troupe.actors.id.NodeId;
import java.util.Map;

/**
 * An OSD as policies see it. The figures are a few seconds old.
 *
 * @param host its host name or IP address
 * @param zone its {@code troupe.node.zone}; may be empty
 * @param labels its {@code troupe.node.labels}, by key
 * @param loadMibPerSecond its recent disk throughput, reads plus writes
 */
public record OsdInfo(
    NodeId id,
    String host,
    String zone,
    Map<String, String> labels,
    long capacityBytes,
    long freeBytes,
    int loadMibPerSecond,
    boolean isOnline) {
  public OsdInfo {
    labels = Map.copyOf(labels);
  }

  /** Returns its {@code troupe.node.site}; empty if it has none. */
  public String site() {
    return label(NodeLabels.SITE_KEY);
  }

  /** Returns the value of a label; empty if the OSD does not have it. */
  public String label(String key) {
    return labels.getOrDefault(key, "");
  }
}
