package io.troupe.node.cli.top;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.metrics.Load;
import io.troupe.actors.metrics.NodeActivity;
import io.troupe.actors.metrics.RecentLoads;
import io.troupe.gateway.client.TroupeAdmin;
import io.troupe.node.cli.output.JsonOutput;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;

/** What the clients of a cluster have done in the last seconds, summed over its nodes. */
public final class ClusterActivity {
  /** One slow node must not hold up the figures of the others. */
  private static final Duration TIME_LIMIT = Duration.ofSeconds(3);

  private final ClusterView view;
  private final Map<String, Load> nodes = new HashMap<>();
  private final Map<VolumeId, Load> volumes = new HashMap<>();
  private final Map<NodeActivity.Client, Load> clients = new HashMap<>();
  private final Map<FileId, Load> files = new HashMap<>();
  private final List<String> unanswered = new ArrayList<>();
  private Load metadata = Load.NONE;
  private Load data = Load.NONE;

  private ClusterActivity(ClusterView view) {
    this.view = view;
  }

  /**
   * Asks all online servers at once.
   *
   * @throws FsException if the key or the cluster's version does not allow that
   */
  public static ClusterActivity fetch(TroupeAdmin admin, ClusterView view) {
    Map<String, CompletableFuture<Result<NodeActivity>>> asked = new TreeMap<>();
    for (RegisteredNode s : view.services()) {
      NodeRegistration node = s.record();
      if (s.online() && (node.has(Role.MRC) || node.has(Role.OSD))) {
        asked.put(
            node.address(),
            admin
                .activity(node.node())
                .toCompletableFuture()
                .completeOnTimeout(
                    Result.failed(Errno.ETIMEDOUT), TIME_LIMIT.toMillis(), TimeUnit.MILLISECONDS));
      }
    }
    ClusterActivity all = new ClusterActivity(view);
    asked.forEach(
        (address, reply) -> {
          switch (reply.join()) {
            case Result.Ok<NodeActivity>(NodeActivity node) -> all.add(address, node);
            case Result.Failed<NodeActivity> f
                when f.errno() == Errno.EACCES || f.errno() == Errno.EOPNOTSUPP ->
                throw new FsException(f.errno(), f.detail());
            case Result.Failed<NodeActivity> _ -> all.unanswered.add(address);
          }
        });
    return all;
  }

  private void add(String address, NodeActivity node) {
    metadata = metadata.plus(node.metadata());
    data = data.plus(node.data());
    nodes.put(address, node.metadata().plus(node.data()));
    node.volumes().forEach(v -> volumes.merge(v.volume(), v.load(), Load::plus));
    node.clients().forEach(c -> clients.merge(c.client(), c.load(), Load::plus));
    node.files().forEach(f -> files.merge(f.file(), f.load(), Load::plus));
  }

  private String nameOf(VolumeId volume) {
    return view.volume(volume).map(RegisteredVolume::name).orElse(volume.toString());
  }

  LoadTable nodes() {
    return table(
        "nodes",
        "NODE",
        nodes,
        (address, load) -> new LoadTable.Row(address, Map.of("address", address), load));
  }

  LoadTable volumes() {
    return table(
        "volumes",
        "VOLUME",
        volumes,
        (id, load) -> new LoadTable.Row(nameOf(id), Map.of("volume", nameOf(id)), load));
  }

  LoadTable clients() {
    return table(
        "clients",
        "CLIENT",
        clients,
        (client, load) -> {
          String id = Long.toHexString(client.id());
          String volume = nameOf(client.volume());
          return new LoadTable.Row(
              "%s, volume %s, id %s".formatted(client.label(), volume, id),
              Map.of("id", id, "label", client.label(), "volume", volume),
              load);
        });
  }

  /** Returns the busiest files, with those of their paths that are known. */
  LoadTable files(int max, Function<FileId, Optional<String>> paths) {
    List<LoadTable.Row> rows = new ArrayList<>();
    for (Map.Entry<FileId, Load> e : RecentLoads.busiest(files, max)) {
      FileId file = e.getKey();
      String volume = nameOf(file.volume());
      Optional<String> path = paths.apply(file);
      Map<String, Object> fields = new HashMap<>(Map.of("volume", volume, "inode", file.inode()));
      path.ifPresent(p -> JsonOutput.putPath(fields, "path", p));
      rows.add(
          new LoadTable.Row(
              path.map(p -> volume + ":" + p).orElse(volume + ", inode " + file.inode()),
              fields,
              e.getValue()));
    }
    return new LoadTable("files", "FILE", rows);
  }

  private static <K> LoadTable table(
      String key, String heading, Map<K, Load> loads, BiFunction<K, Load, LoadTable.Row> row) {
    return new LoadTable(
        key,
        heading,
        loads.entrySet().stream().map(e -> row.apply(e.getKey(), e.getValue())).toList());
  }

  /** The addresses of the online nodes whose load is missing. */
  List<String> unanswered() {
    return unanswered;
  }

  /** Returns the sums over all nodes. */
  public Map<String, Object> totalsJson() {
    return Map.of("metadata", LoadTable.json(metadata), "data", LoadTable.json(data));
  }

  /** Returns the busiest clients. */
  public List<Map<String, Object>> clientsJson(int max) {
    return clients().json(max);
  }
}
