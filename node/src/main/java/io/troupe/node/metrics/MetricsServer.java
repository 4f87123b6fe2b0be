package io.troupe.node.metrics;

import com.sun.net.httpserver.HttpExchange;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.exporter.httpserver.DefaultHandler;
import io.prometheus.metrics.exporter.httpserver.HTTPServer;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.lsm.StoreStats;
import io.troupe.node.config.ConfigurationException;
import io.troupe.osd.cache.CacheCounters;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.sharding.directory.RepairForecast;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Serves a node's metrics at {@code http://HOST:PORT/metrics}. */
public final class MetricsServer implements AutoCloseable {
  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final LogWarningCounter warnings;
  private final HTTPServer server;

  /** Shared by two gauges, so that a scrape asks the DIR only once. */
  private volatile List<PartitionStatus> lastReports = List.of();

  /** The sources that are read at each scrape. */
  public record Sources(
      NodeId node,
      Supplier<ClusterView> cluster,
      Supplier<ClusterPolicies> policies,
      Supplier<List<PartitionStatus>> partitions,
      Supplier<StoreStats> store,
      DoubleSupplier incompletePartitions,
      Supplier<BackgroundDataScrubber.ScrubStats> scrub,
      DoubleSupplier followerReads,
      ClientOperationMetrics activity,
      Supplier<Map<String, List<Quota>>> quotas,
      Supplier<Map<String, SnapshotList>> snapshots,
      Supplier<Map<Integer, CodingStatus>> coding,
      CacheCounters cache,
      BooleanSupplier isCaughtUp) {}

  private MetricsServer(InetSocketAddress address, Optional<Sources> sources) throws IOException {
    sources.ifPresent(this::register);
    JvmMetrics.builder().register(registry);
    this.warnings = LogWarningCounter.attach(registry);
    this.server =
        HTTPServer.builder()
            .inetAddress(address.getAddress())
            .port(address.getPort())
            .registry(registry)
            .defaultHandler(exchange -> answerOther(exchange, sources))
            .buildAndStart();
  }

  /** Answers {@code /ready}, for which a rolling restart waits before it stops the next node. */
  private static void answerOther(HttpExchange exchange, Optional<Sources> sources)
      throws IOException {
    try (exchange) {
      boolean isReady = sources.map(s -> s.isCaughtUp().getAsBoolean()).orElse(true);
      if (exchange.getRequestURI().getPath().equals("/ready")) {
        exchange.sendResponseHeaders(isReady ? 200 : 503, -1);
      } else {
        new DefaultHandler("/metrics").handle(exchange);
      }
    }
  }

  private void register(Sources sources) {
    node(sources);
    cluster(sources.cluster());
    missingReplicas(sources);
    gauge(
        "troupe_cluster_sets_without_repair_space",
        "The most replica sets that would stay degraded for lack of space if a host lost its largest disk.",
        () ->
            new RepairForecast(sources.cluster().get(), sources.policies().get(), lastReports)
                .lossesOfLargestDisks().stream()
                    .mapToInt(loss -> loss.withoutSpace().size())
                    .max()
                    .orElse(0));
    store(sources.store());
    scrub(sources.scrub());
    CodingMetrics.register(registry, sources.coding());
    CacheMetrics.register(registry, sources.cache());
    counter(
        "troupe_osd_reads_for_others_total",
        "Client reads that this OSD served on behalf of a replica set's master.",
        sources.followerReads());
    clients(sources.activity());
    registry.register(new QuotaMetricsCollector(sources.quotas()));
    registry.register(new SnapshotMetricsCollector(sources.snapshots(), InstantSource.system()));
  }

  /**
   * Starts the HTTP server.
   *
   * @param address {@code HOST:PORT}; port 0 selects a free port
   * @throws ConfigurationException if the address is invalid or cannot be bound
   */
  public static MetricsServer serve(String address, Sources sources) {
    return serve(address, Optional.of(sources));
  }

  /** Like {@link #serve(String, Sources)}, for a process that is no node. */
  public static MetricsServer serve(String address) {
    return serve(address, Optional.empty());
  }

  private static MetricsServer serve(String address, Optional<Sources> sources) {
    int colon = address.lastIndexOf(':');
    try {
      InetSocketAddress socket =
          new InetSocketAddress(
              address.substring(0, Math.max(0, colon)),
              Integer.parseInt(address.substring(colon + 1)));
      if (colon <= 0 || socket.isUnresolved()) {
        throw new ConfigurationException(
            "troupe.node.metrics must be HOST:PORT of this machine, not " + address);
      }
      return new MetricsServer(socket, sources);
    } catch (IllegalArgumentException e) {
      throw new ConfigurationException("troupe.node.metrics must be HOST:PORT, not " + address, e);
    } catch (IOException e) {
      throw new ConfigurationException(
          "cannot serve metrics at %s (troupe.node.metrics): %s".formatted(address, e.getMessage()),
          e);
    }
  }

  /** Returns the registry, for the metrics of components that start later. */
  public PrometheusRegistry registry() {
    return registry;
  }

  public int port() {
    return server.getPort();
  }

  @Override
  public void close() {
    server.close();
    warnings.close();
  }

  private void node(Sources sources) {
    Build build = Build.ofThisProcess();
    GaugeWithCallback.builder()
        .name("troupe_node_info")
        .help("This node and the version that it runs; always 1.")
        .labelNames("node", "version")
        .callback(c -> c.call(1, sources.node().toString(), build.version()))
        .register(registry);
    gauge(
        "troupe_node_incomplete_partitions",
        "Replicated partitions on which this node has not caught up.",
        sources.incompletePartitions());
  }

