package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.ChangePipeline.Step;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/**
 * Carries out what a holder has answered by itself, each change at its own time. All is as it has
 * found it, unless it was given up meanwhile, or the MRC has lost its last second. Then what others
 * have done stays: a name that is taken gets an ending, and what they have moved or changed is left
 * alone.
 */
final class Taking {
  /** With a holder's number it names the record of how far its changes are taken. */
  private static final long OF_HOLDER = 0x6465666572726564L;

  private static final int MAX_CONFLICTS = 16;

  /** The clock of a mount may differ by so much; what others do after giving it up comes later. */
  private static final Duration SLACK = Duration.ofMillis(100);

  /** How far a restricted key may date a change ahead; MRCs may have different clocks. */
  private static final Duration CLOCK_ERROR = Duration.ofHours(1);

  private final TreeChange tree;
  private final ChangePipeline pipeline;
  private final Removal removal;
  private final Feed feed;
  private final FileTime now;
  private final LongPredicate isAlone;
  private final List<String> conflicts = new ArrayList<>();
  private boolean isRestricted;
  private long number;
  private long lastConflict;

  /** What was deferred before takes nothing away any more: it may have been the only copy. */
  private long lastDropMillis;

  /**
   * @param isAlone whether the holder has held an inode alone all the time
   */
  Taking(
      TreeChange tree,
      ChangePipeline pipeline,
      Removal removal,
      Feed feed,
      FileTime now,
      LongPredicate isAlone) {
    this.tree = tree;
    this.pipeline = pipeline;
    this.removal = removal;
    this.feed = feed;
    this.now = now;
    this.isAlone = isAlone;
  }

  /**
   * Stops before a change that has to wait for a transaction, or for quota.
   *
   * @param each is told of those that are carried out now
   */
  Result<Taken> take(VolumeCommand.HandOver c, Consumer<Deferred> each) {
    if (tree.head().isEmpty()) {
      return Result.failed(Errno.ESTALE, "the volume was removed");
    }
    OperationId progress = new OperationId(new UUID(c.holder(), OF_HOLDER), 0, 1);
    OperationId trouble = new OperationId(progress.client(), 1, 1);
    long before = tree.outcome(progress).map(Outcome::number).orElse(0L);
    tree.outcome(trouble)
        .ifPresent(
            noted -> {
              lastConflict = noted.number();
              lastDropMillis = noted.answer().orThrow().inode();
            });
    if (lastConflict >= c.first()) {
      conflicts.add("an earlier attempt has met changes of others");
    }
    isRestricted = c.restriction().isPresent();
    if (isRestricted && c.first() <= before) {
      // The gate has to check the inodes that the repeated part names: they exist by now.
      return Result.ok(new Taken(before, conflicts, true));
    }
    long upTo = before;
    for (number = Math.max(c.first(), before + 1);
        number - c.first() < c.changes().size();
        number++) {
      if (!take(c.changes().get((int) (number - c.first())), each)) {
        break;
      }
      upTo = number;
    }
    pipeline.flush();
    if (upTo > before) {
      note(progress, upTo, 0);
    }
    if (lastConflict > before) {
      note(trouble, lastConflict, lastDropMillis);
    }
    return Result.ok(new Taken(upTo, conflicts, true));
  }

  /** Outcomes are forgotten by their time, and this one not before all backlogs are. */
  private void note(OperationId id, long upTo, long value) {
    tree.put(
        id,
        new Outcome(
            upTo,
            now.seconds() + Deferred.KEPT.toSeconds(),
            Result.ok(new Outcome.Value(value, false))));
  }

  /** False if the batch has to stop before this change. */
  private boolean take(Deferred change, Consumer<Deferred> each) {
    boolean isTaken =
        switch (change) {
          case Deferred.Mutation c -> mutate(c, each);
          case Deferred.Vouch c -> {
            // A refused voucher is no conflict: the size that is reported later counts anyway.
            each.accept(c);
            yield !mustWait(pipeline.vouch(c));
          }
          case Deferred.ReturnVoucher c -> !mustWait(pipeline.returnVoucher(c));
        };
    tree.effects().announce(tree, change.at(), feed);
    return isTaken;
  }

  /** For a transaction, or for quota from another partition. */
  private boolean mustWait(Result<?> result) {
    return result instanceof Result.Failed<?> f
        && (f.errno() == Errno.EBUSY
            || (f.errno() == Errno.EAGAIN && tree.accounts().mayFindRoom()));
  }

  private boolean mutate(Deferred.Mutation change, Consumer<Deferred> each) {
    if (isRestricted && !isPlausible(change.at())) {
      drop(change, pipeline.refuse(change, Errno.EINVAL, "its time is not plausible"));
      return true;
    }
    if (change instanceof Deferred.Make c && !pipeline.mayUseNumber(c)) {
      drop(c, pipeline.refuse(c, Errno.EEXIST, "inode " + c.inode() + " is not reserved"));
      return true;
    }
    List<Long> newer = directoriesOf(change).filter(d -> isNewer(d, change)).boxed().toList();
    Step step = resolve(change);
    if (mustWait(step.result())) {
      return false;
    }
    if (change instanceof Deferred.Make c) {
      pipeline.useNumber(c);
    }
    if (step.result() instanceof Result.Failed<?>) {
      drop(change, step);
      if (change instanceof Deferred.Make c) {
        c.xlocs().ifPresent(xlocs -> removal.discardContent(c.inode(), xlocs));
      }
    } else {
      newer.forEach(
          d -> tree.put(tree.inode(d).orElseThrow().touched(0, now))); // no time goes back
      pipeline.audit(change, step);
      each.accept(change);
    }
    return true;
  }

