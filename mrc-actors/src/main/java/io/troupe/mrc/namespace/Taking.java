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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Carries out what a holder has answered by itself, each change at its own time. All is as it has
 * found it, unless it was given up meanwhile, or the MRC has lost its last second. Then what others
 * have done stays: a name that is taken gets an ending, and what is not where it was is left alone.
 */
final class Taking {
  /** With a holder's number it names the record of how far its changes are taken. */
  private static final long OF_HOLDER = 0x6465666572726564L;

  private static final int MAX_CONFLICTS = 16;

  private final TreeChange tree;
  private final Removal removal;
  private final Feed feed;
  private final List<String> conflicts = new ArrayList<>();

  Taking(TreeChange tree, Removal removal, Feed feed) {
    this.tree = tree;
    this.removal = removal;
    this.feed = feed;
  }

  /**
   * Stops before a change that has to wait for a transaction.
   *
   * @param each is told of those that are carried out now
   */
  Result<Taken> take(VolumeCommand.HandOver c, FileTime now, Consumer<Deferred> each) {
    if (tree.head().isEmpty()) {
      return Result.failed(Errno.ESTALE, "the volume was removed");
    }
    OperationId place = new OperationId(new UUID(c.holder(), OF_HOLDER), 0, 1);
    long before = tree.outcome(place).map(Outcome::number).orElse(0L);
    long upTo = before;
    for (long i = Math.max(0, before + 1 - c.first()); i < c.changes().size(); i++) {
      Deferred change = c.changes().get((int) i);
      Result<?> result = carryOut(change);
      if (result instanceof Result.Failed<?> f) {
        if (f.errno() == Errno.EBUSY) {
          break;
        }
        conflict(describe(change) + " is dropped: " + f.errno() + " " + f.detail());
        dropContent(change);
      } else {
        each.accept(change);
      }
      tree.effects().announce(tree, change.at(), feed);
      upTo = c.first() + i;
    }
    if (upTo > before) {
      tree.put(place, new Outcome(upTo, now.seconds(), Result.ok(Outcome.Value.DONE)));
    }
    return Result.ok(new Taken(upTo, conflicts, true));
  }

  private void conflict(String what) {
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
          leadsTo(c.parent(), c.name()) == c.inode()
              ? removal.at(c.at()).unlink(c.parent(), c.name())
              : changedByOthers();
      case Deferred.Rename c -> rename(c);
      case Deferred.SetAttributes c ->
          new AttributeUpdates(tree, c.at()).setAttributes(c.inode(), c.change());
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
    Name name = leadsTo(c.parent(), c.name()) == c.inode() ? c.name() : beside(c.name(), c.inode());
    if (leadsTo(c.parent(), name) != c.inode()) {
      return changedByOthers();
    }
    RenameMode mode =
        leadsTo(c.newParent(), c.newName()) == c.replaced()
            ? RenameMode.REPLACE
            : RenameMode.NO_REPLACE;
    Renaming renaming = new Renaming(tree, c.at(), removal.at(c.at()));
    return named(
        c.newParent(),
        c.newName(),
        c.inode(),
        newName -> renaming.rename(c.parent(), name, c.newParent(), newName, mode));
  }

  private long leadsTo(long directory, Name name) {
    tree.effects().lookedAt(directory);
    return name.isValidEntry() ? tree.dentry(directory, name).map(Dentry::inode).orElse(0L) : 0;
  }

  private static Result<?> changedByOthers() {
    return Result.failed(Errno.ESTALE, "the name is not as it was");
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
