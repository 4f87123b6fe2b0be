package io.troupe.node.keys;

import io.troupe.actors.directory.RegisteredNode;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.security.PeriodicTaskThread;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.ddata.DistributedData;
import org.apache.pekko.cluster.ddata.GSet;
import org.apache.pekko.cluster.ddata.GSetKey;
import org.apache.pekko.cluster.ddata.Replicator;
import org.apache.pekko.pattern.Patterns;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Merges the key registries of all nodes through Pekko Distributed Data. */
public final class KeyRegistryGossip implements CaRequestHandler.ClusterPeers, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeyRegistryGossip.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final GSetKey<String> LINES = new GSetKey<>("keys");

  private final ActorSystem<?> system;
  private final IssuedKeyRegistry issuedKeyRegistry;
  private final PeriodicTaskThread periodicTaskThread =
      new PeriodicTaskThread("ledger", this::exchange, TIMEOUT);
  private String lastFailure = "";

  private KeyRegistryGossip(ActorSystem<?> system, IssuedKeyRegistry issuedKeyRegistry) {
    this.system = system;
    this.issuedKeyRegistry = issuedKeyRegistry;
  }

  public static KeyRegistryGossip start(
      ActorSystem<?> system, IssuedKeyRegistry issuedKeyRegistry) {
    KeyRegistryGossip gossip = new KeyRegistryGossip(system, issuedKeyRegistry);
    gossip.periodicTaskThread.start();
    return gossip;
  }

  private void exchange() throws InterruptedException {
    Set<String> received =
        ask(new Replicator.Get<>(LINES, Replicator.readLocal()))
            .filter(Replicator.GetSuccess.class::isInstance)
            .map(found -> elements((Replicator.GetSuccess<?>) found))
            .orElse(Set.of());
    try {
      issuedKeyRegistry.add(received);
    } catch (IOException e) {
      if (!e.toString().equals(lastFailure)) {
        lastFailure = e.toString();
        LOG.warn("event=ledger-not-stored cause=\"{}\"", lastFailure);
      }
    }
    if (!received.containsAll(issuedKeyRegistry.lines())) {
      var unused = publish(Replicator.writeLocal());
    }
  }

  private static Set<String> elements(Replicator.GetSuccess<?> found) {
    return found.get(LINES).getElements();
  }

  /** Writes to all nodes. Offline nodes receive the lines later. */
  @Override
  public boolean broadcast() throws InterruptedException {
    // Pekko counts only current members, and a node that is still looking for its cluster sees only
    // itself.
    List<RegisteredNode> nodes = ClusterViewCache.get(system).view().services();
    return publish(new Replicator.WriteAll(TIMEOUT))
        && !nodes.isEmpty()
        && nodes.stream().allMatch(s -> s.online() || s.record().isGivenUp());
  }

  @Override
  public int protocol() {
    return ClusterViewCache.get(system).view().protocol();
  }

  private boolean publish(Replicator.WriteConsistency consistency) throws InterruptedException {
    Set<String> lines = issuedKeyRegistry.lines();
    return ask(new Replicator.Update<>(
            LINES, GSet.create(), consistency, (GSet<String> set) -> with(set, lines)))
        .filter(Replicator.UpdateSuccess.class::isInstance)
        .isPresent();
  }

  /**
   * Adds lines and resets the delta, so that the full set is sent: a line already present here may
   * not have reached the others.
   */
  private static GSet<String> with(GSet<String> set, Set<String> lines) {
    GSet<String> all = set;
    for (String line : lines) {
      all = all.contains(line) ? all : all.add(line);
    }
    return all.resetDelta();
  }

  private Optional<Object> ask(Object request) throws InterruptedException {
    try {
      return Optional.of(
          Patterns.ask(
                  DistributedData.get(system.classicSystem()).replicator(),
                  request,
                  TIMEOUT.plusSeconds(1))
              .toCompletableFuture()
              .get(TIMEOUT.multipliedBy(2).toMillis(), TimeUnit.MILLISECONDS));
    } catch (ExecutionException | TimeoutException | IllegalStateException e) {
      return Optional.empty(); // IllegalStateException means that the node is stopping
    }
  }

  @Override
  public void close() {
    periodicTaskThread.close();
  }
}