  static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  private void clients(ClientOperationMetrics activity) {
    registry.register(new OperationMetricsCollector(activity));
    gauge(
        "troupe_sessions",
        "Client sessions at the partitions that this MRC serves.",
        () -> (double) activity.sessionCount());
    counter(
        "troupe_client_read_bytes_total",
        "File data that clients have read from this OSD.",
        activity.readBytes()::doubleValue);
    counter(
        "troupe_client_written_bytes_total",
        "File data that clients have written to this OSD, without replication.",
        activity.writtenBytes()::doubleValue);
  }

  private void cluster(Supplier<ClusterView> view) {
    GaugeWithCallback.builder()
        .name("troupe_cluster_nodes")
        .help("Registered nodes.")
        .labelNames("status")
        .callback(
            c -> {
              for (boolean online : new boolean[] {true, false}) {
                long number =
                    view.get().services().stream()
                        .filter(s -> !s.record().isGivenUp() && s.online() == online)
                        .count();
                c.call((double) number, online ? "online" : "offline");
              }
            })
        .register(registry);
    perNodeGauge(
        "troupe_disk_size_bytes", "Size of a node's disk.", view, s -> s.record().capacityBytes());
    perNodeGauge(
        "troupe_disk_free_bytes",
        "Space available for new data on a node; 0 if the node accepts none.",
        view,
        s -> s.record().freeBytes());
    perNodeGauge(
        "troupe_clock_ahead_seconds",
        "How far a node's clock is ahead of the DIR's; 0 below two seconds.",
        view,
        RegisteredNode::clockAheadSeconds);
    gauge(
        "troupe_cluster_paused_replacements",
        "Offline OSDs that are not replaced because too many are offline.",
        () ->
            (double)
                view.get().services().stream().filter(RegisteredNode::replacementPaused).count());
    gauge(
        "troupe_cluster_volumes",
        "Volumes registered in the DIR.",
        () -> view.get().volumes().size());
  }

  private void missingReplicas(Sources sources) {
    GaugeWithCallback.builder()
        .name("troupe_cluster_missing_replicas")
        .help("Offline or incomplete replicas of replica sets, metadata partitions and the DIR.")
        .labelNames("kind")
        .callback(
            c -> {
              lastReports = sources.partitions().get();
              MissingReplicaCounter missing =
                  new MissingReplicaCounter(sources.cluster().get(), lastReports);
              c.call((double) missing.data(), "data");
              c.call((double) missing.witnesses(), "witness");
              c.call((double) missing.metadata(), "metadata");
              c.call((double) missing.dir(), "dir");
            })
        .register(registry);
  }

  private void perNodeGauge(
      String name, String help, Supplier<ClusterView> view, ToDoubleFunction<RegisteredNode> of) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames("node", "address")
        .callback(
            c ->
                view.get().services().stream()
                    .filter(s -> !s.record().isGivenUp())
                    .forEach(
                        s ->
                            c.call(
                                of.applyAsDouble(s),
                                s.record().node().toString(),
                                s.record().address())))
        .register(registry);
  }

  private void store(Supplier<StoreStats> stats) {
    counter(
        "troupe_store_commits_total",
        "Write batches committed to the node's LSM store.",
        () -> stats.get().commits());
    counter("troupe_store_syncs_total", "Syncs of the write-ahead log.", () -> stats.get().syncs());
    counter(
        "troupe_store_log_bytes_total",
        "Bytes written to the write-ahead log.",
        () -> stats.get().walBytes());
    counter(
        "troupe_store_flushed_bytes_total",
        "Bytes flushed from memtables to tables.",
        () -> stats.get().flushedBytes());
    counter(
        "troupe_store_compaction_bytes_total",
        "Bytes written to tables by compactions.",
        () -> stats.get().compactionWrittenBytes());
    counter(
        "troupe_store_stall_seconds_total",
        "Time for which commits were stalled by flushes and compactions.",
        () -> stats.get().stallNanos() / 1e9);
    gauge(
        "troupe_store_table_bytes",
        "Size of the LSM store's sorted tables (SSTables).",
        () -> stats.get().tableBytes());
    gauge(
        "troupe_store_pending_compaction_bytes",
        "Bytes to compact until every level is within its target size.",
        () -> stats.get().pendingCompactionBytes());
    gauge(
        "troupe_store_queued_bytes",
        "Bytes waiting to be written to the write-ahead log.",
        () -> stats.get().queuedBytes());
  }

  private void scrub(Supplier<BackgroundDataScrubber.ScrubStats> found) {
    counter(
        "troupe_scrub_read_bytes_total", "Bytes read by scrubbing.", () -> found.get().readBytes());
    counter(
        "troupe_scrub_mended_total",
        "Damaged ranges that were repaired from another replica.",
        () -> found.get().repaired());
    gauge(
        "troupe_scrub_damaged_objects",
        "Objects without a readable replica.",
        () -> found.get().damagedObjects());
  }

  private void gauge(String name, String help, DoubleSupplier value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .callback(c -> c.call(value.getAsDouble()))
        .register(registry);
  }

  private void counter(String name, String help, DoubleSupplier value) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .callback(c -> c.call(value.getAsDouble()))
        .register(registry);
  }
}
