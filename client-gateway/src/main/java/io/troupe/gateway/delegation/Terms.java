package io.troupe.gateway.delegation;

import io.troupe.actors.access.Steps;
import io.troupe.actors.delegation.Recall;
import io.troupe.actors.delegation.Term;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Guarded;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews a client's delegation lease with each partition that it uses, and answers recalls. The
 * cache's monitor guards its state; no callbacks run under that monitor.
 */
final class Terms {
  private static final Logger LOG = LoggerFactory.getLogger(Terms.class);

  /** A quarter of the lease duration. */
  private static final Duration RENEW = Duration.ofMillis(750);

  /** Short, because a new master waits for this client. */
  private static final Duration AGAIN = Duration.ofMillis(100);

  /** A lease is released after this time without use, if no files are open. */
  private static final Duration IDLE = Duration.ofMinutes(10);

  /** Allows for clock drift, and for the kernel, whose timeouts start when it receives a reply. */
  private static final int MARGIN_MILLIS = 250;

  /** Delegations in all partitions together, some 15 MB. */
  private static final int MOST = 1 << 16;

  private final Holder.Around around;
  private final HeldCache cache;
  private final OuterCache outer;
  private final Set<Rule> rules;
  private final Map<Integer, TermKept> terms = new HashMap<>();

  /**
   * Starts from the current time, so that a process that takes a mount over uses higher numbers.
   */
  private long questions;

  private boolean ended;

  Terms(Holder.Around around, HeldCache cache, OuterCache outer, Set<Rule> rules) {
    this.around = around;
    this.cache = cache;
    this.outer = outer;
    this.rules = rules;
    this.questions = around.clock().millis() << 20;
  }

  private TermKept of(int partition) {
    return terms.computeIfAbsent(partition, p -> new TermKept());
  }

  private long now() {
    return around.timer().nanos();
  }

  /** Returns how long the partition's cache entries may be used. The caller holds the monitor. */
  long leftNanos(int partition) {
    TermKept term = of(partition);
    term.usedNanos = now();
    return rules.contains(Rule.END_WITH_THE_TERM)
        ? term.leftNanos(term.usedNanos, around.clock().millis())
        : RENEW.toNanos();
  }

  /** See {@link Holder#termNumber}; under the monitor. */
  long number(int partition) {
    return of(partition).number.orElse(0);
  }

  /** See {@link Holder#tenure}; under the monitor. */
  long tenure(int partition) {
    return of(partition).tenure;
  }

  /** To be used under the monitor. */
  ClaimUse claims(int partition) {
    return of(partition).claims;
  }

  /** Returns the number for a new claim request. */
  long nextClaim(int partition) {
    synchronized (cache) {
      claims(partition).requested(++questions, now());
      return questions;
    }
  }

  /** Records a request to the partition, and returns whether there is a lease. */
  boolean use(int partition) {
    synchronized (cache) {
      TermKept term = of(partition);
      term.usedNanos = now();
      if (term.isKeptUp || ended) {
        return term.number.isPresent();
      }
      term.isKeptUp = true;
    }
    around.timer().after(RENEW, () -> keepUp(partition));
    Guarded.run("term", () -> renew(partition));
    return false;
  }

  private void keepUp(int partition) {
    boolean isOver;
    synchronized (cache) {
      TermKept term = of(partition);
      isOver = ended || (now() - term.usedNanos > IDLE.toNanos() && !around.writes().hasFiles());
      term.isKeptUp = !isOver;
    }
    if (isOver) {
      var unused = giveBack(partition);
    } else {
      around.timer().after(RENEW, () -> keepUp(partition));
      Guarded.run("term", () -> renew(partition));
    }
  }

  /** Renews at once, because the partition may have a new master. */
  void doubt(int partition) {
    synchronized (cache) {
      TermKept term = of(partition);
      if (!term.isKeptUp || now() - term.askedNanos < AGAIN.toNanos()) {
        return;
      }
    }
    renew(partition);
  }

  private void renew(int partition) {
    long number;
    List<Long> heard;
    List<Long> done;
    boolean handsOver;
    long releasedClaims;
    long nanos = now();
    long millis = around.clock().millis();
    boolean hasBacklog = around.writes().behind().contains(partition);
    synchronized (cache) {
      if (ended) {
        return;
      }
      TermKept term = of(partition);
      term.askedNanos = nanos;
      number = ++questions;
      heard = List.copyOf(term.heard);
      done = List.copyOf(term.done);
      handsOver = hasBacklog && !term.taken.isEmpty();
      if (term.claims.releaseIfIdle(nanos, hasBacklog)) {
        cache.dropClaims(partition);
      }
      releasedClaims = term.claims.released();
    }
    CompletionStage<Result<Term>> asked =
        around
            .cluster()
            .askVolume(
                id(partition),
                r ->
                    new VolumeCommand.RenewTerm(
                        around.id(),
                        number,
                        around.session().get(),
                        most(),
                        heard,
                        done,
                        handsOver,
                        r,
                        releasedClaims));
    var unused =
        asked.thenAccept(
            answer -> {
              if (answer instanceof Result.Ok<Term>(Term given)) {
                answered(partition, heard, done);
                renewed(partition, number, given, nanos, millis);
              } else if (answer instanceof Result.Failed<Term> f && f.errno() == Errno.EAGAIN) {
                around.timer().after(AGAIN, () -> doubt(partition));
              }
            });
  }

  private PartitionId id(int partition) {
    return new PartitionId(around.volume(), partition);
  }

  private int most() {
    return MOST
        / around
            .cluster()
            .view()
            .volume(around.volume())
            .map(v -> v.partitionIds().size())
            .orElse(1);
  }

