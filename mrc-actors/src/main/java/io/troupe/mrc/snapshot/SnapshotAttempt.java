package io.troupe.mrc.snapshot;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.volume.SnapshotRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * One attempt to take a snapshot. Clients flush, then hold their changes and flush again;
 * partitions freeze; stores and partitions install the new set; and all resume. The snapshot is
 * valid only if all confirm that they were still holding. Whoever holds for too long resumes by
 * itself, and so fails the attempt.
 *
 * <p>Later attempts allow longer holds, and finally leave out the clients and files that do not get
 * ready.
 */
final class SnapshotAttempt {
  /** The hold limit of each attempt. The first keeps a writer's pause below a second. */
  static final List<Long> HOLD_MILLIS = List.of(900L, 1_800L, 3_600L, 7_200L);

  /**
   * From this attempt on, counted from 0, a client that cannot flush and a file that waits for an
   * OSD are left out.
   */
  private static final int FIRST_LENIENT = 2;

  /**
   * Clients hold and flush; then partitions freeze, stores and partitions install, and clients
   * resume.
   */
  private static final int EXCHANGES_PER_HOLD = 6;

  private static final long FLUSH_MILLIS = 10_000;

  /** A store that takes longer counts as uninformed, and delays only the writes to it. */
  private static final long STORE_MILLIS = 200;

  /** How long the result waits for stores that a left-out client could still overwrite. */
  private static final long EXPOSED_STORE_MILLIS = 10_000;

  private static final long REINSTALL_MILLIS = 500;

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(50);
  private static final int MAX_LEFT_OUT = 16;

  /**
   * A snapshot that all participants have confirmed.
   *
   * @param moment when the clients were holding
   */
  record Taken(int number, Instant moment, InformedStores informed, List<String> leftOut) {}

  private enum Phase {
    FLUSHING,
    RESERVING,
    HOLDING,
    FREEZING,
    INSTALLING_STORES,
    INSTALLING_PARTITIONS,
    CONFIRMING,
    PROTECTING_STORES,
    ENDED
  }

  private final CoordinatorServices services;
  private final CatalogStore catalog;
  private final QuiesceTable clients;
  private final int tries;
  private final long holdMillis;
  private final Consumer<Result<Taken>> done;
  private final Map<QuiesceTable.ClientId, String> leftOut = new LinkedHashMap<>();

  /** The delegation holders that the partitions know, but that have never polled. */
  private final Set<Long> unknownHolders = new LinkedHashSet<>();

  private final List<String> unsettled = new ArrayList<>();

  /** The labels of the clients that hold their changes and have not confirmed that yet. */
  private final Map<QuiesceTable.ClientId, String> held = new LinkedHashMap<>();

  /** The clients that have heard which stores are uninformed. */
  private final Set<QuiesceTable.ClientId> aware = new HashSet<>();

  private final Set<OsdId> stores = new LinkedHashSet<>();
  private final Set<OsdId> awaitedStores = new HashSet<>();
  private final Set<OsdId> informedStores = new HashSet<>();
  private Phase phase = Phase.FLUSHING;
  private long deadline;
  private long reinstallMillis = Long.MIN_VALUE;
  private int number;
  private int partitionCount;
  private boolean hasThawed;
  private Instant moment;
  private InformedStores informed;

  /**
   * Prepares an attempt.
   *
   * @param tries the number of earlier attempts for the same request
   */
  SnapshotAttempt(
      CoordinatorServices services,
      CatalogStore catalog,
      QuiesceTable clients,
      int tries,
      Consumer<Result<Taken>> done) {
    this.services = services;
    this.catalog = catalog;
    this.clients = clients;
    this.tries = tries;
    Duration hold =
        services
            .longestDistance()
            .extend(Duration.ofMillis(HOLD_MILLIS.get(tries)), EXCHANGES_PER_HOLD);
    this.holdMillis = Math.min(hold.toMillis(), HOLD_MILLIS.getLast());
    this.done = done;
    this.moment = services.now();
    this.informed = catalog.get().installed().informed();
  }

  void begin() {
    enter(Phase.FLUSHING, FLUSH_MILLIS);
    clients.announce(QuiesceStep.Action.FLUSH, 0, informed);
    checkPeriodically();
  }

  private void checkPeriodically() {
    check();
    if (phase != Phase.ENDED) {
      services.schedule(CHECK_INTERVAL, this::checkPeriodically);
    }
  }

