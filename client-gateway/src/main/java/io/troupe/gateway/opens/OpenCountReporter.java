package io.troupe.gateway.opens;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.WriteBackOpenCounts.CarriedCloses;
import io.troupe.gateway.io.BackgroundExceptionHandler;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.session.SessionLeaseRenewer;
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
 * reported again after it restarts or fails over. {@link OpenCountStateMachine} has the protocol.
 * Confined to the gateway actor, except for {@link #session()} and {@link #leases()}.
 */
public final class OpenCountReporter {
  private static final Logger LOG = LoggerFactory.getLogger(OpenCountReporter.class);

  /** An open request in flight. */
  public static final class PendingOpen {
    private final PartitionId partition;
    private final OpenCountStateMachine.PendingOpen pendingOpen;

    private PendingOpen(PartitionId partition, OpenCountStateMachine.PendingOpen pendingOpen) {
      this.partition = partition;
      this.pendingOpen = pendingOpen;
    }
  }

  private final ClusterRpcClient cluster;
  private final SessionLeaseRenewer leases;
  private final Function<PartitionId, CompletionStage<Result<PartitionServerIncarnation>>>
      incarnations;
  private volatile ActorRef<SessionEvent> session;
  private final Map<PartitionId, OpenCountStateMachine> partitions = new HashMap<>();
  private Runnable restartListener = () -> {};

  /**
   * Creates the reporter for a session without opens.
   *
   * @param incarnations fetches a Volume's incarnation without retries; used while the session is
   *     not durable
   */
  public OpenCountReporter(
      ClusterRpcClient cluster,
      SessionLeaseRenewer leases,
      Function<PartitionId, CompletionStage<Result<PartitionServerIncarnation>>> incarnations,
      ActorRef<SessionEvent> session) {
    this.cluster = cluster;
    this.leases = leases;
    this.incarnations = incarnations;
    this.session = session;
  }

  /** Sets the listener that reports other state to a restarted MRC. */
  public void onMrcRestart(Runnable listener) {
    restartListener = listener;
  }

  /** Returns the session that owns the opens. */
  public ActorRef<SessionEvent> session() {
    return session;
  }

  /**
   * Moves all opens to a new session and reports them again. The old session's counts end with it.
   */
  public void continueAs(ActorRef<SessionEvent> next) {
    session = next;
    partitions.values().forEach(OpenCountStateMachine::resetSession);
    tick();
  }

  public SessionLeaseRenewer leases() {
    return leases;
  }

  /** Distrusts all claims in a partition until {@link #report}, and returns their files. */
  public List<Long> suspend(PartitionId partition) {
    stateOf(partition).resetSession();
    return stateOf(partition).claimed();
  }

  /** The MRC has revoked this client's claim on a file. */
  public void revoked(PartitionId partition, long inode) {
    stateOf(partition).revoked(inode);
  }

  /** Takes over the previous process's claim on an open file. */
  public void inheritClaim(PartitionId partition, long inode) {
    stateOf(partition).inheritClaim(inode);
    reportNextPage(partition);
  }

  /** Reports all opens and locks in a partition again. */
  public void report(PartitionId partition, PartitionServerIncarnation now) {
    stateOf(partition).resetSession();
    stateOf(partition).onIncarnation(now);
    restartListener.run();
    reportNextPage(partition);
  }

  /** Whether the partition has acknowledged all opens and claims. */
  public boolean hasReported(PartitionId partition) {
    return stateOf(partition).hasReported();
  }

  /** Returns the last known incarnation of the partition's Volume. */
  public Optional<PartitionServerIncarnation> incarnation(PartitionId partition) {
    OpenCountStateMachine p = partitions.get(partition);
    return p == null ? Optional.empty() : p.incarnation();
  }

  /** Whether the MRC has confirmed that this client may grant the file's locks locally. */
  public boolean hasLockClaim(PartitionId partition, long inode) {
    OpenCountStateMachine p = partitions.get(partition);
    return p != null && p.hasLockClaim(inode);
  }

  /**
   * Registers a lock claim on an open file before it is sent. Pass the result to {@link
   * #onLockClaimReply}.
   */
  OpenCountStateMachine.ClaimContext beginLockClaim(PartitionId partition, long inode) {
    return stateOf(partition).beginLockClaim(inode);
  }

  /** Whether the MRC has still to answer a close of the file. */
  boolean isClosing(PartitionId partition, long inode) {
    return stateOf(partition).isClosing(inode);
  }

  /** Whether a repeated close may still take a newer open of the file away, and its locks. */
  public boolean hasStrayClose(PartitionId partition, long inode) {
    return stateOf(partition).hasStrayClose(inode);
  }

  /**
   * Drops the claim because other clients lock the file too. The MRC grants its locks from now on.
   */
  public void dropLockClaim(PartitionId partition, long inode) {
    OpenCountStateMachine p = partitions.get(partition);
    if (p != null) {
      p.dropLockClaim(inode);
    }
  }

  /** Handles the reply to a lock claim; returns false if the claim must be sent again. */
  boolean onLockClaimReply(
      PartitionId partition,
      long inode,
      Result<Done> answer,
      OpenCountStateMachine.ClaimContext claimContext) {
    boolean granted = answer instanceof Result.Ok<Done>;
    boolean refused = answer instanceof Result.Failed<Done> f && f.errno() == Errno.ENOLCK;
    return !(granted || refused)
        || stateOf(partition).onLockClaimReply(inode, granted, claimContext);
  }

  /** Whether all opens have been reported to the MRCs. */
  public boolean hasReportedAll() {
    return partitions.values().stream().allMatch(OpenCountStateMachine::isReportComplete);
  }

  /** Registers an open before it is sent. The first one also fetches the incarnation. */
  public PendingOpen beginOpen(PartitionId partition, OptionalLong inode) {
    OpenCountStateMachine p = stateOf(partition);
    OpenCountStateMachine.PendingOpen pendingOpen = p.begin(inode);
    boolean shouldPoll = (p.isUnknown() || leases.isIdle(partition)) && p.beginPoll();
    if (shouldPoll) {
      checkIncarnation(partition);
    }
    return new PendingOpen(partition, pendingOpen);
  }

  /** Records a successful open. */
  public void opened(PendingOpen o, long inode) {
    stateOf(o.partition).opened(o.pendingOpen, inode);
    reportNextPage(o.partition);
  }

  /** Records a failed open. */
  public void failed(PendingOpen o) {
    stateOf(o.partition).failed(o.pendingOpen);
  }

  /** Closes one open for each occurrence of an inode in the list. */
  public void close(PartitionId partition, List<Long> inodes) {
    send(partition, stateOf(partition).close(inodes));
  }

  /**
   * Like {@link #close}, but another request carries the closes. If it fails, they are resent
   * alone.
   */
  CarriedCloses carry(PartitionId partition, List<Long> inodes) {
    Optional<OpenCountStateMachine.CloseBatch> next = stateOf(partition).close(inodes);
    if (next.isEmpty()) {
      return CarriedCloses.NONE;
    }
    OpenCountStateMachine.CloseBatch closes = next.get();
    // The next tick resends them, in case the request waits for a disk.
    stateOf(partition).onCloseFailed(closes);
    return new CarriedCloses(
        Optional.of(closes.incarnation()),
        closes.number(),
        closes.inodes(),
        isApplied -> {
          if (isApplied) {
            onCloseReply(partition, closes, Result.ok(Done.DONE));
          } else {
            resendCloses(partition);
          }
        });
  }

  /** Sends the closes that are unanswered, or that another request carries. */
  void resendCloses(PartitionId partition) {
    stateOf(partition).takeResends().forEach(closes -> send(partition, closes));
  }

  /** Whether all closes were sent. */
  public boolean isIdle() {
    return partitions.values().stream().noneMatch(OpenCountStateMachine::hasQueuedCloses);
  }

  /**
   * Polls the partitions with open files, and resends unacknowledged reports. Called about once a
   * second.
   */
  public void tick() {
    for (PartitionId partition : List.copyOf(partitions.keySet())) {
      boolean shouldPoll = stateOf(partition).beginPoll();
      resendCloses(partition);
      if (shouldPoll) {
        checkIncarnation(partition);
      }
      reportNextPage(partition);
    }
    leases.tick();
  }

  private OpenCountStateMachine stateOf(PartitionId partition) {
    return partitions.computeIfAbsent(partition, i -> new OpenCountStateMachine());
  }

  private CompletionStage<Result<PartitionServerIncarnation>> poll(PartitionId partition) {
    if (leases.isDurable()) {
      return leases.renew(partition);
    }
    leases.usedWithoutSession(partition);
    return incarnations.apply(partition);
  }

  private CompletionStage<Result<Done>> askVolume(
      PartitionId partition, Function<ActorRef<Result<Done>>, VolumeCommand> command) {
    return BackgroundExceptionHandler.ask(() -> cluster.askVolume(partition, command));
  }

  private void checkIncarnation(PartitionId partition) {
    BackgroundExceptionHandler.ask(() -> poll(partition))
        .thenAccept(
            result -> {
              boolean hasRestarted = false;
              if (result
                  instanceof
                  Result.Ok<PartitionServerIncarnation>(PartitionServerIncarnation now)) {
                hasRestarted = stateOf(partition).onIncarnation(now);
              } else {
                stateOf(partition).onPollFailed();
              }
              Optional<OpenCountStateMachine.CloseBatch> closes =
                  stateOf(partition).close(List.of());
              reportNextPage(partition);
              send(partition, closes);
              if (hasRestarted) {
                restartListener.run();
              }
            });
  }

  private void reportNextPage(PartitionId partition) {
    long epoch = leases.epoch(partition);
    Optional<OpenCountStateMachine.Page> next = stateOf(partition).nextPage();
    if (next.isEmpty()) {
      return;
    }
    OpenCountStateMachine.Page page = next.get();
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
            send(partition, stateOf(partition).onReported(page));
            reportNextPage(partition);
          } else {
            onReportFailed(partition, page, result);
          }
        });
  }

  /** The next tick tries again. */
  private void onReportFailed(
      PartitionId partition, OpenCountStateMachine.Page page, Result<Done> result) {
    if (result instanceof Result.Failed<Done> f && f.errno() == Errno.ESTALE) {
      stateOf(partition).onReportStale(page);
    } else {
      stateOf(partition).onReportFailed(page);
    }
  }

  private void send(PartitionId partition, Optional<OpenCountStateMachine.CloseBatch> closes) {
    closes.ifPresent(c -> send(partition, c));
  }

  /** Sends a batch of closes. The next tick resends it if no reply comes. */
  private void send(PartitionId partition, OpenCountStateMachine.CloseBatch closes) {
    CompletionStage<Result<Done>> s =
        askVolume(
            partition,
            r ->
                new VolumeCommand.CloseFiles(
                    closes.incarnation(), closes.number(), closes.inodes(), session, r));
    s.thenAccept(result -> onCloseReply(partition, closes, result));
  }

  private void onCloseReply(
      PartitionId partition, OpenCountStateMachine.CloseBatch closes, Result<Done> result) {
    Optional<OpenCountStateMachine.CloseBatch> next = Optional.empty();
    if (result instanceof Result.Ok<Done>) {
      next = stateOf(partition).onClosed(closes);
    } else if (result instanceof Result.Failed<Done> f && f.errno() == Errno.ESTALE) {
      stateOf(partition).onCloseStale(closes);
    } else {
      stateOf(partition).onCloseFailed(closes);
    }
    reportNextPage(partition);
    send(partition, next);
  }
}
