package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.TrailingColumn;
import io.troupe.node.cli.plugins.PluginWarnings;
import io.troupe.sharding.directory.RepairForecast;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The state of a cluster, which {@code troupe status}, its JSON and the console all show. */
public final class ClusterReport {
  private final ClusterView view;
  private final ClusterPolicies policies;
  private final CodedSetsReport coding;
  private final SiteReport sites;
  private final VolumeSurvey survey;
  private final ReplicaSetHealth copies;
  private final DataSafety safety;
  private final SpaceReport space;
  private final BalanceReport balance;
  private final MaintenanceReport maintenance;
  private final List<String> concerns = new ArrayList<>();

  private ClusterReport(SiteReport sites, VolumeSurvey survey) {
    this.view = sites.view();
    this.policies = sites.policies();
    this.coding = sites.coding();
    this.sites = sites;
    this.survey = survey;
    List<PartitionStatus> partitions = sites.partitions();
    RepairForecast forecast = new RepairForecast(view, policies, partitions);
    this.copies = ReplicaSetHealth.of(view, partitions, coding);
    this.safety = new DataSafety(view, partitions, coding);
    this.space = new SpaceReport(view, policies, forecast);
    this.balance = new BalanceReport(view, partitions);
    this.maintenance = new MaintenanceReport(view);
    concerns.addAll(maintenance.lines(Instant.now()));
    concerns.addAll(ClusterHealthWarnings.of(view, forecast, partitions, coding));
    concerns.addAll(space.warnings());
    concerns.addAll(sites.warnings());
    concerns.addAll(PluginWarnings.of(view, policies));
    concerns.addAll(survey.warnings);
  }

  /** Asks the DIR and the masters of the coded sets. */
  public static ClusterReport fetch(CliConnection troupe, VolumeSurvey survey)
      throws InterruptedException {
    ClusterView view = troupe.await(troupe.admin().clusterView());
    List<PartitionStatus> partitions = troupe.await(troupe.admin().partitions());
    CodedSetsReport coding = CodedSetsReport.fetch(troupe, view);
    ClusterPolicies policies = troupe.await(troupe.admin().policies());
    return new ClusterReport(
        SiteReport.fetch(troupe, view, policies, partitions, coding, survey.locations), survey);
  }

  public ClusterView view() {
    return view;
  }

  private List<RegisteredNode> nodes() {
    return view.services().stream().filter(s -> !s.record().isGivenUp()).toList();
  }

  public Map<String, Object> json() {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("safety", safety.json());
    all.put("services", nodes().stream().map(this::json).toList());
    all.put("volumes", view.volumes().stream().map(this::json).toList());
    all.put("sites", sites.sitesJson());
    all.put("copies", copies.json());
    all.put("coding", coding.json());
    all.put("maintenance", maintenance.json());
    all.put("balance", balance.json());
    all.put("largestDisks", space.json());
    all.put("concerns", concerns);
    return all;
  }

  private Map<String, Object> json(RegisteredNode node) {
    Map<String, Object> all = sites.json(node);
    all.put("host", node.record().host());
    all.put("drains", node.drains());
    return all;
  }

  private Map<String, Object> json(RegisteredVolume volume) {
    Map<String, Object> all = sites.json(volume);
    holdings(volume).ifPresent(holdings -> all.putAll(holdings.json()));
    return all;
  }

  private Optional<VolumeHoldings> holdings(RegisteredVolume volume) {
    return Optional.ofNullable(survey.holdings.get(volume.id()));
  }

  String text() {
    List<String> lines = new ArrayList<>();
    lines.add(nodeTable());
    lines.add(
        view.volumes().isEmpty()
            ? "no volumes yet: create one with troupe mkvol"
            : "volumes: "
                + String.join(", ", view.volumes().stream().map(RegisteredVolume::name).toList()));
    view.volumes().forEach(v -> holdings(v).flatMap(h -> h.line(v.name())).ifPresent(lines::add));
    lines.addAll(sites.lines());
    if (!coding.isEmpty()) {
      lines.add("erasure codes: " + coding.text());
    }
    balance.line().ifPresent(lines::add);
    lines.add("safety: " + safety.line());
    if (!concerns.isEmpty()) {
      lines.add("");
      concerns.forEach(c -> lines.add("! " + c));
    }
    return String.join(System.lineSeparator(), lines);
  }

  private String nodeTable() {
    String format = "%-36s  %-7s  %6s  %-21s  %-20s %10s %10s  %s";
    List<String> lines = new ArrayList<>();
    lines.add(
        format.formatted(
            "NODE", "STATUS", "SINCE", "ADDRESS", "ROLES", "CAPACITY", "FREE", "VERSION"));
    for (RegisteredNode s : nodes()) {
      lines.add(
          format.formatted(
              s.record().node(),
              s.online() ? "online" : "offline",
              since(s),
              s.record().address(),
              String.join(",", s.record().roles().stream().map(Role::label).toList()),
              ByteSize.format(s.record().capacityBytes()),
              ByteSize.format(s.record().freeBytes()),
              s.record().build().map(Build::version).orElse("")));
    }
    return TrailingColumn.append(
        lines, "SITE", nodes().stream().map(s -> policies.siteOf(s.record().node())).toList());
  }

  /** Returns the node's uptime or the time it has been silent, or an empty string if unknown. */
  private static String since(RegisteredNode s) {
    if (!s.online()) {
      return s.silentMillis() == Long.MAX_VALUE
          ? ""
          : StatusCommand.formatDuration(Duration.ofMillis(s.silentMillis()));
    }
    return s.record()
        .build()
        .map(b -> StatusCommand.formatDuration(Duration.between(b.started(), Instant.now())))
        .orElse("");
  }
}
