package io.troupe.gateway.session;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.session.SessionLease;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.BackgroundExceptionHandler;
import io.troupe.gateway.io.ProcessIdentity;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.MrcSyncedClock;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Renews a client's durable session with the partitions that it uses. Each renewal is a lease: no
 * lock is revoked while it lasts. A reply with a new epoch counts only after the client has
 * verified which of its locks the partition has kept.
 *
 * <p>Confined to the gateway actor, except for {@link #hostedBy}, {@link #name}, {@link
 * #isDurable()}, {@link #isResuming()} and {@link #epoch}, which FUSE threads and the builders of
 * requests call.
 */
public final class SessionLeaseRenewer {
  /** Matches no epoch of a partition, since those are odd, and 0 means "no session". */
  private static final long NO_EPOCH = -2;

  /**
   * The number of renewals after the last close, so that the client reports its state again to an
   * MRC that has lost that close.
   */
  private static final int IDLE_RENEWALS = 30;

  /** Ordinary jitter of the clocks stays below this. */
  private static final long MAX_SUSPENDED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The client's opens and locks. */
  public interface State {
    ActorRef<SessionEvent> actor();

    /** Stops granting locks locally, and returns the files that may have some. */
    List<Long> suspendLocks(PartitionId partition);

    void revoked(long inode);

    /** See {@link SessionLease#isLate}. */
    void mayHaveBeenClosed(PartitionId partition);

    void report(PartitionId partition, PartitionServerIncarnation incarnation);

    boolean hasReported(PartitionId partition);
  }

  /** A reply, and when its request was sent. The wall clock also runs while the machine sleeps. */
  private record Reply(SessionLease lease, long sentNanos, long sentAwakeNanos, long sentMillis) {}

  /** Only the one renewal in flight changes the epoch and the lease. */
  private static final class Partition {
    final PartitionId id;
    volatile long epoch = NO_EPOCH;
    Optional<Reply> last = Optional.empty();

    /** The locks were granted without a durable session, so the MRC has no records to verify. */
    boolean isAdopting;

    boolean isUsed;
    boolean wasIdle = true;
    int renewalsLeft;
    Optional<CompletableFuture<Result<PartitionServerIncarnation>>> inFlight = Optional.empty();

    Partition(PartitionId id) {
      this.id = id;
    }
  }

  private final VolumeId volume;
  private final long holder;
  private final ClusterRpcClient cluster;
  private final Timer timer;
  private final Clock clock;
  private final MrcSyncedClock mrcSyncedClock;
  private final Supplier<State> state;
  private final Map<Integer, Partition> partitions = new ConcurrentHashMap<>();
  private volatile Optional<NodeProcess> host = Optional.empty();
  private volatile boolean isDurable;
  private volatile boolean isResuming;
  private boolean hasEnded;

  /** The UUID; empty until it is first needed. */
  private volatile String id = "";

  public SessionLeaseRenewer(
      VolumeId volume,
      long holder,
      ClusterRpcClient cluster,
      Timer timer,
      Clock clock,
      MrcSyncedClock mrcSyncedClock,
      Supplier<State> state) {
    this.volume = volume;
    this.holder = holder;
    this.cluster = cluster;
    this.timer = timer;
    this.clock = clock;
    this.mrcSyncedClock = mrcSyncedClock;
    this.state = state;
  }

  // ---- identity

  /** The client runs inside that node. Call before the first open. */
  public void hostedBy(NodeProcess node) {
    host = Optional.of(node);
  }

  /** False while a node runs an earlier release; the session then ends with its actor. */
  public boolean isDurable() {
    if (!isDurable && ClusterFeature.RESILIENCE.isEnabled(cluster.view())) {
      isDurable = true;
    }
    return isDurable;
  }

  /** The UUID of a durable session, otherwise the name of its actor. */
  public String name() {
    if (!id.isEmpty()) {
      return id;
    }
    String actor = state.get().actor().path().name();
    return isDurable() ? nameOnce(uuidOf(actor)) : actor;
  }

  private synchronized String nameOnce(String uuid) {
    if (id.isEmpty()) {
      id = uuid;
    }
    return id;
  }

  /**
   * Derives the UUID from the name, so that a successor finds a session that became durable after
   * its name was last saved.
   */
  private static String uuidOf(String name) {
    return isUuid(name)
        ? name
        : UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).toString();
  }

  /** Whether a {@link #name} is that of a durable session. */
  public static boolean isUuid(String name) {
    return name.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
  }

  /** Continues the session of a dead process, whose state stays reserved until {@link #resumed}. */
  public void resume(String name, List<PartitionId> all) {
    isResuming = true;
    if (!isUuid(name)) {
      all.forEach(this::usedWithoutSession);
    }
    if (isDurable()) {
      id = uuidOf(name);
      all.forEach(this::renew);
    }
  }

  public void resumed() {
    isResuming = false;
  }

  public boolean isResuming() {
    return isResuming;
  }

  /** The partition may grant locks that the session has to adopt when it becomes durable. */
  public void usedWithoutSession(PartitionId partition) {
    of(partition.number()).isAdopting = true;
  }

  /** Stops renewing, and returns the partitions to notify. A failed takeover ends nothing. */
  public List<PartitionId> end() {
    hasEnded = true;
    return isDurable && !isResuming
        ? partitions.values().stream().map(p -> p.id).toList()
        : List.of();
  }

  // ---- leases

  private Partition of(int number) {
    Partition existing = partitions.get(number);
    return existing != null
        ? existing
        : partitions.computeIfAbsent(number, n -> new Partition(new PartitionId(volume, n)));
  }

  /** Returns the session epoch that lock requests carry. */
  public long epoch(PartitionId partition) {
    return isDurable() ? of(partition.number()).epoch : 0;
  }

  /** For how long no lock on the file can be revoked; not positive if that may have happened. */
  public long remainingNanos(long inode) {
    if (!isDurable()) {
      return Long.MAX_VALUE;
    }
    Optional<Reply> last = of(PartitionId.numberOf(inode)).last;
    if (last.isEmpty() || hasEnded) {
      return 0;
    }
    Reply r = last.get();
    long age =
        Math.max(
            timer.nanos() - r.sentNanos(),
            TimeUnit.MILLISECONDS.toNanos(clock.millis() - r.sentMillis()));
    if (age - (timer.awakeNanos() - r.sentAwakeNanos()) > MAX_SUSPENDED_NANOS) {
      return 0; // an administrator may have evicted this client while it could not renew
    }
    // A tenth is left for clock drift, and for a write that an OSD has just begun.
    return TimeUnit.MILLISECONDS.toNanos(r.lease().lockGraceMillis()) / 10 * 9 - age;
  }

  /** Whether the partition may have forgotten the session, which had nothing open there. */
  public boolean isIdle(PartitionId partition) {
    Partition p = of(partition.number());
    return isDurable && p.renewalsLeft == 0;
  }

  /** Every second or so: renews with recently used partitions for which no caller has done so. */
  public void tick() {
    for (Partition p : partitions.values()) {
      boolean isDue = !p.isUsed && p.renewalsLeft > 0;
      p.isUsed = false;
      if (isDue) {
        var unused = renew(p);
      }
    }
  }

  /** One attempt, or the one in flight; EAGAIN if it is not answered. */
  public CompletionStage<Result<PartitionServerIncarnation>> renew(PartitionId partition) {
    Partition p = of(partition.number());
    p.isUsed = true;
    p.renewalsLeft = IDLE_RENEWALS;
    return renew(p);
  }

  private CompletionStage<Result<PartitionServerIncarnation>> renew(Partition p) {
    CompletableFuture<Result<PartitionServerIncarnation>> done = new CompletableFuture<>();
    if (p.inFlight.isPresent()) {
      return p.inFlight.get();
    }
    p.inFlight = Optional.of(done);
    var unused =
        BackgroundExceptionHandler.ask(() -> exchange(p))
            .thenAccept(
                result -> {
                  finished(p, result);
                  done.complete(result.map(reply -> reply.lease().incarnation()));
                });
    return done;
  }

  private void finished(Partition p, Result<Reply> result) {
    p.inFlight = Optional.empty();
    if (result instanceof Result.Ok<Reply>(Reply reply)) {
      p.last = Optional.of(reply);
      p.renewalsLeft = isResuming ? IDLE_RENEWALS : Math.max(0, p.renewalsLeft - 1);
      p.wasIdle = p.renewalsLeft == 0;
    }
  }

  private CompletionStage<Result<Reply>> exchange(Partition p) {
    boolean hasReported = !isResuming && p.epoch != NO_EPOCH && state.get().hasReported(p.id);
    if (hasReported) {
      p.isAdopting = false;
    }
    return then(
        send(p, List.of(), hasReported ? p.epoch : 0),
        reply -> {
          if (reply.lease().epoch() == p.epoch) {
            return ok(reply);
          }
          List<Long> locked = state.get().suspendLocks(p.id);
          return verify(p, reply, p.isAdopting ? List.of() : locked);
        });
  }

  private CompletionStage<Result<Reply>> verify(Partition p, Reply first, List<Long> files) {
    if (files.isEmpty()) {
      enterEpoch(p, first.lease());
      return ok(first);
    }
    int count = Math.min(files.size(), VolumeCommand.MAX_REOPENED);
    return then(
        send(p, files.subList(0, count), 0),
        reply -> {
          if (reply.lease().epoch() != first.lease().epoch()) {
            return failed(
                Errno.EAGAIN,
                "the client's session epoch changed while its file locks were being verified");
          }
          reply.lease().lost().forEach(state.get()::revoked);
          return verify(p, first, files.subList(count, files.size()));
        });
  }

  private void enterEpoch(Partition p, SessionLease lease) {
    p.renewalsLeft = IDLE_RENEWALS;
    if (lease.isLate() && !p.wasIdle) {
      state.get().mayHaveBeenClosed(p.id);
    }
    p.epoch = lease.epoch();
    state.get().report(p.id, lease.incarnation());
  }

  private CompletionStage<Result<Reply>> send(Partition p, List<Long> verify, long reported) {
    if (hasEnded) {
      return failed(Errno.EIO, "this client has closed volume " + volume);
    }
    long nanos = timer.nanos();
    long awakeNanos = timer.awakeNanos();
    Instant sent = clock.instant();
    UUID uuid = UUID.fromString(name());
    CompletionStage<Result<SessionLease>> pendingReply =
        cluster.askVolume(
            p.id,
            r ->
                new VolumeCommand.RenewSession(
                    uuid,
                    state.get().actor(),
                    host,
                    verify,
                    reported,
                    r,
                    holder,
                    ProcessIdentity.LABEL));
    return then(
        pendingReply,
        lease -> {
          mrcSyncedClock.onReply(sent, FileTime.of(lease.incarnation().toldAt()));
          return ok(new Reply(lease, nanos, awakeNanos, sent.toEpochMilli()));
        });
  }
}
