package io.troupe.mrc.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.mrc.namespace.SnapshotRecords;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Runs a {@link SnapshotCoordinator} on simulated time, with partitions and stores that only
 * remember what they were told.
 */
final class InMemoryCoordinatorServices implements CoordinatorServices {
  static final OsdId STORE = new OsdId(new UUID(0, 1));
  static final OsdId OTHER_STORE = new OsdId(new UUID(0, 2));
  static final int PARTITIONS = 2;
  private static final Duration LATENCY = Duration.ofMillis(1);

  final SimEventLoop events = new SimEventLoop(1);
  final SortedMap<Integer, byte[]> records = new TreeMap<>();
  final Map<Integer, SnapshotRecords.Installed> partitions = new TreeMap<>();
  final Map<OsdId, SnapshotSet> stores = new LinkedHashMap<>();
  final Set<OsdId> offline = new HashSet<>();

  /** The removed snapshots that each partition number or store has trimmed to the end. */
  final Map<Object, Set<Integer>> trimmed = new HashMap<>();

  /** The partitions' reply to a freeze. */
  SnapshotRequest.Frozen frozen = new SnapshotRequest.Frozen(Set.of(), List.of(), Set.of());

  /** Sees each request to a partition or store. One that it rejects times out. */
  Predicate<Object> admits = request -> true;

  boolean isDiskFull;
  boolean hasOlderNode;
  private SnapshotCoordinator coordinator;
  private int incarnation;

  InMemoryCoordinatorServices() {
    stores.put(STORE, SnapshotSet.NONE);
    stores.put(OTHER_STORE, SnapshotSet.NONE);
    coordinator = new SnapshotCoordinator(new VolumeId(new UUID(7, 7)), this, records, true);
  }

  /** Loses the coordinator's memory, timers and pending callbacks. */
  void restart() {
    incarnation++;
    coordinator = new SnapshotCoordinator(new VolumeId(new UUID(7, 7)), this, records, false);
    coordinator.begin();
  }

  void send(SnapshotRequest.ToCoordinator request) {
    events.after(LATENCY, () -> coordinator.handle(request));
  }

  <T> Result<T> ask(Function<ActorRef<Result<T>>, SnapshotRequest.ToCoordinator> request) {
    List<Result<T>> replies = new ArrayList<>();
    send(request.apply(SimActorRefs.to(replies::add)));
    events.runUntil(() -> !replies.isEmpty(), Duration.ofNanos(events.nanos()).plusSeconds(5));
    return replies.getFirst();
  }

  SnapshotCatalog catalog() {
    return SnapshotCatalog.decode(records);
  }

  private <T> ActorRef<Result<T>> replyTo(Consumer<Result<T>> answer) {
    return SimActorRefs.to(result -> schedule(LATENCY, () -> answer.accept(result)));
  }

  private <T> boolean timesOut(boolean isLost, Consumer<Result<T>> answer) {
    if (isLost) {
      schedule(Duration.ofSeconds(3), () -> answer.accept(Result.failed(Errno.EAGAIN, "no reply")));
    }
    return isLost;
  }

  @Override
  public <T> void askPartition(
      int partition,
      Function<ActorRef<Result<T>>, SnapshotRequest> request,
      Consumer<Result<T>> answer) {
    SnapshotRequest asked = request.apply(replyTo(answer));
    if (timesOut(!admits.test(asked), answer)) {
      return;
    }
    switch (asked) {
      case SnapshotRequest.Freeze r -> r.replyTo().tell(Result.ok(frozen));
      case SnapshotRequest.Thaw r -> r.replyTo().tell(Result.ok(Done.DONE));
      case SnapshotRequest.Install r -> {
        partitions.merge(
            partition,
            new SnapshotRecords.Installed(r.set(), r.informed()),
            (old, next) -> next.set().version() > old.set().version() ? next : old);
        r.replyTo().tell(Result.ok(Done.DONE));
      }
      case SnapshotRequest.Trim r ->
          r.replyTo()
              .tell(
                  Result.ok(
                      trim(
                          partition,
                          Objects.requireNonNull(partitions.get(partition)).set(),
                          r.removed(),
                          r.position())));
      default -> throw new AssertionError(asked);
    }
  }

  @Override
  public <T> void askReplica(
      OsdId store,
      long inode,
      Function<ActorRef<Result<T>>, ReplicaCommand> request,
      Consumer<Result<T>> answer) {
    StoreSnapshotRequest asked =
        ((ReplicaCommand.Snapshots) request.apply(replyTo(answer))).request();
    if (timesOut(offline.contains(store) || !admits.test(asked), answer)) {
      return;
    }
    switch (asked) {
      case StoreSnapshotRequest.Install r -> {
        stores.merge(store, r.set(), (old, next) -> next.version() > old.version() ? next : old);
        r.replyTo().tell(Result.ok(Done.DONE));
      }
      case StoreSnapshotRequest.Trim r ->
          r.replyTo()
              .tell(
                  Result.ok(
                      new StoreSnapshotRequest.Trimmed(
                          List.of(),
                          trim(
                              store,
                              Objects.requireNonNull(stores.get(store)),
                              r.removed(),
                              r.position()))));
      default -> throw new AssertionError(asked);
    }
  }

  /** Each trim has two pages. */
  private Optional<byte[]> trim(
      Object target, SnapshotSet set, int removed, Optional<byte[]> position) {
    assertThat(set.live()).doesNotContain(removed);
    assertThat(set.last()).isGreaterThanOrEqualTo(removed);
    if (position.isEmpty()) {
      return Optional.of(new byte[1]);
    }
    trimmed.computeIfAbsent(target, t -> new TreeSet<>()).add(removed);
    return Optional.empty();
  }

  @Override
  public void commit(Map<Integer, Optional<byte[]>> changes, Consumer<Result<Done>> answer) {
    if (!isDiskFull) {
      changes.forEach((number, value) -> records.compute(number, (n, old) -> value.orElse(null)));
    }
    replyTo(answer)
        .tell(isDiskFull ? Result.failed(Errno.ENOSPC, "the disk is full") : Result.ok(Done.DONE));
  }

  @Override
  public boolean mayStoreRegistrations() {
    return !hasOlderNode;
  }

  @Override
  public void schedule(Duration pause, Runnable action) {
    int owner = incarnation;
    events.after(
        pause,
        () -> {
          if (owner == incarnation) {
            action.run();
          }
        });
  }

  @Override
  public int partitions() {
    return PARTITIONS;
  }

  @Override
  public Set<OsdId> stores() {
    return new LinkedHashSet<>(stores.keySet());
  }

  @Override
  public boolean isOnline(OsdId store) {
    return stores.containsKey(store) && !offline.contains(store);
  }

  @Override
  public long millis() {
    return events.nanos() / 1_000_000;
  }

  @Override
  public Instant now() {
    return events.instant();
  }

  @Override
  public long random() {
    return events.random.nextLong();
  }

  @Override
  public boolean follows(SnapshotSafetyRule rule) {
    return true;
  }
}