  private boolean isPlausible(FileTime at) {
    return at.seconds() >= 0
        && at.seconds() <= now.seconds() + CLOCK_ERROR.toSeconds()
        && at.nanos() >= 0
        && at.nanos() <= 999_999_999;
  }

  private void drop(Deferred.Mutation change, Step step) {
    Result.Failed<?> why = (Result.Failed<?>) step.result();
    conflict(describe(change) + " is dropped: " + why.errno() + " " + why.detail());
    pipeline.audit(change, step);
    if (change instanceof Deferred.Make || change instanceof Deferred.Link) {
      lastDropMillis = now.toInstant().toEpochMilli();
    }
  }

  private static LongStream directoriesOf(Deferred.Mutation change) {
    return switch (change) {
      case Deferred.Make c -> LongStream.of(c.parent());
      case Deferred.Link c -> LongStream.of(c.parent());
      case Deferred.Unlink c -> LongStream.of(c.parent());
      case Deferred.RemoveDirectory c -> LongStream.of(c.parent());
      case Deferred.Rename c -> LongStream.of(c.parent(), c.newParent());
      case Deferred.SetAttributes _, Deferred.ReportSize _ -> LongStream.empty();
    };
  }

  /** Whether others have changed an inode since. */
  private boolean isNewer(long inode, Deferred change) {
    FileTime latest = FileTime.of(change.at().toInstant().plus(SLACK));
    return !isAlone.test(inode)
        && tree.inode(inode).filter(r -> r.attributes().ctime().compareTo(latest) > 0).isPresent();
  }

  private boolean mayGo(long inode, Deferred change) {
    return change.at().toInstant().toEpochMilli() > lastDropMillis && !isNewer(inode, change);
  }

  private void conflict(String what) {
    lastConflict = number;
    if (conflicts.size() < MAX_CONFLICTS) {
      conflicts.add(what.strip());
    }
  }

  /** Adapts a change to what other clients have done since, and runs it. */
  private Step resolve(Deferred.Mutation change) {
    return switch (change) {
      case Deferred.Make c -> named(c.parent(), c.name(), c.inode(), c::named);
      case Deferred.Link c -> named(c.parent(), c.name(), c.inode(), c::named);
      case Deferred.Unlink c -> remove(c, c.parent(), c.name(), c.inode(), c::named);
      case Deferred.RemoveDirectory c -> remove(c, c.parent(), c.name(), c.inode(), c::named);
      case Deferred.Rename c -> rename(c);
      case Deferred.SetAttributes c -> isNewer(c.inode(), c) ? changedByOthers(c) : pipeline.run(c);
      case Deferred.ReportSize c -> pipeline.run(c);
    };
  }

  private Step remove(
      Deferred.Mutation c,
      long directory,
      Name name,
      long inode,
      Function<Name, Deferred.Mutation> named) {
    return nameOf(directory, name, inode)
        .filter(found -> mayGo(inode, c))
        .map(named)
        .map(pipeline::run)
        .orElseGet(() -> changedByOthers(c));
  }

  private Step rename(Deferred.Rename c) {
    Optional<Name> name = nameOf(c.parent(), c.name(), c.inode());
    if (name.isEmpty()) {
      return changedByOthers(c);
    }
    boolean replaces =
        leadsTo(c.newParent(), c.newName()) == c.replaced() && mayGo(c.replaced(), c);
    return named(
        c.newParent(),
        c.newName(),
        c.inode(),
        newName -> c.named(name.get(), newName, replaces ? c.replaced() : 0));
  }

  /** The one that the inode was to get, or the one beside that. */
  private Optional<Name> nameOf(long directory, Name name, long inode) {
    return leadsTo(directory, name) == inode
        ? Optional.of(name)
        : Optional.of(beside(name, inode)).filter(other -> leadsTo(directory, other) == inode);
  }

  private long leadsTo(long directory, Name name) {
    tree.effects().lookedAt(directory);
    return name.isValidEntry() ? tree.dentry(directory, name).map(Dentry::inode).orElse(0L) : 0;
  }

  private Step changedByOthers(Deferred.Mutation change) {
    return pipeline.refuse(change, Errno.ESTALE, "it is not as it was found");
  }

  /** Gives an inode a name, or the one {@linkplain #beside beside} that. */
  private Step named(
      long directory, Name name, long inode, Function<Name, Deferred.Mutation> give) {
    Step given = pipeline.run(give.apply(name));
    if (!(given.result() instanceof Result.Failed<?> f) || f.errno() != Errno.EEXIST) {
      return given;
    }
    Name other = beside(name, inode);
    Step kept = pipeline.run(give.apply(other));
    if (kept.result() instanceof Result.Ok<?>) {
      conflict(name + " in directory " + directory + " was taken: it is called " + other);
    }
    return kept;
  }

  private static Name beside(Name name, long inode) {
    byte[] ending = (".conflict-" + inode).getBytes(StandardCharsets.US_ASCII);
    int kept = Math.min(name.length(), Name.MAX_BYTES - ending.length);
    return Name.of(
        ByteBuffer.allocate(kept + ending.length).put(name.bytes(), 0, kept).put(ending).array());
  }

  private static String describe(Deferred.Mutation change) {
    return switch (change) {
      case Deferred.Make c -> "the new " + c.name() + " in directory " + c.parent();
      case Deferred.Link c -> "the link " + c.name() + " in directory " + c.parent();
      case Deferred.Unlink c -> "the removal of " + c.name() + " in directory " + c.parent();
      case Deferred.RemoveDirectory c ->
          "the removal of " + c.name() + " in directory " + c.parent();
      case Deferred.Rename c -> "the move of " + c.name() + " in directory " + c.parent();
      case Deferred.SetAttributes c -> "a change of inode " + c.inode();
      case Deferred.ReportSize c -> "the size of inode " + c.inode();
    };
  }
}