  private void answered(int partition, List<Long> heard, List<Long> done) {
    synchronized (cache) {
      TermKept term = of(partition);
      heard.forEach(term.heard::remove);
      done.forEach(term.done::remove);
      done.forEach(term.taken::remove);
    }
  }

  private void renewed(int partition, long question, Term given, long nanos, long millis) {
    boolean recallsAll = given.recalls().stream().anyMatch(r -> r.cause() == Recall.Cause.ALL);
    boolean isAnother;
    synchronized (cache) {
      TermKept term = of(partition);
      if (question < term.lastAnswered || !term.isKeptUp || ended) {
        return;
      }
      term.lastAnswered = question;
      isAnother = !term.number.equals(OptionalLong.of(given.number()));
      if (isAnother && (term.number.isEmpty() || rules.contains(Rule.FORGET_EARLIER_TERMS))) {
        LOG.debug("partition={} term={} event=term-begins", id(partition), given.number());
        cache.termBegins(partition);
      }
      // A restarted Volume that recalls everything has let no other client at the files.
      if (isAnother && (term.number.isEmpty() || !recallsAll)) {
        term.tenure++;
      }
      term.number = OptionalLong.of(given.number());
      term.untilNanos = nanos + TimeUnit.MILLISECONDS.toNanos(given.millis() - MARGIN_MILLIS);
      term.untilMillis = millis + given.millis() - MARGIN_MILLIS;
    }
    if (isAnother && !recallsAll) {
      var unused =
          handBack(filesIn(partition)).thenCombine(outer.lost(partition), (a, b) -> Done.DONE);
    }
    given.recalls().forEach(recall -> recalled(partition, recall));
  }

  // ---- recalls

  void recalled(int partition, Recall recall) {
    boolean isOfAll = recall.cause() == Recall.Cause.ALL;
    synchronized (cache) {
      if (!of(partition).taken.add(recall.number())) {
        return;
      }
      cache.recalled(recall);
      if (isOfAll && of(partition).number.isPresent()) {
        cache.termBegins(partition);
      }
    }
    CompletableFuture<Void> dropped =
        (isOfAll
                ? outer.lost(partition)
                : outer.recalled(recall.subjects(), recall.cause() == Recall.Cause.CHANGED))
            .toCompletableFuture();
    var unused =
        handOver(partition, isOfAll || !recall.alone().isEmpty())
            .thenCompose(over -> handBack(isOfAll ? filesIn(partition) : recall.alone()))
            .thenCompose(
                told -> {
                  if (!dropped.isDone()) {
                    answer(partition, recall, false);
                  }
                  return dropped;
                })
            .thenRun(() -> answer(partition, recall, true));
  }

  private CompletionStage<?> handOver(int partition, boolean isAskedFor) {
    CompletableFuture<Done> over = new CompletableFuture<>();
    if (isAskedFor && rules.contains(Rule.HAND_OVER)) {
      handOver(partition, over);
    } else {
      over.complete(Done.DONE);
    }
    return over;
  }

  /** Retries until the flush succeeds. The MRC evicts this client if it has to wait too long. */
  private void handOver(int partition, CompletableFuture<Done> over) {
    var unused =
        around
            .writes()
            .handOver(partition)
            .thenAccept(
                result -> {
                  if (result instanceof Result.Ok<Done>) {
                    over.complete(Done.DONE);
                  } else if (!hasEnded()) {
                    around.timer().after(RENEW, () -> handOver(partition, over));
                  }
                });
  }

  private boolean hasEnded() {
    synchronized (cache) {
      return ended;
    }
  }

  /** Drops the partition's cache entries, but keeps the lease. */
  void forget(int partition) {
    synchronized (cache) {
      if (of(partition).number.isPresent()) {
        cache.termBegins(partition);
      }
    }
    var unused = outer.lost(partition);
  }

  private List<Long> filesIn(int partition) {
    return around.writes().files().stream()
        .filter(inode -> PartitionId.numberOf(inode) == partition)
        .toList();
  }

  private CompletableFuture<Void> handBack(List<Long> files) {
    return CompletableFuture.allOf(
        files.stream()
            .filter(file -> rules.contains(Rule.HAND_BACK))
            .map(file -> around.writes().handBack(file).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  private void answer(int partition, Recall recall, boolean isDone) {
    synchronized (cache) {
      TermKept term = of(partition);
      (isDone ? term.done : term.heard).add(recall.number());
    }
    renew(partition);
  }

  // ---- releasing leases

  private CompletableFuture<?> giveBack(int partition) {
    long number;
    synchronized (cache) {
      TermKept term = of(partition);
      if (term.number.isEmpty() || (term.isKeptUp && !ended)) {
        return CompletableFuture.completedFuture(Done.DONE);
      }
      term.number = OptionalLong.empty();
      cache.termEnds(partition);
      number = ++questions;
      term.lastAnswered = number;
    }
    var unused = outer.lost(partition);
    // Ending the lease releases the exclusive delegations, which must protect the remaining
    // backlog.
    CompletionStage<Result<Done>> asked =
        Steps.then(
            around.writes().handOver(partition),
            flushed ->
                around
                    .cluster()
                    .askVolume(
                        id(partition), r -> new VolumeCommand.EndTerm(around.id(), number, r)));
    return asked.toCompletableFuture();
  }

  CompletionStage<Void> end() {
    List<Integer> all;
    synchronized (cache) {
      ended = true;
      all = List.copyOf(terms.keySet());
    }
    return CompletableFuture.allOf(
        all.stream().map(this::giveBack).toArray(CompletableFuture<?>[]::new));
  }
}
