package io.troupe.osd.migration;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.time.Backoff;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.IndexedFiles;
import io.troupe.osd.store.IndexedFiles.IndexedFile;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates files out of the oversized replica sets that an OSD serves, and its unreplicated files
 * to emptier disks. Each store's index is read in a cycle, of which a round takes the next part.
 * Rounds must not overlap; {@link #isMoving} is thread-safe.
 */
public final class FileBalancer {
  private static final Logger LOG = LoggerFactory.getLogger(FileBalancer.class);

  /** Per store and round. Further files would probably stay for the same cause. */
  private static final int MAX_FAILURES = 32;

  /** A store with nothing to move spends at most 1 % of the time on finding that out. */
  private static final int REST_PER_SCAN_TIME = 100;

  /** After rounds in which no request moved a file. Each request costs an MRC a placement. */
  private static final Backoff REFUSAL_BACKOFF =
      new Backoff(DiskBalance.ROUND, Duration.ofMinutes(2));

  /** A larger file keeps a disk busy alone. */
  private static final long MAX_CONCURRENT_FILE_BYTES = 16 << 20;

  private static final long LOG_INTERVAL_NANOS = Duration.ofMinutes(10).toNanos();

  /** An object store that the OSD serves. */
  public record ServedStore(OsdId id, long bytes, IndexedFiles files) {}

  /** The OSD and its cluster. Each call returns within seconds. */
  public interface Environment {
    ClusterView view();

    List<ServedStore> stores();

    /** Selects the OSDs on which a volume may have unreplicated files. */
    Predicate<NodeId> allowedOsds(VolumeId volume);

    /** Whether a cache has pinned the file, or does not say. A migration would void the pin. */
    boolean mayBePinned(FileId file);

    /** Sends a {@link io.troupe.actors.file.FileCommand.Rebalance}. */
    Result<ReplicasStatus> move(IndexedFile file, OsdId from, Optional<OsdId> to)
        throws InterruptedException;

    boolean servesClients();

    boolean rebuildsShards();

    boolean isStopping();

    long nanos();
  }

  /** Selects one round's files of a store. */
  private interface Selection {
    boolean wantsMore();

    Optional<FileMover.Request> select(IndexedFile file);
  }

  /** What one round leaves for the next. */
  private final class Progress {
    Optional<FileId> last = Optional.empty();
    long dueNanos = environment.nanos();
    Backoff pause = REFUSAL_BACKOFF;
    boolean isRepair;
  }

  private final Environment environment;
  private final RandomGenerator random;
  private final SetShrinkPlanner shrinkPlanner = new SetShrinkPlanner();
  private final Map<OsdId, Progress> progress = new HashMap<>();
  private final Set<FileId> moving = ConcurrentHashMap.newKeySet();
  private long nextLogNanos;

  public FileBalancer(Environment environment, RandomGenerator random) {
    this.environment = environment;
    this.random = random;
    this.nextLogNanos = environment.nanos();
  }

  /** Whether a file's migration is one that should yield to clients. */
  public boolean isMoving(FileId file) {
    return moving.contains(file);
  }

  /** Moves files for about one {@link DiskBalance#ROUND} per store, and waits for them. */
  public void round() throws InterruptedException {
    if (!ClusterFeature.BALANCING.isEnabled(environment.view())) {
      return;
    }
    List<ServedStore> stores = environment.stores();
    progress.keySet().retainAll(stores.stream().map(ServedStore::id).toList());
    for (ServedStore store : stores) {
      ClusterView view = environment.view();
      Optional<ReplicaSet> set = store.id().isSet() ? view.set(store.id().set()) : Optional.empty();
      try {
        if (set.isPresent()) {
          move(store, shrink(view, set.get(), store), SetShrinkPlanner.isDegraded(view, set.get()));
        } else if (!store.id().isSet()) {
          move(store, balance(view, store), false);
        }
      } catch (StoreException e) {
        logFailure(store, String.valueOf(e.getMessage()));
      }
    }
  }

  private Selection balance(ClusterView view, ServedStore store) {
    NodeId self = store.id().node();
    DiskBalance balance = DiskBalance.forFiles(DiskBalance.availableDisks(view), random.nextLong());
    Map<VolumeId, Predicate<NodeId>> allowedByVolume = new HashMap<>();
    return new Selection() {
      @Override
      public boolean wantsMore() {
        return balance.isSource(self, store.bytes());
      }

      @Override
      public Optional<FileMover.Request> select(IndexedFile file) {
        Predicate<NodeId> allowed =
            allowedByVolume.computeIfAbsent(file.id().volume(), environment::allowedOsds);
        // Only troupe replicas set applies a changed policy to existing files.
        return allowed.test(self)
            ? balance
                .plan(self, file.bytes(), allowed)
                .map(to -> () -> environment.move(file, store.id(), Optional.of(OsdId.of(to))))
            : Optional.empty();
      }
    };
  }

  private Selection shrink(ClusterView view, ReplicaSet set, ServedStore store) {
    long bound = new ReplicaSetBound(view).bytes(set);
    return new Selection() {
      // Limited, so that the view shows a target as full before it is oversized itself.
      private long leftBytes =
          Math.min(bound / 2, shrinkPlanner.excessBytes(view, set, store.bytes()));

      @Override
      public boolean wantsMore() {
        return leftBytes > 0;
      }

      @Override
      public Optional<FileMover.Request> select(IndexedFile file) {
        leftBytes -= file.bytes();
        return Optional.of(() -> environment.move(file, store.id(), Optional.empty()));
      }
    };
  }

  /** A repair restores redundancy, so it goes before pins and does not wait for other repairs. */
  private void move(ServedStore store, Selection selection, boolean isRepair)
      throws InterruptedException {
    Progress at = progress.computeIfAbsent(store.id(), _ -> new Progress());
    long startNanos = environment.nanos();
    if (isRepair && !at.isRepair) {
      at.dueNanos = startNanos;
      at.pause = REFUSAL_BACKOFF;
    }
    at.isRepair = isRepair;
    if (!selection.wantsMore()
        || startNanos - at.dueNanos < 0
        || (!isRepair && environment.rebuildsShards())) {
      return;
    }
    AtomicInteger failures = new AtomicInteger();
    Deque<IndexedFile> page = new ArrayDeque<>();
    boolean hasSelected = false;
    AtomicBoolean hasMoved = new AtomicBoolean();
    try (FileMover mover =
        new FileMover(FileMover.MAX_IDLE_POLLS, () -> !environment.isStopping())) {
      while (selection.wantsMore()
          && failures.get() < MAX_FAILURES
          && !environment.isStopping()
          && environment.nanos() - startNanos < DiskBalance.ROUND.toNanos()) {
        if (page.isEmpty() && !page.addAll(store.files().after(at.last))) {
          at.last = Optional.empty();
          break;
        }
        IndexedFile file = page.remove();
        at.last = Optional.of(file.id());
        Optional<FileMover.Request> request =
            file.bytes() == 0 ? Optional.empty() : selection.select(file);
        if (request.isPresent() && (isRepair || !environment.mayBePinned(file.id().whole()))) {
          hasSelected = true;
          moving.add(file.id());
          mover.start(
              request.get(),
              result -> {
                moving.remove(file.id());
                if (result instanceof Result.Failed<Boolean> f) {
                  failures.incrementAndGet();
                  logFailure(store, "file " + file.id() + ": " + f.detail());
                } else if (result.orThrow()) {
                  hasMoved.set(true);
                }
              });
          if (file.bytes() > MAX_CONCURRENT_FILE_BYTES || environment.servesClients()) {
            mover.awaitAll();
          }
        }
      }
    }
    if (!hasSelected) {
      at.dueNanos = startNanos + REST_PER_SCAN_TIME * (environment.nanos() - startNanos);
    } else if (hasMoved.get()) {
      at.pause = REFUSAL_BACKOFF;
    } else {
      at.dueNanos = startNanos + at.pause.delay().toNanos();
      at.pause = at.pause.next();
    }
  }

  private synchronized void logFailure(ServedStore store, String cause) {
    if (environment.nanos() - nextLogNanos >= 0 && !environment.isStopping()) {
      nextLogNanos = environment.nanos() + LOG_INTERVAL_NANOS;
      LOG.info("osd={} event=not-balanced cause=\"{}\"", store.id(), cause);
    }
  }
}
