package io.troupe.mrc.namespace;

import io.troupe.actors.access.Restriction;
import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.ChangePipeline.Step;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongPredicate;

/**
 * Replays one batch of a holder's backlog, each change once and with its own time. Nothing is
 * merged: the batch is refused as a whole if the holder was evicted. If a change fails, for example
 * its authorization, it is refused with all later ones, which may depend on it.
 */
final class Taking {
  /** Combined with a holder's id, identifies the record of its replay progress. */
  private static final long OF_HOLDER = 0x6465666572726564L;

  /**
   * The tolerated skew of a mount's clock. Changes that other clients make after the mount's lease
   * has expired are later than this margin.
   */
  private static final Duration SLACK = Duration.ofMillis(100);

  /** How far a restricted key may date a change ahead; MRCs may have different clocks. */
  private static final Duration CLOCK_ERROR = Duration.ofHours(1);

  private final TreeChange tree;
  private final ChangePipeline pipeline;
  private final Removal removal;
  private final Feed feed;
  private final FileTime now;
  private final BacklogOwner owner;
  private boolean isRestricted;

  /** Why the remaining changes are refused. */
  private Optional<String> refusal = Optional.empty();

  /** A directory entry as the holder saw it. */
  private record Binding(long directory, Name name, long inode) {}

  Taking(
      TreeChange tree,
      ChangePipeline pipeline,
      Removal removal,
      Feed feed,
      FileTime now,
      BacklogOwner owner) {
    this.tree = tree;
    this.pipeline = pipeline;
    this.removal = removal;
    this.feed = feed;
    this.now = now;
    this.owner = owner;
  }

  /** Stops before a change that has to wait for a transaction, or for quota. */
  Result<Taken> take(VolumeCommand.HandOver c) {
    if (tree.head().isEmpty()) {
      return Result.failed(Errno.ESTALE, "the volume was removed");
    }
    OperationId progress = new OperationId(new UUID(c.holder(), OF_HOLDER), 0, 1);
    OperationId refused = new OperationId(progress.client(), 1, 1);
    long before = tree.outcome(progress).map(Outcome::number).orElse(0L);
    Optional<Outcome> lastRefusal = tree.outcome(refused);
    long refusedUpTo = lastRefusal.map(Outcome::number).orElse(0L);
    // Older MRCs stored a time in place of the first refused number.
    long refusedFrom =
        lastRefusal.map(o -> o.answer().orThrow().inode()).filter(n -> n <= refusedUpTo).orElse(0L);
    if (refusedUpTo >= c.first()) {
      refusal = Optional.of("an earlier attempt of this batch was refused");
    }
    isRestricted = c.restriction().isPresent();
    long skipped = Math.max(c.first(), before + 1) - c.first();
    // The gate has to check the inodes that a repeated part names: they exist by now.
    if (skipped < 0 || skipped >= c.changes().size() || (isRestricted && skipped > 0)) {
      return answer(before, refusedFrom);
    }
    List<Deferred> changes = c.changes().subList((int) skipped, c.changes().size());
    refusal = refusal.or(() -> whyRefused(changes, c.restriction()));
    boolean isRefusedWhole = refusal.isPresent();
    long first = c.first() + skipped;
    int taken = 0;
    int applied = 0;
    while (taken < changes.size() && take(changes.get(taken))) {
      taken++;
      applied += refusal.isEmpty() ? 1 : 0;
    }
    pipeline.flush();
    if (isRefusedWhole) {
      var unused = tree.effects().takeLooks(); // a refusal need not wait for other holders
    }
    if (taken == 0) {
      return answer(before, refusedFrom);
    }
    long upTo = first + taken - 1;
    note(progress, upTo, 0);
    if (applied < taken) {
      boolean continues = refusedFrom != 0 && refusedUpTo + 1 == first + applied;
      refusedFrom = continues ? refusedFrom : first + applied;
      note(refused, upTo, refusedFrom);
      owner.evict();
    }
    return answer(upTo, refusedFrom);
  }

  private Result<Taken> answer(long upTo, long refusedFrom) {
    return Result.ok(
        new Taken(upTo, refusal.stream().toList(), true, refusal.isPresent() ? refusedFrom : 0));
  }

  /** Stores a postdated outcome. Outcomes expire by age, and this one must outlive all backlogs. */
  private void note(OperationId id, long upTo, long value) {
    tree.put(
        id,
        new Outcome(
            upTo,
            now.seconds() + Deferred.KEPT.toSeconds(),
            Result.ok(new Outcome.Value(value, false))));
  }

  /** False if the batch has to stop before this change. */
  private boolean take(Deferred change) {
    boolean isTaken =
        switch (change) {
          case Deferred.Mutation c -> mutate(c);
          case Deferred.Vouch _ when refusal.isPresent() -> true;
          case Deferred.Vouch c -> {
            // A refused voucher is no conflict: the size that is reported later counts anyway.
            owner.applied(c);
            yield !mustWait(pipeline.vouch(c));
          }
          case Deferred.ReturnVoucher c ->
              !mustWait(pipeline.returnVoucher(c)) || refusal.isPresent();
        };
    tree.effects().announce(tree, change.at(), feed);
    return isTaken;
  }

