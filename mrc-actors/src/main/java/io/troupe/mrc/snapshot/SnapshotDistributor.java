package io.troupe.mrc.snapshot;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.mrc.namespace.SnapshotRecords.Installed;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Brings every partition and store up to the catalog's set, and then has each of them free what
 * removed snapshots have left behind. A target has one request in flight; after a failure the next
 * {@link #advance} tries again.
 */
final class SnapshotDistributor {
  /** A store that has lost its set with a part of its index gets it back after this time. */
  private static final long REINSTALL_MILLIS = 60_000;

  private static final long RETRY_MILLIS = 400;

  /**
   * The trimming of a run of removed snapshots.
   *
   * @param end where the run ends. It changes when a neighbour is removed, and the work then starts
   *     again
   */
  private record Trim(int removed, int end) {
    static Trim of(int removed, SnapshotSet set) {
      return new Trim(removed, Math.min(set.oldestAfter(removed), set.last() + 1));
    }
  }

  /** A partition or a store. */
  private abstract class Target {
    SnapshotSet acknowledged = SnapshotSet.NONE;
    final Set<Trim> trimmed = new HashSet<>();
    long installedMillis;
    long pausedUntilMillis = Long.MIN_VALUE;
    boolean isBusy;

    abstract void install(Installed installed, Consumer<Result<Done>> answer);

    abstract boolean isReinstallDue();

    /** Answers with the position of the next page. */
    abstract void trimPage(
        int removed, Optional<byte[]> position, Consumer<Result<Optional<byte[]>>> answer);

    void advance() {
      SnapshotCatalog now = catalog.get();
      if (isBusy || now.pending() != 0 || services.millis() < pausedUntilMillis) {
        return;
      }
      if (acknowledged.version() < now.set().version()
          || (now.set().newest() != 0 && isReinstallDue())) {
        isBusy = true;
        install(
            now.installed(),
            result -> {
              if (result instanceof Result.Ok<Done>) {
                acknowledged = now.set();
                installedMillis = services.millis();
              }
              ended(result);
            });
      } else {
        List<Trim> due = trims(now);
        trimmed.retainAll(due);
        due.stream()
            .filter(t -> !trimmed.contains(t))
            .findFirst()
            .ifPresent(
                t -> {
                  isBusy = true;
                  trim(t, Optional.empty());
                });
      }
    }

    private void trim(Trim trim, Optional<byte[]> position) {
      trimPage(
          trim.removed(),
          position,
          result -> {
            if (result instanceof Result.Ok<Optional<byte[]>>(Optional<byte[]> next)) {
              if (next.isPresent()) {
                refreshThenTrim(trim, next);
                return;
              }
              trimmed.add(trim);
            }
            ended(result);
          });
    }

    /** Trimming may take hours, and a store that has missed a snapshot must not wait for that. */
    private void refreshThenTrim(Trim trim, Optional<byte[]> position) {
      SnapshotCatalog now = catalog.get();
      if (now.pending() != 0 || acknowledged.version() >= now.set().version()) {
        trim(trim, position);
        return;
      }
      install(
          now.installed(),
          result -> {
            if (result instanceof Result.Ok<Done>) {
              acknowledged = now.set();
              recordProgress();
            }
            trim(trim, position);
          });
    }

    private void ended(Result<?> result) {
      isBusy = false;
      if (result instanceof Result.Failed<?>) {
        pausedUntilMillis = services.millis() + RETRY_MILLIS;
      } else {
        recordProgress();
        advance();
      }
    }
  }

  private final class PartitionTarget extends Target {
    private final int number;

    PartitionTarget(int number) {
      this.number = number;
    }

    /** A partition never loses its set, and a periodic request would prevent its passivation. */
    @Override
    boolean isReinstallDue() {
      return false;
    }

    @Override
    void install(Installed installed, Consumer<Result<Done>> answer) {
      services.askPartition(
          number,
          r -> new SnapshotRequest.Install(installed.set(), installed.informed(), r),
          answer);
    }

    @Override
    void trimPage(
        int removed, Optional<byte[]> position, Consumer<Result<Optional<byte[]>>> answer) {
      services.askPartition(number, r -> new SnapshotRequest.Trim(removed, position, r), answer);
    }
  }

  private final class StoreTarget extends Target {
    private final OsdId store;

    StoreTarget(OsdId store) {
      this.store = store;
    }

    @Override
    boolean isReinstallDue() {
      return services.millis() - installedMillis > REINSTALL_MILLIS;
    }

    @Override
    void install(Installed installed, Consumer<Result<Done>> answer) {
      services.askStore(
          store, r -> new StoreSnapshotRequest.Install(installed.set(), false, r), answer);
    }

    @Override
    void trimPage(
        int removed, Optional<byte[]> position, Consumer<Result<Optional<byte[]>>> answer) {
      services.<StoreSnapshotRequest.Trimmed>askStore(
          store,
          r -> new StoreSnapshotRequest.Trim(removed, position, r),
          result -> {
            if (result
                    instanceof
                    Result.Ok<StoreSnapshotRequest.Trimmed>(StoreSnapshotRequest.Trimmed page)
                && !page.busy().isEmpty()) {
              trimBusyFiles(page, answer);
            } else {
              answer.accept(result.map(StoreSnapshotRequest.Trimmed::next));
            }
          });
    }

    private void trimBusyFiles(
        StoreSnapshotRequest.Trimmed page, Consumer<Result<Optional<byte[]>>> answer) {
      List<Result<Done>> replies = new ArrayList<>();
      for (StoreSnapshotRequest.FileVersions file : page.busy()) {
        services.<Done>askReplica(
            store,
            file.inode(),
            r -> new ReplicaCommand.TrimVersions(file.snapshot(), file.objects(), r),
            reply -> {
              if (replies.add(reply) && replies.size() == page.busy().size()) {
                answer.accept(
                    replies.stream()
                        .filter(r -> r instanceof Result.Failed<Done>)
                        .findAny()
                        .orElse(reply)
                        .map(done -> page.next()));
              }
            });
      }
    }
  }

  private final CoordinatorServices services;
  private final CatalogStore catalog;
  private final List<Target> partitions = new ArrayList<>();
  private final Map<OsdId, Target> stores = new LinkedHashMap<>();

  SnapshotDistributor(CoordinatorServices services, CatalogStore catalog) {
    this.services = services;
    this.catalog = catalog;
  }

  private static List<Trim> trims(SnapshotCatalog of) {
    return of.removing().stream().map(n -> Trim.of(n, of.set())).toList();
  }

  /** Sends what is due. Call it after each change of the catalog, and periodically. */
  void advance() {
    if (catalog.get().set().version() == 0) {
      return;
    }
    while (partitions.size() < services.partitions()) {
      partitions.add(new PartitionTarget(partitions.size()));
    }
    Set<OsdId> all = services.stores();
    stores.keySet().retainAll(all);
    all.forEach(store -> stores.computeIfAbsent(store, StoreTarget::new));
    partitions.forEach(Target::advance);
    List.copyOf(stores.entrySet()).stream()
        .filter(e -> services.isOnline(e.getKey()))
        .forEach(e -> e.getValue().advance());
    recordProgress();
  }

  /** Commits one piece of progress, if there is any. */
  private void recordProgress() {
    SnapshotCatalog now = catalog.get();
    if (now.pending() != 0 || !catalog.isIdle()) {
      return;
    }
    InformedStores informed = informed(now);
    if (!informed.equals(now.installed().informed())) {
      catalog.update(c -> c.withInformed(informed), result -> {});
      return;
    }
    trims(now).stream()
        .filter(
            t ->
                Stream.concat(partitions.stream(), stores.values().stream())
                    .allMatch(target -> target.trimmed.contains(t)))
        .findFirst()
        .ifPresent(t -> catalog.update(c -> c.withTrimmed(t.removed()), result -> {}));
  }

  private InformedStores informed(SnapshotCatalog now) {
    InformedStores before = now.installed().informed();
    if (before.areAll()) {
      return before;
    }
    Set<OsdId> informed = new HashSet<>(before.stores());
    stores.forEach(
        (store, target) -> {
          if (target.acknowledged.last() >= now.set().newest()) {
            informed.add(store);
          }
        });
    return informed.containsAll(services.stores())
        ? InformedStores.ALL
        : new InformedStores(false, informed);
  }
}
