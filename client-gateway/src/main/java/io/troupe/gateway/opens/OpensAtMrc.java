package io.troupe.gateway.opens;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Guarded;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.session.SessionLeases;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the MRCs' counts of this client's opens correct. A Volume holds them in memory, so they are
 * reported again after it restarts or fails over. {@link PartitionOpens} has the protocol.
 * Thread-safe.
 */
public final class OpensAtMrc {
  private static final Logger LOG = LoggerFactory.getLogger(OpensAtMrc.class);

  /** An open request in flight. */
  public static final class Opening {
    private final PartitionId partition;
    private final PartitionOpens.Opening opening;

    private Opening(PartitionId partition, PartitionOpens.Opening opening) {
      this.partition = partition;
      this.opening = opening;
    }
  }

  private final ClusterPort cluster;
  private final SessionLeases leases;
  private final Function<PartitionId, CompletionStage<Result<Incarnation>>> incarnations;
  private volatile ActorRef<SessionEvent> session;
  private final Map<PartitionId, PartitionOpens> partitions = new HashMap<>();
  private volatile Runnable whenBegunAnew = () -> {};

  /**
   * Creates the reporter for a session without opens.
   *
   * @param incarnations fetches a Volume's incarnation without retries; used while the session is
   *     not durable
   */
  public OpensAtMrc(
      ClusterPort cluster,
      SessionLeases leases,
      Function<PartitionId, CompletionStage<Result<Incarnation>>> incarnations,
      ActorRef<SessionEvent> session) {
    this.cluster = cluster;
    this.leases = leases;
    this.incarnations = incarnations;
    this.session = session;
  }

  /** Sets the listener that reports other state to a restarted MRC. */
  public void whenBegunAnew(Runnable tells) {
    whenBegunAnew = tells;
  }

  /** Returns the session that owns the opens. */
  public ActorRef<SessionEvent> session() {
    return session;
  }

  /**
   * Moves all opens to a new session and reports them again. The old session's counts end with it.
   */
  public void continueAs(ActorRef<SessionEvent> next) {
    synchronized (this) {
      session = next;
      partitions.values().forEach(PartitionOpens::unknownAgain);
    }
    tick();
  }

  public SessionLeases leases() {
    return leases;
  }

  /** Distrusts all claims in a partition until {@link #report}, and returns their files. */
  public synchronized List<Long> suspend(PartitionId partition) {
    of(partition).unknownAgain();
    return of(partition).claimed();
  }

  /** The MRC has revoked this client's claim on a file. */
  public synchronized void revoked(PartitionId partition, long inode) {
    of(partition).revoked(inode);
  }

  /** Takes over the previous process's claim on an open file. */
  public void inheritClaim(PartitionId partition, long inode) {
    synchronized (this) {
      of(partition).inherits(inode);
    }
    tell(partition);
  }

  /** Reports all opens and locks in a partition again. */
  public void report(PartitionId partition, Incarnation now) {
    synchronized (this) {
      of(partition).unknownAgain();
      of(partition).answered(now);
    }
    whenBegunAnew.run();
    tell(partition);
  }

  /** Whether the partition has acknowledged all opens and claims. */
  public synchronized boolean hasReported(PartitionId partition) {
    return of(partition).hasReported();
  }

  /** Returns the last known incarnation of the partition's Volume. */
  public synchronized Optional<Incarnation> incarnation(PartitionId partition) {
    PartitionOpens p = partitions.get(partition);
    return p == null ? Optional.empty() : p.incarnation();
  }

  /** Whether the MRC has confirmed that this client may grant the file's locks locally. */
  public synchronized boolean hasLocks(PartitionId partition, long inode) {
    PartitionOpens p = partitions.get(partition);
    return p != null && p.hasLocks(inode);
  }

  /**
   * Registers a lock claim on an open file before it is sent. Pass the result to {@link
   * #locksAnswered}.
   */
  synchronized PartitionOpens.Asked claimsLocks(PartitionId partition, long inode) {
    return of(partition).claimsLocks(inode);
  }

  /** Whether the MRC has still to answer a close of the file. */
  synchronized boolean isClosing(PartitionId partition, long inode) {
    return of(partition).isClosing(inode);
  }

  /** Whether a repeated close may still take a newer open of the file away, and its locks. */
  public synchronized boolean hasStrayClose(PartitionId partition, long inode) {
    return of(partition).hasStrayClose(inode);
  }

  /**
   * Drops the claim because other clients lock the file too. The MRC grants its locks from now on.
   */
  public synchronized void sharesLocks(PartitionId partition, long inode) {
    PartitionOpens p = partitions.get(partition);
    if (p != null) {
      p.sharesLocks(inode);
    }
  }

  /** Handles the reply to a lock claim; returns false if the claim must be sent again. */
  synchronized boolean locksAnswered(
      PartitionId partition, long inode, Result<Done> answer, PartitionOpens.Asked asked) {
    boolean given = answer instanceof Result.Ok<Done>;
    boolean refused = answer instanceof Result.Failed<Done> f && f.errno() == Errno.ENOLCK;
    return !(given || refused) || of(partition).locksAnswered(inode, given, asked);
  }

  /** Whether all opens have been reported to the MRCs. */
  public synchronized boolean hasTold() {
    return partitions.values().stream().allMatch(PartitionOpens::hasTold);
  }

