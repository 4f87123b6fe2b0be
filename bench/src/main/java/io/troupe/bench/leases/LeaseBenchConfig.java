package io.troupe.bench.leases;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.lease.flease.LeaseResourceLimits;
import io.troupe.lease.flease.LeaseTimingParameters;
import java.util.List;
import java.util.UUID;

/** The settings of a three-node lease benchmark, in which the first node acquires all leases. */
record LeaseBenchConfig(
    LeaseTimingParameters timing,
    LeaseResourceLimits limits,
    int cells,
    LeaseGroupMembership view) {
  /** The number of concurrent acquisitions. */
  static final int IN_FLIGHT = 1000;

  static final long TICK_MICROS = 20_000;

  LeaseBenchConfig(int leaseSeconds, int cells) {
    this(
        new LeaseTimingParameters(
            leaseSeconds * 1_000_000L, leaseSeconds * 33_000L, leaseSeconds * 33_000L, 3),
        new LeaseResourceLimits(
            Math.max(cells, 2 * IN_FLIGHT), Math.max(cells, 2 * IN_FLIGHT), 50_000, 500),
        cells,
        new LeaseGroupMembership(
            1,
            List.of(
                new NodeId(new UUID(0, 1)),
                new NodeId(new UUID(0, 2)),
                new NodeId(new UUID(0, 3)))));
  }

  NodeId first() {
    return view.members().getFirst();
  }

  static LeasedResourceId cell(int i) {
    return new LeasedResourceId("file/" + i);
  }

  /** A cell is renewed when 9/16 of its time have passed, on average. */
  double renewalsPerSecond() {
    return cells / ((timing.maxLease() - timing.drift()) * 9.0 / 16 / 1e6);
  }
}