  /** Whether the change must wait for a transaction, or for quota from another partition. */
  private boolean mustWait(Result<?> result) {
    return result instanceof Result.Failed<?> f
        && (f.errno() == Errno.EBUSY
            || (f.errno() == Errno.EAGAIN && tree.accounts().mayFindRoom()));
  }

  private boolean mutate(Deferred.Mutation change) {
    if (change instanceof Deferred.Make c && !pipeline.mayUseNumber(c)) {
      finish(c, pipeline.refuse(c, Errno.EEXIST, "inode " + c.inode() + " is not reserved"));
      return true;
    }
    Step step = run(change);
    if (refusal.isEmpty() && mustWait(step.result())) {
      return false;
    }
    if (change instanceof Deferred.Make c) {
      pipeline.useNumber(c);
      if (step.result() instanceof Result.Failed<?>) {
        c.xlocs().ifPresent(xlocs -> removal.discardContent(c.inode(), xlocs));
      }
    }
    finish(change, step);
    return true;
  }

  private Step run(Deferred.Mutation change) {
    if (refusal.isPresent()) {
      return pipeline.refuse(change, Errno.EIO, "its backlog is refused");
    }
    if (isRestricted && !isPlausible(change.at())) {
      return pipeline.refuse(change, Errno.EINVAL, "its time is not plausible");
    }
    for (Binding binding : bindings(change)) {
      if (!holds(binding)) {
        return pipeline.refuse(change, Errno.ESTALE, "the directory entry has changed");
      }
    }
    return pipeline.run(change);
  }

  private void finish(Deferred.Mutation change, Step step) {
    pipeline.audit(change, step);
    if (!(step.result() instanceof Result.Failed<?> f)) {
      owner.applied(change);
    } else if (refusal.isEmpty()) {
      refusal =
          Optional.of((change.describe() + " failed: " + f.errno() + " " + f.detail()).strip());
    }
  }

  private boolean isPlausible(FileTime at) {
    return at.seconds() >= 0
        && at.seconds() <= now.seconds() + CLOCK_ERROR.toSeconds()
        && at.nanos() >= 0
        && at.nanos() <= 999_999_999;
  }

  /** The existing entries that a change removes or moves. */
  private static List<Binding> bindings(Deferred.Mutation change) {
    return switch (change) {
      case Deferred.Unlink c -> List.of(new Binding(c.parent(), c.name(), c.inode()));
      case Deferred.RemoveDirectory c -> List.of(new Binding(c.parent(), c.name(), c.inode()));
      case Deferred.Rename c when c.replaced() == 0 ->
          List.of(new Binding(c.parent(), c.name(), c.inode()));
      case Deferred.Rename c ->
          List.of(
              new Binding(c.parent(), c.name(), c.inode()),
              new Binding(c.newParent(), c.newName(), c.replaced()));
      case Deferred.Make _, Deferred.Link _, Deferred.SetAttributes _, Deferred.ReportSize _ ->
          List.of();
    };
  }

  private boolean holds(Binding b) {
    tree.effects().lookedAt(b.directory());
    return b.name().isValidEntry()
        && tree.dentry(b.directory(), b.name()).filter(d -> d.inode() == b.inode()).isPresent();
  }

  /**
   * Checks a batch before any of it is applied. A claim can be missing without an eviction, if an
   * older MRC granted it or a crash lost its record. The inode's ctime then shows whether another
   * client has changed it. Size reports commute with such changes.
   */
  private Optional<String> whyRefused(List<Deferred> changes, Optional<Restriction> restriction) {
    if (owner.isEvicted()) {
      return Optional.of("the mount was evicted: it did not flush in time, or a change failed");
    }
    // A restricted key must learn nothing about inodes that it cannot reach.
    LongPredicate isVisible = i -> restriction.map(r -> r.reachable().contains(i)).orElse(true);
    Set<Long> seen = new HashSet<>();
    LongPredicate isUnclaimed = inode -> seen.add(inode) && !owner.hasClaim(inode);
    for (Deferred change : changes) {
      if (!(change instanceof Deferred.Mutation c) || c instanceof Deferred.ReportSize) {
        continue;
      }
      boolean isOvertaken = false;
      for (long inode : c.guardedBy()) {
        isOvertaken |= isUnclaimed.test(inode) && isVisible.test(inode) && changedAfter(inode, c);
      }
      for (Binding b : bindings(c)) {
        isOvertaken |=
            isUnclaimed.test(b.inode())
                && isVisible.test(b.directory())
                && holds(b)
                && changedAfter(b.inode(), c);
      }
      if (isOvertaken) {
        return Optional.of(c.describe() + " conflicts with a later change by another client");
      }
      if (c instanceof Deferred.Make) {
        seen.add(c.inode());
      }
    }
    return Optional.empty();
  }

  private boolean changedAfter(long inode, Deferred change) {
    return tree.inode(inode)
        .map(r -> FileTime.of(r.attributes().ctime().toInstant().minus(SLACK)))
        .filter(ctime -> ctime.compareTo(change.at()) > 0)
        .isPresent();
  }
}
