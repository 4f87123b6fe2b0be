package io.troupe.hadoop;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.fs.BlockLocation;

/**
 * Finds the hosts that store the blocks of a file. A block is only a unit of scheduling, of many
 * objects.
 */
record BlockLocator(ClusterView view, ReplicaLocationList layout, long sizeBytes, long blockBytes) {
  private static final int MAX_HOSTS = 3;

  BlockLocation[] locate(long start, long length) {
    List<BlockLocation> blocks = new ArrayList<>();
    long end = start + Math.min(length, sizeBytes - start);
    for (long at = start - start % blockBytes; at < end; at += blockBytes) {
      long bytes = Math.min(blockBytes, sizeBytes - at);
      String[] hosts = hostsOf(at, at + bytes);
      blocks.add(new BlockLocation(hosts, hosts, at, bytes));
    }
    return blocks.toArray(BlockLocation[]::new);
  }

  /** Returns the hosts with the most bytes of a range, which may be striped. */
  private String[] hostsOf(long from, long to) {
    Map<String, Long> bytesByHost = new TreeMap<>();
    for (OsdId part : layout.osds()) {
      long bytes = layout.bytesOn(part, from, to);
      nodesOf(part.store()).stream()
          .flatMap(node -> view.service(node).stream())
          .filter(node -> node.online() && bytes > 0)
          .map(node -> node.record().host())
          .distinct()
          .forEach(host -> bytesByHost.merge(host, bytes, Long::sum));
    }
    return bytesByHost.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(MAX_HOSTS)
        .map(Map.Entry::getKey)
        .toArray(String[]::new);
  }

  private List<NodeId> nodesOf(OsdId store) {
    return store.isSet()
        ? view.set(store.set()).map(ReplicaSet::replicas).orElse(List.of())
        : List.of(store.node());
  }
}
