package io.troupe.node.console;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.time.Deadline;
import io.troupe.node.cli.cluster.ClusterReport;
import io.troupe.node.cli.cluster.VolumeSurvey;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.ErrorMessageFormatter;
import io.troupe.node.cli.top.ClusterActivity;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the last known state of a cluster. Four threads poll its health, its volumes, the size of
 * its snapshots and its activity, so that one silent server delays only one of them. They slow down
 * while no page is open.
 */
final class ClusterMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMonitor.class);

  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration SURVEY_INTERVAL = Duration.ofSeconds(15);

  /** A measurement of the snapshots scans the index of every store. */
  private static final Duration MEASURE_INTERVAL = Duration.ofMinutes(5);

  private static final Duration TICK = Duration.ofMillis(250);

  /** The time after which a page counts as closed, and the interval of the reports from then on. */
  private static final Duration IDLE = Duration.ofMinutes(1);

  /** Ten minutes of samples. */
  private static final int MAX_HISTORY = 300;

  private static final int MAX_CLIENTS = 20;

  private interface Poll {
    void run(CliConnection troupe) throws InterruptedException;
  }

  private record Survey(VolumeSurvey volumes, Optional<Instant> time) {}

  private record Report(
      ClusterView view, Map<String, Object> json, Instant time, Optional<Instant> surveyTime) {}

  private final Supplier<CliConnection> connect;
  private final Object connecting = new Object();
  private final List<Thread> threads = new ArrayList<>();
  private volatile @Nullable CliConnection connection;
  private volatile Survey survey = new Survey(VolumeSurvey.NONE, Optional.empty());
  private volatile Map<VolumeId, Long> snapshotBytes = Map.of();
  private volatile Deadline watched = Deadline.after(Duration.ZERO);

  // Guarded by this.
  private final Deque<Map<String, Object>> history = new ArrayDeque<>();
  private final FillForecast forecast = new FillForecast();
  private Optional<Report> report = Optional.empty();
  private List<Map<String, Object>> busiestClients = List.of();
  private String failure = "";

  private ClusterMonitor(Supplier<CliConnection> connect) {
    this.connect = connect;
  }

  /** Starts to poll. A cluster that cannot be reached is tried again and again. */
  static ClusterMonitor start(Supplier<CliConnection> connect) {
    ClusterMonitor monitor = new ClusterMonitor(connect);
    monitor.repeat("health", INTERVAL, true, monitor::pollHealth);
    monitor.repeat("volumes", SURVEY_INTERVAL, false, monitor::pollVolumes);
    monitor.repeat("snapshots", INTERVAL, false, monitor::pollSnapshots);
    monitor.repeat("activity", INTERVAL, false, monitor::pollActivity);
    return monitor;
  }

  private void repeat(String name, Duration interval, boolean isHealth, Poll poll) {
    Runnable loop =
        () -> {
          try {
            Deadline idleEnd = Deadline.after(Duration.ZERO);
            while (!Thread.currentThread().isInterrupted()) {
              boolean isDue = !watched.hasExpired() || (isHealth && idleEnd.hasExpired());
              if (isDue) {
                idleEnd = Deadline.after(IDLE);
                attempt(poll, isHealth);
              }
              Thread.sleep(isDue ? interval : TICK);
            }
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        };
    threads.add(Thread.ofPlatform().daemon().name("console-" + name).start(loop));
  }

  private void attempt(Poll poll, boolean showsFailure) throws InterruptedException {
    try {
      poll.run(connection());
    } catch (RuntimeException e) { // the page must outlive any state of the cluster
      LOG.debug("event=console-poll-failed", e);
      if (showsFailure) {
        synchronized (this) {
          failure = ErrorMessageFormatter.of(e).orElseGet(e::toString);
        }
      }
    }
  }

  private CliConnection connection() {
    synchronized (connecting) {
      CliConnection open = connection;
      if (open == null) {
        open = connect.get();
        connection = open;
      }
      return open;
    }
  }

  private void pollHealth(CliConnection troupe) throws InterruptedException {
    Instant asked = Instant.now();
    Survey last = survey;
    ClusterReport fetched = ClusterReport.fetch(troupe, last.volumes().with(snapshotBytes));
    Report next = new Report(fetched.view(), fetched.json(), asked, last.time());
    List<NodeRegistration> osds =
        next.view().online(Role.OSD).stream().map(RegisteredNode::record).toList();
    synchronized (this) {
      report = Optional.of(next);
      failure = "";
      forecast.add(
          asked,
          osds.stream().mapToLong(NodeRegistration::capacityBytes).sum(),
          osds.stream().mapToLong(NodeRegistration::freeBytes).sum());
    }
  }

  private void pollVolumes(CliConnection troupe) throws InterruptedException {
    Instant asked = Instant.now();
    survey = new Survey(VolumeSurvey.fetch(troupe), Optional.of(asked));
  }

  private void pollSnapshots(CliConnection troupe) throws InterruptedException {
    Survey last = survey;
    if (last.time().isPresent()) {
      snapshotBytes = last.volumes().measureSnapshots(troupe, MEASURE_INTERVAL);
      Thread.sleep(snapshotBytes.isEmpty() ? SURVEY_INTERVAL : MEASURE_INTERVAL);
    }
  }

  /** Uses the last view, so that the charts continue while the DIR has no quorum. */
  private void pollActivity(CliConnection troupe) {
    Optional<Report> last;
    synchronized (this) {
      last = report;
    }
    if (last.isPresent()) {
      ClusterActivity activity = ClusterActivity.fetch(troupe.admin(), last.get().view());
      Map<String, Object> sample = new HashMap<>(activity.totalsJson());
      sample.put("time", Instant.now().toEpochMilli());
      synchronized (this) {
        busiestClients = activity.clientsJson(MAX_CLIENTS);
        history.add(sample);
        if (history.size() > MAX_HISTORY) {
          history.remove();
        }
      }
    }
  }

  /** Returns what the page shows, at once. Times are milliseconds since the epoch. */
  synchronized Map<String, Object> state() {
    watched = Deadline.after(IDLE);
    Map<String, Object> all = new HashMap<>();
    all.put("now", Instant.now().toEpochMilli());
    all.put("failure", failure);
    report.ifPresent(
        r -> {
          all.put("report", r.json());
          all.put("reportTime", r.time().toEpochMilli());
          r.surveyTime().ifPresent(time -> all.put("surveyTime", time.toEpochMilli()));
        });
    all.put("history", List.copyOf(history));
    all.put("busiestClients", busiestClients);
    all.put("forecast", forecast.json());
    return all;
  }

  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
    Optional.ofNullable(connection).ifPresent(CliConnection::close);
  }
}
