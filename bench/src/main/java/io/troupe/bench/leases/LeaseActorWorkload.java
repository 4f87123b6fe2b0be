package io.troupe.bench.leases;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseMessageBatch;
import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import io.troupe.lease.LeaseNodeActor;
import io.troupe.lease.LeasePeerTransport;
import io.troupe.lease.LeaseSettings;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** The lease actors of three nodes in one ActorSystem, without entities and a network. */
final class LeaseActorWorkload implements AutoCloseable {
  private final String name;
  private final LeaseBenchConfig leaseBenchConfig;
  private final ActorSystem<Void> system;
  private final Map<NodeId, ActorRef<LeaseNodeCommand>> nodes = new ConcurrentHashMap<>();
  private final ActorRef<LeaseReply> owner;
  private final Semaphore free = new Semaphore(LeaseBenchConfig.IN_FLIGHT);
  private final AtomicInteger granted = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private final OffsetClock clock = new OffsetClock();
  private volatile boolean renewing;

  /** Starts an hour in the past, so that the nodes can skip their quiet period. */
  private static final class OffsetClock extends Clock {
    private volatile Duration late = Duration.ofHours(1);

    @Override
    public Instant instant() {
      return Instant.now().minus(late);
    }

    @Override
    public ZoneId getZone() {
      return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
      return this;
    }
  }

  LeaseActorWorkload(String name, LeaseBenchConfig leaseBenchConfig) {
    this.name = name;
    this.leaseBenchConfig = leaseBenchConfig;
    this.system =
        ActorSystem.create(
            Behaviors.empty(),
            name,
            ConfigFactory.parseString("pekko.loglevel = WARNING")
                .withFallback(ConfigFactory.load()));
    LeaseSettings settings =
        new LeaseSettings(
            leaseBenchConfig.timing(),
            leaseBenchConfig.limits(),
            Duration.ofNanos(LeaseBenchConfig.TICK_MICROS * 1000),
            Duration.ofSeconds(1));
    for (NodeId n : leaseBenchConfig.view().members()) {
      nodes.put(
          n,
          system.systemActorOf(
              LeaseNodeActor.create(n, settings, new InProcessPeers(n), clock, n.uuid()::hashCode),
              "leases-" + n,
              Props.empty()));
    }
    owner =
        system.systemActorOf(
            Behaviors.receive(
                (context, reply) -> {
                  if (reply instanceof LeaseReply.Granted g) {
                    granted(g);
                    if (renewing) {
                      node(leaseBenchConfig.first())
                          .tell(new LeaseNodeActor.Confirm(g.cell(), context.getSelf()));
                    }
                  } else {
                    failures.incrementAndGet();
                  }
                  return Behaviors.same();
                }),
            "owner",
            Props.empty());
  }

  private final class InProcessPeers implements LeasePeerTransport {
    private final NodeId self;

    InProcessPeers(NodeId self) {
      this.self = self;
    }

    @Override
    public void send(NodeId to, LeaseMessageBatch batch) {
      node(to).tell(batch);
    }

    @Override
    public void wake(LeasedResourceId cell) {
      node(self).tell(new LeaseNodeActor.Open(cell, 0, MasterEpoch.NONE));
    }
  }

  private ActorRef<LeaseNodeCommand> node(NodeId n) {
    return Objects.requireNonNull(nodes.get(n));
  }

  private void granted(LeaseReply.Granted g) {
    granted.incrementAndGet();
    if (!renewing) {
      node(leaseBenchConfig.first())
          .tell(new LeaseNodeActor.Release(g.cell(), g.epoch(), Optional.empty()));
      free.release();
    }
  }

  private void open(LeasedResourceId cell) {
    clock.late = Duration.ZERO;
    node(leaseBenchConfig.first()).tell(new LeaseNodeActor.Open(cell, 0, MasterEpoch.NONE));
  }

  List<BenchMeasurement> negotiate(Duration limit) throws Exception {
    granted.set(0);
    long startNanos = System.nanoTime();
    int count = 0;
    while (System.nanoTime() - startNanos < limit.toNanos()) {
      acquire(1);
      LeasedResourceId cell = LeaseBenchConfig.cell(count++ % (2 * LeaseBenchConfig.IN_FLIGHT));
      open(cell);
      node(leaseBenchConfig.first())
          .tell(new LeaseNodeActor.Acquire(cell, leaseBenchConfig.view(), lease(), owner));
    }
    acquire(LeaseBenchConfig.IN_FLIGHT);
    free.release(LeaseBenchConfig.IN_FLIGHT);
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    DataMismatchException.throwUnless(
        granted.get() == count && failures.get() == 0, "not all leases were won");
    return List.of(new BenchMeasurement("", MeasurementUnit.OPERATIONS, count / seconds));
  }

  private Duration lease() {
    return Duration.ofNanos(leaseBenchConfig.timing().maxLease() * 1000);
  }

  /**
   * Measures renewals. The first call acquires the leases and waits until their renewals have
   * spread out.
   */
  List<BenchMeasurement> measureRenewals(Duration limit) throws Exception {
    if (!renewing) {
      renewing = true;
      for (int i = 0; i < leaseBenchConfig.cells(); i++) {
        LeasedResourceId cell = LeaseBenchConfig.cell(i);
        open(cell);
        node(leaseBenchConfig.first())
            .tell(new LeaseNodeActor.Hold(cell, leaseBenchConfig.view(), lease(), owner));
        if (i % LeaseBenchConfig.IN_FLIGHT == 0) {
          Thread.sleep(10);
        }
      }
      Thread.sleep(lease().multipliedBy(2).dividedBy(3));
      DataMismatchException.throwUnless(
          granted.get() >= leaseBenchConfig.cells(), "not all leases were won");
    }
    double share = ActorSystemCpuMeter.shareOf(name, limit);
    DataMismatchException.throwUnless(failures.get() == 0, "a lease was refused or lost");
    return List.of(new BenchMeasurement("", MeasurementUnit.SHARE, share));
  }

  private void acquire(int n) throws InterruptedException, TimeoutException {
    if (!free.tryAcquire(n, 30, TimeUnit.SECONDS)) {
      throw new TimeoutException("the lease actors did not answer");
    }
  }

  @Override
  public void close() {
    system.terminate();
  }
}
