package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.lsm.Index;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.osd.store.BlockIndex;
import io.troupe.osd.store.Checkpoint;
import io.troupe.osd.store.Peer;
import io.troupe.osd.store.Records;
import io.troupe.osd.store.Space;
import io.troupe.osd.store.StoredCopy;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains this node's replica of a set, whichever member is master: it heals the replica, frees
 * unreferenced blocks, and reports its progress. One thread calls {@link #heal} and {@link
 * #reclaim}; the rest is thread-safe.
 */
public final class SetMember {
  private static final Logger LOG = LoggerFactory.getLogger(SetMember.class);

  /**
   * Bounds of a member.
   *
   * @param reserveBytes see {@link Space}
   * @param objectsAtOnce see {@link ObjectStore.Sizes}
   * @param recentObjects changed objects that are remembered; beyond them the index is scanned
   */
  public record Limits(long reserveBytes, int objectsAtOnce, int recentObjects) {}

  /**
   * Names a member.
   *
   * @param membership differs each time that the node joins the set
   */
  public record Id(OsdId set, NodeId node, String membership) {}

  private final Id id;
  private final LocalCopy local;
  private final Records records;
  private final Index objects;
  private final Peers peers;
  private final HealingPace pace;
  private final LongSupplier clock;
  private final StoredCopy stored;
  private final RecentObjects recent;
  private final Healer healer;
  private final Reclaimer reclaimer;
  private final AtomicReference<@Nullable Tenure> tenure = new AtomicReference<>();

  /**
   * Creates a member. All later changes of the records must pass {@link #applying}.
   *
   * @param clock in nanoseconds
   */
  public SetMember(
      Id id,
      LocalCopy local,
      Records applied,
      Copies copies,
      Limits limits,
      HealingPace pace,
      LongSupplier clock)
      throws IOException {
    this.id = id;
    this.local = local;
    this.records = watched(applied, () -> false);
    this.objects = applied.index(BlockIndex.OBJECTS);
    this.peers = new Peers(copies);
    this.pace = pace;
    this.clock = clock;
    this.stored =
        new StoredCopy(
            id.set(),
            records,
            local,
            new Space(local, limits.reserveBytes()),
            limits.objectsAtOnce(),
            new MemberRole());
    this.recent = new RecentObjects(limits.recentObjects());
    this.healer = new Healer(local, stored, recent, id.membership());
    this.reclaimer =
        new Reclaimer(id.node(), local, stored, bytes -> tenure().ifPresent(t -> t.counted(bytes)));
  }

  private final class MemberRole implements StoredCopy.Role {
    @Override
    public long storedBytes() {
      return stored.index().checkpoint().map(Checkpoint::bytes).orElse(0L);
    }

    @Override
    public List<Peer> peers() {
      Set<NodeId> knownToMaster = new HashSet<>();
      stored.index().checkpoint().ifPresent(c -> knownToMaster.addAll(c.returns().keySet()));
      knownToMaster.remove(id.node());
      return peers.list(knownToMaster);
    }

    @Override
    public long completeTo() {
      return healer.progress().completeTo();
    }

    @Override
    public boolean hasCurrentIndex() {
      return tenure().filter(Tenure::serves).isPresent();
    }
  }

  /** Must see each batch of the log before readers do. */
  public void applying(WriteBatch batch) {
    batch.visitPuts(objects, (key, value) -> recent.add(new BlockIndex.Entry(key, value)));
  }

  /** Heals for one burst, and returns the pause before the next; empty if nothing is left to do. */
  public Optional<Duration> heal() throws IOException {
    return paced(healer);
  }

  Optional<Duration> paced(Healer work) throws IOException {
    long begun = now();
    Healer.Burst burst = work.step(pace.burstBytes(begun), begun);
    if (!burst.hasMore() || burst.bytes() == 0) {
      return burst.hasMore() ? Optional.of(Duration.ZERO) : Optional.empty();
    }
    peers.refresh();
    if (peers.areBusy()) {
      pace.sourceIsBusy(now());
    }
    return Optional.of(pace.restAfter(burst.bytes(), begun, now()));
  }

  /** See {@link Reclaimer#step}. */
  public boolean reclaim() throws IOException {
    return reclaimer.step(now());
  }

  /** Reads the disk, so that a replaced directory is noticed. */
  public MemberReport report() throws IOException {
    local.probeAfterReadError();
    CopyState state = CopyState.of(local, local.incarnation());
    return new MemberReport(state, true, healer.progressOf(state), health(), pace.isBusy(now()));
  }

  /** Returns a report without disk access, for the master's own monitor. */
  MemberReport reportFromMemory() {
    CopyState state = new CopyState(0, local.incarnation(), 0, 0, true);
    return new MemberReport(state, true, healer.progress(), health(), false);
  }

  StorageHealth.State health() {
    return local.health().state(now());
  }

  /**
   * Wraps the records so that damage found by reads is reported.
   *
   * @param mayFailOver whether readers should retry, because another member can serve them
   */
  Records watched(Records unwatched, BooleanSupplier mayFailOver) {
    return new WatchedRecords(
        unwatched,
        e -> {
          indexDamaged(e);
          return mayFailOver.getAsBoolean()
              ? new StoreException(
                  StoreException.Kind.OVERLOADED, String.valueOf(e.getMessage()), e)
              : e;
        });
  }

  void indexDamaged(Exception cause) {
    if (local.health().indexDamaged(String.valueOf(cause.getMessage()))) {
      LOG.error(
          "set={} event=index-damaged cause=\"{}\" remedy=\"stop the node and run troupe lsm repair\"",
          id.set().set(),
          cause.getMessage());
    }
  }

  /** This node's time as master. */
  interface Tenure {
    boolean serves();

    /** The member has counted the referenced bytes of the set. */
    void counted(long bytes);
  }

  void serve(Tenure now) {
    tenure.set(now);
  }

  /** Releases the closed store, unless a new leadership has begun. */
  void served(Tenure ended) {
    tenure.compareAndSet(ended, null);
  }

  private Optional<Tenure> tenure() {
    return Optional.ofNullable(tenure.get());
  }

  public StoredCopy stored() {
    return stored;
  }

  public LocalCopy local() {
    return local;
  }

  Id id() {
    return id;
  }

  Records records() {
    return records;
  }

  long now() {
    return clock.getAsLong();
  }
}
