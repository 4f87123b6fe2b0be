package io.troupe.gateway.delegation;

import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.delegation.DelegationLease;
import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.BackgroundExceptionHandler;
import io.troupe.gateway.io.ProcessIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews a client's delegation lease with each partition that it uses, and answers recalls.
 * Confined to the gateway actor, except for {@link #remainingNanos}.
 */
final class DelegationLeaseRenewer {
  private static final Logger LOG = LoggerFactory.getLogger(DelegationLeaseRenewer.class);

  /** A quarter of the lease duration. */
  private static final Duration RENEW_INTERVAL = Duration.ofMillis(750);

  /** Short, because a new master waits for this client. */
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /** A lease is released after this time without use, if no files are open. */
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

  /** Allows for clock drift, and for the kernel, whose timeouts start when it receives a reply. */
  private static final int MARGIN_MILLIS = 250;

  /** Delegations in all partitions together, some 15 MB. */
  private static final int MAX_DELEGATIONS = 1 << 16;

  private final DelegationClient.Around context;
  private final DelegatedMetadataCache cache;
  private final OuterCache outer;
  private final Set<DelegationClientSafetyRule> rules;
  private final Map<Integer, DelegationLeaseState> leases = new ConcurrentHashMap<>();

  /**
   * Starts from the current time, so that a process that takes a mount over uses higher numbers.
   */
  private long lastRequestNumber;

  private boolean ended;

  DelegationLeaseRenewer(
      DelegationClient.Around context,
      DelegatedMetadataCache cache,
      OuterCache outer,
      Set<DelegationClientSafetyRule> rules) {
    this.context = context;
    this.cache = cache;
    this.outer = outer;
    this.rules = rules;
    this.lastRequestNumber = context.clock().millis() << 20;
  }

  private DelegationLeaseState leaseOf(int partition) {
    return leases.computeIfAbsent(partition, p -> new DelegationLeaseState());
  }

  private long now() {
    return context.timer().nanos();
  }

  /** Returns how long the partition's cache entries may be used. */
  long remainingNanos(int partition) {
    DelegationLeaseState lease = leaseOf(partition);
    long now = now();
    lease.usedNanos = now;
    return rules.contains(DelegationClientSafetyRule.END_WITH_THE_TERM)
        ? lease.remainingNanos(now, context.clock().millis())
        : RENEW_INTERVAL.toNanos();
  }

  /** See {@link DelegationClient#termNumber}. */
  long continuityToken(int partition) {
    return leaseOf(partition).continuityToken;
  }

  /** See {@link DelegationClient#tenure}. */
  long generation(int partition) {
    return leaseOf(partition).generation;
  }

  ExclusiveDelegationIdleTracker claims(int partition) {
    return leaseOf(partition).claims;
  }

  /** Returns the number for a new claim request. */
  long nextClaim(int partition) {
    claims(partition).requested(++lastRequestNumber, now());
    return lastRequestNumber;
  }

  /** Records a request to the partition, and returns whether there is a lease. */
  boolean use(int partition) {
    DelegationLeaseState lease = leaseOf(partition);
    lease.usedNanos = now();
    if (lease.isRenewing || ended) {
      return lease.number.isPresent();
    }
    lease.isRenewing = true;
    context.timer().after(RENEW_INTERVAL, () -> renewPeriodically(partition));
    BackgroundExceptionHandler.run("term", () -> renew(partition));
    return false;
  }

  private void renewPeriodically(int partition) {
    DelegationLeaseState lease = leaseOf(partition);
    boolean isOver =
        ended || (now() - lease.usedNanos > IDLE_TIMEOUT.toNanos() && !context.writes().hasFiles());
    lease.isRenewing = !isOver;
    if (isOver) {
      var unused = release(partition);
    } else {
      context.timer().after(RENEW_INTERVAL, () -> renewPeriodically(partition));
      BackgroundExceptionHandler.run("term", () -> renew(partition));
    }
  }

  /** Renews at once, because the partition may have a new master. */
  void suspectFailover(int partition) {
    DelegationLeaseState lease = leaseOf(partition);
    if (!lease.isRenewing || now() - lease.renewalSentNanos < RETRY_DELAY.toNanos()) {
      return;
    }
    renew(partition);
  }

  private void renew(int partition) {
    long nanos = now();
    long millis = context.clock().millis();
    boolean hasBacklog = context.writes().behind().contains(partition);
    if (ended) {
      return;
    }
    DelegationLeaseState lease = leaseOf(partition);
    lease.renewalSentNanos = nanos;
    long number = ++lastRequestNumber;
    List<Long> acknowledged = List.copyOf(lease.acknowledgedRecalls);
    List<Long> done = List.copyOf(lease.completedRecalls);
    boolean isFlushing = hasBacklog && !lease.activeRecalls.isEmpty();
    if (lease.claims.releaseIfIdle(nanos, hasBacklog)) {
      cache.dropClaims(partition);
    }
    long releasedClaims = lease.claims.released();
    CompletionStage<Result<DelegationLease>> pendingReply =
        context
            .cluster()
            .askVolume(
                id(partition),
                r ->
                    new VolumeCommand.RenewTerm(
                        context.id(),
                        number,
                        context.session().get(),
                        maxDelegationsPerPartition(),
                        acknowledged,
                        done,
                        isFlushing,
                        r,
                        releasedClaims,
                        ProcessIdentity.LABEL));
    var unused =
        pendingReply.thenAccept(
            answer -> {
              if (answer instanceof Result.Ok<DelegationLease>(DelegationLease grantedLease)) {
                clearDeliveredAcks(partition, acknowledged, done);
                onRenewed(partition, number, grantedLease, nanos, millis);
              } else if (answer instanceof Result.Failed<DelegationLease> f
                  && f.errno() == Errno.EAGAIN) {
                context.timer().after(RETRY_DELAY, () -> suspectFailover(partition));
              }
            });
  }

  private PartitionId id(int partition) {
    return new PartitionId(context.volume(), partition);
  }

  private int maxDelegationsPerPartition() {
    return MAX_DELEGATIONS
        / context
            .cluster()
            .view()
            .volume(context.volume())
            .map(v -> v.partitionIds().size())
            .orElse(1);
  }

  private void clearDeliveredAcks(int partition, List<Long> acknowledged, List<Long> done) {
    DelegationLeaseState lease = leaseOf(partition);
    acknowledged.forEach(lease.acknowledgedRecalls::remove);
    done.forEach(lease.completedRecalls::remove);
    done.forEach(lease.activeRecalls::remove);
  }

  private void onRenewed(
      int partition, long requestNumber, DelegationLease grantedLease, long nanos, long millis) {
    DelegationLeaseState lease = leaseOf(partition);
    if (requestNumber < lease.lastAnswered || !lease.isRenewing || ended) {
      return;
    }
    lease.lastAnswered = requestNumber;
    boolean isNewLease = !lease.number.equals(OptionalLong.of(grantedLease.number()));
    if (isNewLease
        && (lease.number.isEmpty()
            || rules.contains(DelegationClientSafetyRule.FORGET_EARLIER_TERMS))) {
      LOG.debug("partition={} term={} event=term-begins", id(partition), grantedLease.number());
      cache.beginLease(partition);
    }
    if (isNewLease && !grantedLease.continues(lease.continuityToken)) {
      lease.generation++;
    }
    lease.continuityToken = grantedLease.continuityToken();
    lease.number = OptionalLong.of(grantedLease.number());
    int validMillis = grantedLease.millis() - MARGIN_MILLIS;
    lease.expiry =
        new DelegationLeaseState.Expiry(
            nanos + TimeUnit.MILLISECONDS.toNanos(validMillis), millis + validMillis);
    if (isNewLease && !grantedLease.recallsAll()) {
      var unused =
          reportSizes(filesIn(partition)).thenCombine(outer.lost(partition), (a, b) -> Done.DONE);
    }
    grantedLease.recalls().forEach(recall -> onRecall(partition, recall));
  }

  // ---- recalls

  void onRecall(int partition, DelegationRecall recall) {
    boolean recallsAll = recall.cause() == DelegationRecall.Cause.ALL;
    if (!leaseOf(partition).activeRecalls.add(recall.number())) {
      return;
    }
    cache.onRecall(recall);
    if (recallsAll && leaseOf(partition).number.isPresent()) {
      cache.beginLease(partition);
    }
    CompletableFuture<Void> dropped =
        context
            .cluster()
            .mailbox()
            .pipeIn(
                recallsAll
                    ? outer.lost(partition)
                    : outer.recalled(
                        recall.subjects(), recall.cause() == DelegationRecall.Cause.CHANGED))
            .toCompletableFuture();
    var unused =
        flushBacklog(partition, recallsAll || !recall.alone().isEmpty())
            .thenCompose(flushed -> reportSizes(recallsAll ? filesIn(partition) : recall.alone()))
            .thenCompose(
                reported -> {
                  if (!dropped.isDone()) {
                    acknowledgeRecall(partition, recall, false);
                  }
                  return dropped;
                })
            .thenRun(() -> acknowledgeRecall(partition, recall, true));
  }

  private CompletionStage<?> flushBacklog(int partition, boolean isRequested) {
    CompletableFuture<Done> flushed = new CompletableFuture<>();
    if (isRequested && rules.contains(DelegationClientSafetyRule.HAND_OVER)) {
      flushBacklog(partition, flushed);
    } else {
      flushed.complete(Done.DONE);
    }
    return flushed;
  }

  /** Retries until the flush succeeds. The MRC evicts this client if it has to wait too long. */
  private void flushBacklog(int partition, CompletableFuture<Done> flushed) {
    var unused =
        context
            .writes()
            .handOver(partition)
            .thenAccept(
                result -> {
                  if (result instanceof Result.Ok<Done>) {
                    flushed.complete(Done.DONE);
                  } else if (!ended) {
                    context.timer().after(RENEW_INTERVAL, () -> flushBacklog(partition, flushed));
                  }
                });
  }

  /** Does not wait, because a call that holds a page lock may be waiting for the caller. */
  void invalidateOuterCache(long inode) {
    var unused = outer.recalled(List.of(inode), true);
  }

  /** Drops the partition's cache entries, but keeps the lease. */
  void invalidatePartition(int partition) {
    if (leaseOf(partition).number.isPresent()) {
      cache.beginLease(partition);
    }
    var unused = outer.lost(partition);
  }

  private List<Long> filesIn(int partition) {
    return context.writes().files().stream()
        .filter(inode -> PartitionId.numberOf(inode) == partition)
        .toList();
  }

  private CompletableFuture<Void> reportSizes(List<Long> files) {
    return CompletableFuture.allOf(
        files.stream()
            .filter(file -> rules.contains(DelegationClientSafetyRule.HAND_BACK))
            .map(file -> context.writes().handBack(file).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  private void acknowledgeRecall(int partition, DelegationRecall recall, boolean isDone) {
    DelegationLeaseState lease = leaseOf(partition);
    (isDone ? lease.completedRecalls : lease.acknowledgedRecalls).add(recall.number());
    renew(partition);
  }

  // ---- releasing leases

  private CompletableFuture<?> release(int partition) {
    DelegationLeaseState lease = leaseOf(partition);
    if (lease.number.isEmpty() || (lease.isRenewing && !ended)) {
      return CompletableFuture.completedFuture(Done.DONE);
    }
    lease.expiry = null;
    lease.number = OptionalLong.empty();
    lease.continuityToken = 0;
    cache.endLease(partition);
    long number = ++lastRequestNumber;
    lease.lastAnswered = number;
    var unused = outer.lost(partition);
    // Ending the lease releases the exclusive delegations, which must protect the remaining
    // write-back queue.
    CompletionStage<Result<Done>> pendingReply =
        then(
            context.writes().handOver(partition),
            flushed ->
                context
                    .cluster()
                    .askVolume(
                        id(partition), r -> new VolumeCommand.EndTerm(context.id(), number, r)));
    return pendingReply.toCompletableFuture();
  }

  CompletionStage<Void> releaseAll() {
    ended = true;
    List<Integer> all = List.copyOf(leases.keySet());
    return CompletableFuture.allOf(
        all.stream().map(this::release).toArray(CompletableFuture<?>[]::new));
  }
}