  /** Registers an open before it is sent. The first one also fetches the incarnation. */
  public Opening opening(PartitionId partition, OptionalLong inode) {
    PartitionOpens.Opening opening;
    boolean asks;
    synchronized (this) {
      PartitionOpens p = of(partition);
      opening = p.begin(inode);
      asks = (p.isUnknown() || leases.isIdle(partition)) && p.asks();
    }
    if (asks) {
      ask(partition);
    }
    return new Opening(partition, opening);
  }

  /** Records a successful open. */
  public void opened(Opening o, long inode) {
    synchronized (this) {
      of(o.partition).opened(o.opening, inode);
    }
    tell(o.partition);
  }

  /** Records a failed open. */
  public synchronized void failed(Opening o) {
    of(o.partition).failed(o.opening);
  }

  /** Closes one open for each occurrence of an inode in the list. */
  public void close(PartitionId partition, List<Long> inodes) {
    Optional<PartitionOpens.Closing> now;
    synchronized (this) {
      now = of(partition).close(inodes);
    }
    send(partition, now);
  }

  /** Whether all closes were sent. */
  public synchronized boolean isIdle() {
    return partitions.values().stream().noneMatch(PartitionOpens::holdsBack);
  }

  /**
   * Polls the partitions with open files, and resends unacknowledged reports. Called about once a
   * second.
   */
  public void tick() {
    List<PartitionId> all;
    synchronized (this) {
      all = List.copyOf(partitions.keySet());
    }
    for (PartitionId partition : all) {
      boolean asks;
      List<PartitionOpens.Closing> again;
      synchronized (this) {
        asks = of(partition).asks();
        again = of(partition).again();
      }
      again.forEach(closing -> send(partition, closing));
      if (asks) {
        ask(partition);
      }
      tell(partition);
    }
    leases.tick();
  }

  private PartitionOpens of(PartitionId partition) {
    return partitions.computeIfAbsent(partition, i -> new PartitionOpens());
  }

  private CompletionStage<Result<Incarnation>> poll(PartitionId partition) {
    if (leases.isDurable()) {
      return leases.renew(partition);
    }
    leases.usedWithoutSession(partition);
    return incarnations.apply(partition);
  }

  private CompletionStage<Result<Done>> askVolume(
      PartitionId partition, Function<ActorRef<Result<Done>>, VolumeCommand> command) {
    return Guarded.ask(() -> cluster.askVolume(partition, command));
  }

  private void ask(PartitionId partition) {
    Guarded.ask(() -> poll(partition))
        .thenAccept(
            result -> {
              Optional<PartitionOpens.Closing> closes;
              boolean begunAnew = false;
              synchronized (this) {
                if (result instanceof Result.Ok<Incarnation>(Incarnation now)) {
                  begunAnew = of(partition).answered(now);
                } else {
                  of(partition).unanswered();
                }
                closes = of(partition).close(List.of());
              }
              tell(partition);
              send(partition, closes);
              if (begunAnew) {
                whenBegunAnew.run();
              }
            });
  }

  private void tell(PartitionId partition) {
    Optional<PartitionOpens.Page> next;
    long epoch;
    synchronized (this) {
      epoch = leases.epoch(partition);
      next = of(partition).nextPage();
    }
    if (next.isEmpty()) {
      return;
    }
    PartitionOpens.Page page = next.get();
    CompletionStage<Result<Done>> s =
        askVolume(
            partition,
            r ->
                new VolumeCommand.Reopen(
                    page.incarnation(), page.round(), session, page.files(), r, epoch));
    s.thenAccept(
        result -> {
          if (result instanceof Result.Ok<Done>) {
            LOG.debug("partition={} event=told files={}", partition, page.files().size());
            Optional<PartitionOpens.Closing> closes;
            synchronized (this) {
              closes = of(partition).told(page);
            }
            send(partition, closes);
            tell(partition);
          } else {
            notTold(partition, page, result);
          }
        });
  }

  /** The next tick tries again. */
  private synchronized void notTold(
      PartitionId partition, PartitionOpens.Page page, Result<Done> result) {
    if (result instanceof Result.Failed<Done> f && f.errno() == Errno.ESTALE) {
      of(partition).stale(page);
    } else {
      of(partition).notTold(page);
    }
  }

  private void send(PartitionId partition, Optional<PartitionOpens.Closing> closes) {
    closes.ifPresent(c -> send(partition, c));
  }

  /** Sends a batch of closes. The next tick resends it if no reply comes. */
  private void send(PartitionId partition, PartitionOpens.Closing closes) {
    CompletionStage<Result<Done>> s =
        askVolume(
            partition,
            r ->
                new VolumeCommand.CloseFiles(
                    closes.incarnation(), closes.number(), closes.inodes(), session, r));
    s.thenAccept(
        result -> {
          Optional<PartitionOpens.Closing> next = Optional.empty();
          synchronized (this) {
            if (result instanceof Result.Ok<Done>) {
              next = of(partition).closed(closes);
            } else if (result instanceof Result.Failed<Done> f && f.errno() == Errno.ESTALE) {
              of(partition).staleCloses(closes);
            } else {
              of(partition).notClosed(closes);
            }
          }
          tell(partition);
          send(partition, next);
        });
  }
}