  private void enter(Phase next, long limitMillis) {
    phase = next;
    deadline = services.millis() + limitMillis;
  }

  private boolean isLate() {
    return services.millis() >= deadline;
  }

  private boolean isLastTry() {
    return tries == HOLD_MILLIS.size() - 1;
  }

  /** Continues if the current phase is over. Call it whenever a client has polled. */
  void check() {
    switch (phase) {
      case FLUSHING -> {
        if (haveClientsFlushed(tries >= FIRST_LENIENT)) {
          reserve();
        }
      }
      case HOLDING -> {
        if (haveClientsFlushed(isLastTry())) {
          freeze();
        }
      }
      case INSTALLING_STORES -> {
        if (awaitedStores.isEmpty() || isLate()) {
          installInPartitions();
        }
      }
      case CONFIRMING -> confirm();
      case PROTECTING_STORES -> protectExposedStores();
      case FREEZING, INSTALLING_PARTITIONS -> {
        if (isLate()) {
          fail("a metadata partition does not answer");
        }
      }
      case RESERVING, ENDED -> {}
    }
  }

  private boolean haveClientsFlushed(boolean mayLeaveOut) {
    boolean haveAll = true;
    for (QuiesceTable.Status client : clients.statuses()) {
      if (leftOut.containsKey(client.id())
          || client.outcome().filter(o -> o instanceof Result.Ok<Done>).isPresent()) {
        continue;
      }
      if (client.isSilent()) {
        leftOut.put(client.id(), client.label() + " (does not respond)");
      } else if (client.outcome().isEmpty() && !isLate()) {
        haveAll = false;
      } else {
        String cause =
            client.outcome().orElse(null) instanceof Result.Failed<Done> f
                ? "cannot flush: " + QuiesceTable.shortened(f.detail())
                : "flushes too slowly";
        if (!mayLeaveOut) {
          fail("client " + client.label() + " " + cause);
          return false;
        }
        leftOut.put(client.id(), client.label() + " (" + cause + ")");
      }
    }
    return haveAll;
  }

  /** The number is durable before anybody hears of it, so that it is never used twice. */
  private void reserve() {
    phase = Phase.RESERVING;
    catalog.update(
        SnapshotCatalog::withPending,
        result -> {
          if (result instanceof Result.Failed<Done> f) {
            end(f.as());
            return;
          }
          number = catalog.get().pending();
          informed = catalog.get().installed().informed();
          enter(Phase.HOLDING, holdMillis * 2 / 3);
          clients.announce(QuiesceStep.Action.HOLD, holdMillis, informed);
          check();
        });
  }

  private <T> void askAllPartitions(
      Function<ActorRef<Result<T>>, SnapshotRequest> request, Consumer<List<T>> next) {
    Phase asking = phase;
    List<T> replies = new ArrayList<>();
    for (int i = 0; i < partitionCount; i++) {
      int partition = i;
      services.askPartition(
          partition,
          request,
          result -> {
            if (phase != asking) {
              return;
            }
            if (result instanceof Result.Failed<T> f) {
              fail("metadata partition " + partition + ": " + f.detail());
            } else if (replies.add(result.orThrow()) && replies.size() == partitionCount) {
              next.accept(replies);
            }
          });
    }
  }

  private void freeze() {
    partitionCount = services.partitions();
    clients.statuses().stream()
        .filter(client -> !leftOut.containsKey(client.id()))
        .forEach(client -> held.put(client.id(), client.label()));
    enter(Phase.FREEZING, holdMillis);
    moment = services.now();
    Set<Long> flushed =
        held.keySet().stream()
            .map(QuiesceTable.ClientId::holder)
            .collect(Collectors.toUnmodifiableSet());
    this.<SnapshotRequest.Frozen>askAllPartitions(
        r -> new SnapshotRequest.Freeze(number, holdMillis, holdMillis / 4, flushed, r),
        this::installInStores);
  }

