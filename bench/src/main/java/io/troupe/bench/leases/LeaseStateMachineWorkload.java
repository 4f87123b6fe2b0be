package io.troupe.bench.leases;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.time.Deadline;
import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import io.troupe.lease.flease.LeaseEvent;
import io.troupe.lease.flease.LeaseStateMachine;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Runs three lease state machines on one thread in virtual time, passing their batches directly.
 */
final class LeaseStateMachineWorkload {
  private final LeaseBenchConfig leaseBenchConfig;
  private final Map<NodeId, LeaseStateMachine> nodes = new HashMap<>();
  private final MasterEpoch[] granted;
  private int count;
  private long now = 1_000_000_000_000L;

  private LeaseStateMachineWorkload(LeaseBenchConfig leaseBenchConfig) {
    this.leaseBenchConfig = leaseBenchConfig;
    this.granted = new MasterEpoch[Math.max(leaseBenchConfig.cells(), LeaseBenchConfig.IN_FLIGHT)];
    for (NodeId n : leaseBenchConfig.view().members()) {
      nodes.put(
          n,
          new LeaseStateMachine(
              n,
              n.uuid().getLeastSignificantBits(),
              leaseBenchConfig.timing(),
              leaseBenchConfig.limits(),
              e -> onEvent(n, e),
              now));
    }
    // Skip the quiet period after a start.
    now += 2 * leaseBenchConfig.timing().maxLease();
  }

  private LeaseStateMachine node(NodeId n) {
    return Objects.requireNonNull(nodes.get(n));
  }

  private void onEvent(NodeId n, LeaseEvent event) {
    switch (event) {
      case LeaseEvent.Granted e -> {
        granted[Integer.parseInt(e.cell().name().substring("file/".length()))] = e.epoch();
        count++;
        node(n).confirm(e.cell(), now);
      }
      case LeaseEvent.Unopened e -> node(n).open(e.cell(), 0, MasterEpoch.NONE, now);
      case LeaseEvent.Lost e -> DataMismatchException.throwUnless(false, "lost " + e.cell());
      case LeaseEvent.Outdated e ->
          DataMismatchException.throwUnless(false, "unexpected closed view: " + e.cell());
      case LeaseEvent.Refused e ->
          DataMismatchException.throwUnless(false, e.cell() + ": " + e.reason());
      case LeaseEvent.ClockSetBack e ->
          DataMismatchException.throwUnless(false, "virtual time went backwards");
      case LeaseEvent.ClockSkew e ->
          DataMismatchException.throwUnless(false, "clock skew with a single clock");
    }
  }

  private void deliver() {
    while (nodes.values().stream().anyMatch(LeaseStateMachine::hasOutgoing)) {
      for (NodeId from : leaseBenchConfig.view().members()) {
        node(from).flush((to, batch) -> node(to).receive(from, new ArrayList<>(batch), now));
      }
    }
  }

  private void acquire(int cell, boolean keep) {
    LeaseStateMachine first = node(leaseBenchConfig.first());
    first.open(LeaseBenchConfig.cell(cell), 0, MasterEpoch.NONE, now);
    first.acquire(
        LeaseBenchConfig.cell(cell),
        leaseBenchConfig.view(),
        leaseBenchConfig.timing().maxLease(),
        keep,
        now);
  }

  static List<BenchMeasurement> negotiate(LeaseBenchConfig leaseBenchConfig, Duration limit) {
    LeaseStateMachineWorkload p = new LeaseStateMachineWorkload(leaseBenchConfig);
    long startNanos = System.nanoTime();
    int won = 0;
    do {
      for (int i = 0; i < LeaseBenchConfig.IN_FLIGHT; i++) {
        p.acquire(i, false);
      }
      p.deliver();
      won += LeaseBenchConfig.IN_FLIGHT;
      DataMismatchException.throwUnless(p.count == won, "not all leases were won");
      for (int i = 0; i < LeaseBenchConfig.IN_FLIGHT; i++) {
        p.node(leaseBenchConfig.first())
            .release(LeaseBenchConfig.cell(i), p.granted[i], Optional.empty(), p.now);
      }
      p.deliver();
      p.now += 1000;
    } while (System.nanoTime() - startNanos < limit.toNanos());
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    return List.of(new BenchMeasurement("", MeasurementUnit.OPERATIONS, won / seconds));
  }

  /** Measures the CPU share of all three nodes over whole lease periods. */
  static List<BenchMeasurement> measureRenewals(LeaseBenchConfig leaseBenchConfig, Duration limit) {
    LeaseStateMachineWorkload p = new LeaseStateMachineWorkload(leaseBenchConfig);
    for (int i = 0; i < leaseBenchConfig.cells(); i++) {
      p.acquire(i, true);
      if (i % 100 == 0) {
        p.deliver();
      }
    }
    p.advance(leaseBenchConfig.timing().maxLease());
    p.count = 0;
    var threads = ManagementFactory.getThreadMXBean();
    long cpu = threads.getCurrentThreadCpuTime();
    Deadline deadline = Deadline.after(limit);
    int leases = 0;
    do {
      p.advance(leaseBenchConfig.timing().maxLease());
      leases++;
    } while (!deadline.hasExpired());
    double used = threads.getCurrentThreadCpuTime() - cpu;
    DataMismatchException.throwUnless(
        p.count >= leases * leaseBenchConfig.cells(), "leases were not renewed");
    return List.of(
        new BenchMeasurement(
            "",
            MeasurementUnit.SHARE,
            100 * used / (leases * leaseBenchConfig.timing().maxLease() * 1e3)));
  }

  private void advance(long micros) {
    for (long end = now + micros; now < end; ) {
      now += LeaseBenchConfig.TICK_MICROS;
      for (NodeId n : leaseBenchConfig.view().members()) {
        node(n).tick(now);
      }
      deliver();
    }
  }
}
