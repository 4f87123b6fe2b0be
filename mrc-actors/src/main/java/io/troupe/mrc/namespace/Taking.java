package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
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

  private final TreeChange tree;
  private final Removal removal;
  private final Feed feed;
  private final FileTime now;
  private final LongPredicate isAlone;
  private final List<String> conflicts = new ArrayList<>();
  private long number;
  private long lastConflict;

  /** What was deferred before takes nothing away any more: it may have been the only copy. */
  private long lastDropMillis;

  /**
   * @param isAlone whether the holder has held an inode alone all the time
   */
  Taking(TreeChange tree, Removal removal, Feed feed, FileTime now, LongPredicate isAlone) {
    this.tree = tree;
    this.removal = removal;
    this.feed = feed;
    this.now = now;
    this.isAlone = isAlone;
  }

  /**
   * Stops before a change that has to wait for a transaction.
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
    long upTo = before;
    for (number = Math.max(c.first(), before + 1);
        number - c.first() < c.changes().size();
        number++) {
      if (!take(c.changes().get((int) (number - c.first())), each)) {
        break;
      }
      upTo = number;
    }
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

  private boolean take(Deferred change, Consumer<Deferred> each) {
    List<Long> newer = directoriesOf(change).filter(d -> isNewer(d, change)).boxed().toList();
    Result<?> result = carryOut(change);
    if (result instanceof Result.Failed<?> f) {
      if (f.errno() == Errno.EBUSY) {
        return false;
      }
      conflict(describe(change) + " is dropped: " + f.errno() + " " + f.detail());
      dropContent(change);
      if (change instanceof Deferred.Make || change instanceof Deferred.Link) {
        lastDropMillis = now.toInstant().toEpochMilli();
      }
    } else {
      newer.forEach(
          d -> tree.put(tree.inode(d).orElseThrow().touched(0, now))); // no time goes back
      each.accept(change);
    }
    tree.effects().announce(tree, change.at(), feed);
    return true;
  }

  private static LongStream directoriesOf(Deferred change) {
    return switch (change) {
      case Deferred.Make c -> LongStream.of(c.parent());
      case Deferred.Link c -> LongStream.of(c.parent());
      case Deferred.Unlink c -> LongStream.of(c.parent());
      case Deferred.Rename c -> LongStream.of(c.parent(), c.newParent());
      case Deferred.SetAttributes c -> LongStream.empty();
      case Deferred.ReportSize c -> LongStream.empty();
    };
  }

  /** Whether others have changed an inode since. */
  private boolean isNewer(long inode, Deferred change) {
    return !isAlone.test(inode)
        && tree.inode(inode)
            .filter(
                r ->
                    r.attributes().ctime().toInstant().isAfter(change.at().toInstant().plus(SLACK)))
            .isPresent();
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

  private void dropContent(Deferred change) {
    if (change instanceof Deferred.Make m && isNew(m.inode())) {
      m.xlocs().ifPresent(xlocs -> removal.discardContent(m.inode(), xlocs));
    }
  }

  private boolean isNew(long inode) {
    return tree.isHere(inode)
        && inode < tree.inodeOf(tree.head().orElseThrow().nextSerial())
        && tree.inode(inode).isEmpty();
  }

  private Result<?> carryOut(Deferred change) {
    return switch (change) {
      case Deferred.Make c ->
          isNew(c.inode())
              ? named(c.parent(), c.name(), c.inode(), name -> make(c, name))
              : Result.failed(Errno.EEXIST, "inode " + c.inode() + " is not to be had");
      case Deferred.Link c ->
          named(
              c.parent(),
              c.name(),
              c.inode(),
              name -> creation(c.at(), Optional.empty()).link(c.inode(), c.parent(), name));
      case Deferred.Unlink c ->
          nameOf(c.parent(), c.name(), c.inode())
              .filter(name -> mayGo(c.inode(), c))
              .map(name -> removal.at(c.at()).unlink(c.parent(), name))
              .orElseGet(Taking::changedByOthers);
      case Deferred.Rename c -> rename(c);
      case Deferred.SetAttributes c ->
          isNewer(c.inode(), c)
              ? changedByOthers()
              : new AttributeUpdates(tree, c.at()).setAttributes(c.inode(), c.change());
      case Deferred.ReportSize c ->
          new Sizes(tree, c.at())
              .reportSize(
                  c.inode(),
                  c.truncateEpoch(),
                  c.sizeBytes(),
                  Optional.of(c.mtime()),
                  c.clearPrivileges());
    };
  }

  private Creation creation(FileTime at, Optional<XLocSet> xlocs) {
    Result<XLocSet> place =
        xlocs.<Result<XLocSet>>map(Result::ok).orElse(Result.failed(Errno.EINVAL));
    return new Creation(tree, at, (inode, replicas) -> place, DirectoryPlacement.WITH_PARENT);
  }

  private Result<?> make(Deferred.Make c, Name name) {
    return creation(c.at(), c.xlocs())
        .make(
            c.parent(),
            name,
            c.mode(),
            c.rdev(),
            c.caller(),
            c.target(),
            OptionalLong.of(c.inode()));
  }

  private Result<?> rename(Deferred.Rename c) {
    Optional<Name> name = nameOf(c.parent(), c.name(), c.inode());
    if (name.isEmpty()) {
      return changedByOthers();
    }
    RenameMode mode =
        leadsTo(c.newParent(), c.newName()) == c.replaced() && mayGo(c.replaced(), c)
            ? RenameMode.REPLACE
            : RenameMode.NO_REPLACE;
    Renaming renaming = new Renaming(tree, c.at(), removal.at(c.at()));
    return named(
        c.newParent(),
        c.newName(),
        c.inode(),
        newName -> renaming.rename(c.parent(), name.get(), c.newParent(), newName, mode));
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

  private static <T> Result<T> changedByOthers() {
    return Result.failed(Errno.ESTALE, "it is not as it was found");
  }

  /** Gives an inode a name, or the one {@linkplain #beside beside} that. */
  private Result<?> named(long directory, Name name, long inode, Function<Name, Result<?>> give) {
    Result<?> given = give.apply(name);
    if (!(given instanceof Result.Failed<?> f) || f.errno() != Errno.EEXIST) {
      return given;
    }
    Name other = beside(name, inode);
    Result<?> kept = give.apply(other);
    if (kept instanceof Result.Ok<?>) {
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

  private static String describe(Deferred change) {
    return switch (change) {
      case Deferred.Make c -> "the new " + c.name() + " in directory " + c.parent();
      case Deferred.Link c -> "the link " + c.name() + " in directory " + c.parent();
      case Deferred.Unlink c -> "the removal of " + c.name() + " in directory " + c.parent();
      case Deferred.Rename c -> "the move of " + c.name() + " in directory " + c.parent();
      case Deferred.SetAttributes c -> "a change of inode " + c.inode();
      case Deferred.ReportSize c -> "the size of inode " + c.inode();
    };
  }
}