  private void installInStores(List<SnapshotRequest.Frozen> partitions) {
    stores.addAll(services.stores());
    Set<Long> accountedFor = new HashSet<>(clients.departedHolders());
    leftOut.keySet().forEach(id -> accountedFor.add(id.holder()));
    for (SnapshotRequest.Frozen frozen : partitions) {
      frozen.stores().stream().sorted(Comparator.comparing(OsdId::uuid)).forEach(stores::add);
      frozen.holders().stream()
          .sorted()
          .filter(id -> !accountedFor.contains(id))
          .forEach(unknownHolders::add);
      frozen.unsettled().forEach(inode -> unsettled.add("inode " + inode + " (waits for an OSD)"));
    }
    if (!unsettled.isEmpty() && tries < FIRST_LENIENT) {
      fail(unsettled.getFirst());
      return;
    }
    // The distributor would not wait for a store that is missing from this node's view.
    if (!services.stores().containsAll(stores) && !isLastTry()) {
      fail("the MRCs do not know the same OSDs yet");
      return;
    }
    enter(
        Phase.INSTALLING_STORES,
        services.longestDistance().extend(Duration.ofMillis(STORE_MILLIS), 2).toMillis());
    stores.stream().filter(services::isOnline).forEach(awaitedStores::add);
    stores.stream()
        .filter(awaitedStores::contains)
        .toList()
        .forEach(store -> installInStore(store, true));
    check();
  }

  private void installInStore(OsdId store, boolean isBeingTaken) {
    SnapshotSet set = catalog.get().set();
    services.<Done>askStore(
        store,
        r -> new StoreSnapshotRequest.Install(set, isBeingTaken, r),
        result -> {
          awaitedStores.remove(store);
          if (result instanceof Result.Ok<Done>) {
            informedStores.add(store);
          }
          check();
        });
  }

  private InformedStores informedSoFar() {
    return informedStores.containsAll(stores)
        ? InformedStores.ALL
        : new InformedStores(false, informedStores);
  }

  private void installInPartitions() {
    informed = informedSoFar();
    enter(Phase.INSTALLING_PARTITIONS, holdMillis);
    SnapshotSet set = catalog.get().set();
    InformedStores stored = informed;
    this.<Done>askAllPartitions(
        r -> new SnapshotRequest.Install(set, stored, r), installed -> release());
  }

  private void release() {
    if (services.partitions() != partitionCount) {
      fail("metadata partitions were added meanwhile");
      return;
    }
    for (QuiesceTable.Status client : clients.statuses()) {
      if (held.containsKey(client.id()) || leftOut.containsKey(client.id())) {
        continue;
      }
      if (client.hasChanged()) {
        if (!isLastTry()) {
          fail("client " + client.label() + " has reconnected meanwhile");
          return;
        }
        leftOut.put(client.id(), client.label() + " (has just reconnected)");
      } else if (!informed.areAll() && client.wasSentStep()) {
        // This new client is holding, and must hear of the uninformed stores before it resumes.
        held.put(client.id(), client.label());
      }
    }
    enter(Phase.CONFIRMING, holdMillis);
    clients.announce(QuiesceStep.Action.RUN, 0, informed);
    this.<Done>askAllPartitions(
        r -> new SnapshotRequest.Thaw(number, r),
        thawed -> {
          hasThawed = true;
          check();
        });
  }

  private void confirm() {
    if (!services.follows(SnapshotSafetyRule.CONFIRM_HOLDS)) {
      held.clear();
    }
    if (isLastTry()) {
      leaveOutUnconfirmed();
    } else {
      failIfUnconfirmed();
    }
    if (phase == Phase.CONFIRMING && hasThawed && held.isEmpty()) {
      enter(Phase.PROTECTING_STORES, EXPOSED_STORE_MILLIS);
      protectExposedStores();
    } else if (isLate()) {
      fail("a client or metadata partition did not confirm the snapshot in time");
    }
  }

  /**
   * A left-out client that has not heard which stores are uninformed goes on writing to them, and
   * they do not preserve what it overwrites. The snapshot is therefore complete only once those
   * stores have the new set. If one of them does not get it, the snapshot says so.
   */
  private void protectExposedStores() {
    List<QuiesceTable.Status> unaware = unawareClients();
    List<OsdId> exposed =
        unaware.isEmpty() && areUnknownHoldersAware()
            ? List.of()
            : stores.stream().filter(store -> !informedStores.contains(store)).toList();
    List<OsdId> online = exposed.stream().filter(services::isOnline).toList();
    boolean isAnswerExpected =
        !online.isEmpty() || unaware.stream().anyMatch(client -> !client.isSilent());
    if (exposed.isEmpty() || !isAnswerExpected || isLate()) {
      List<String> labels = Stream.concat(leftOutLabels().stream(), exposure(exposed)).toList();
      end(Result.ok(new Taken(number, moment, informedSoFar(), labels)));
    } else {
      allowWritesToInformedStores();
      repeatInstall(online);
    }
  }

  /** Adds the clients that have answered to {@link #aware}, and returns the left-out others. */
  private List<QuiesceTable.Status> unawareClients() {
    List<QuiesceTable.Status> unaware = new ArrayList<>();
    for (QuiesceTable.Status client : clients.statuses()) {
      if (client.outcome().isPresent()) {
        aware.add(client.id());
      } else if (leftOut.containsKey(client.id()) && !aware.contains(client.id())) {
        unaware.add(client);
      }
    }
    return unaware;
  }

  private boolean areUnknownHoldersAware() {
    return aware.stream()
        .map(QuiesceTable.ClientId::holder)
        .collect(Collectors.toSet())
        .containsAll(unknownHolders);
  }

  private void allowWritesToInformedStores() {
    InformedStores writable = informedSoFar();
    if (!writable.equals(clients.step().informed())) {
      clients.announce(QuiesceStep.Action.RUN, 0, writable);
    }
  }

  private void repeatInstall(List<OsdId> targets) {
    if (services.millis() >= reinstallMillis) {
      reinstallMillis = services.millis() + REINSTALL_MILLIS;
      targets.forEach(store -> installInStore(store, false));
    }
  }

  private static Stream<String> exposure(List<OsdId> exposed) {
    String others = exposed.size() > 1 ? " and " + (exposed.size() - 1) + " more" : "";
    return exposed.stream()
        .limit(1)
        .map(first -> "OSD " + first + others + " (may include later changes of left-out clients)");
  }

  /**
   * Removes the clients that have answered from {@link #held}, and returns those that resumed too
   * early.
   */
  private List<QuiesceTable.Status> takeAnswers() {
    List<QuiesceTable.Status> early = new ArrayList<>();
    for (QuiesceTable.Status client : clients.statuses()) {
      if (client.outcome().isPresent()
          && held.remove(client.id()) != null
          && client.outcome().get() instanceof Result.Failed<Done>) {
        early.add(client);
      }
    }
    return early;
  }

  private void failIfUnconfirmed() {
    takeAnswers().stream()
        .findFirst()
        .ifPresent(
            client -> fail("the snapshot took longer than client " + client.label() + " may wait"));
    // A client that has closed the volume may have resumed by itself before that.
    held.keySet().stream()
        .filter(clients::hasLeft)
        .findFirst()
        .ifPresent(id -> fail("client " + held.get(id) + " closed the volume during the snapshot"));
  }

  /**
   * The last attempt fails for no client, or a single one could prevent all snapshots of its
   * volume.
   */
  private void leaveOutUnconfirmed() {
    takeAnswers()
        .forEach(client -> leftOut.put(client.id(), client.label() + " (has resumed too early)"));
    for (QuiesceTable.ClientId id : List.copyOf(held.keySet())) {
      if (isLate() || clients.hasLeft(id)) {
        leftOut.put(id, held.remove(id) + " (has not confirmed its pause)");
      }
    }
  }

  private List<String> leftOutLabels() {
    List<String> all =
        Stream.of(
                leftOut.values().stream(),
                unknownHolders.stream()
                    .map(
                        id ->
                            "mount "
                                + Long.toHexString(id)
                                + " (unreachable, or of an older release)"),
                unsettled.stream())
            .flatMap(labels -> labels)
            .toList();
    return all.size() <= MAX_LEFT_OUT
        ? all
        : Stream.concat(
                all.stream().limit(MAX_LEFT_OUT), Stream.of((all.size() - MAX_LEFT_OUT) + " more"))
            .toList();
  }

  private void fail(String cause) {
    end(Result.failed(Errno.EAGAIN, cause));
  }

  private void end(Result<Taken> result) {
    if (phase == Phase.ENDED) {
      return;
    }
    phase = Phase.ENDED;
    if (result instanceof Result.Failed<Taken>) {
      clients.announce(QuiesceStep.Action.RUN, 0, catalog.get().installed().informed());
      for (int partition = 0; number != 0 && partition < services.partitions(); partition++) {
        services.<Done>askPartition(
            partition, r -> new SnapshotRequest.Thaw(number, r), ignored -> {});
      }
    }
    done.accept(result);
  }
}
