package io.troupe.gateway.backlog;

import io.troupe.actors.access.Steps;
import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributeRules;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.Foreseen;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.succession.Memo;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Completes each metadata change locally if write-back allows it, and otherwise sends it to the
 * MRC.
 *
 * @param backlogs empty if all changes go to the MRC
 */
public record ChangeCalls(VolumeId volume, Mrc mrc, Optional<Backlogs> backlogs) {
  /** The outcome of an attempt to buffer a create. */
  public sealed interface Created {
    /**
     * The create is buffered. The backlog reports the file's one open to the MRC; see {@link
     * Backlogs#closes}.
     */
    record Here(FileDescription file) implements Created {}

    /** A previous process has created the file for the same request. */
    record Before(long inode) implements Created {}

    /** The caller must send the create to the MRC. */
    record Not() implements Created {}
  }

  private static <T> CompletionStage<Result<T>> now(T value) {
    return CompletableFuture.completedFuture(Result.ok(value));
  }

  private PartitionId partition(long inode) {
    return PartitionId.ofInode(volume, inode);
  }

  /**
   * Buffers a change, finds it already applied, or sends it to the MRC.
   *
   * @param carriedOut receives the inode if a previous process buffered the change and died
   */
  private <T> CompletionStage<Result<T>> change(
      long inode,
      Backlogs.Kind kind,
      Memo memo,
      Backlogs.Foresight foresight,
      Function<Foreseen, T> deferred,
      LongFunction<CompletionStage<Result<T>>> carriedOut,
      Supplier<CompletionStage<Result<T>>> atMrc) {
    if (backlogs.isPresent()
        && kind != Backlogs.Kind.REPORT
        && backlogs.get().refused().isLost(inode)) {
      return CompletableFuture.completedFuture(RefusedChanges.error(inode));
    }
    if (backlogs.isEmpty() || memo.before().filter(note -> !note.isDeferred()).isPresent()) {
      return atMrc.get();
    }
    if (memo.before().isEmpty()) {
      return backlogs
          .get()
          .defer(partition(inode), kind, memo, foresight)
          .thenCompose(
              change -> change.isPresent() ? now(deferred.apply(change.get())) : atMrc.get());
    }
    Memo.Note note = memo.before().get();
    return backlogs
        .get()
        .isTaken(partition(inode), note)
        .thenCompose(
            taken ->
                switch (taken) {
                  case Result.Ok<Boolean>(Boolean isTaken) ->
                      isTaken ? carriedOut.apply(note.b()) : atMrc.get();
                  case Result.Failed<Boolean> f -> CompletableFuture.completedFuture(f.as());
                });
  }

  private CompletionStage<Result<Attributes>> named(
      Mrc by,
      long parent,
      Name name,
      Backlogs.Foresight foresight,
      Function<ActorRef<Result<Attributes>>, VolumeCommand.Repeatable> command) {
    Memo memo = Memo.ofCall();
    var unused = forgetRefusal(parent, name);
    return change(
        parent,
        Backlogs.Kind.PLAIN,
        memo,
        foresight,
        Foreseen::attributes,
        inode -> mrc.ask(partition(inode), r -> new VolumeCommand.GetAttributes(inode, r)),
        () -> by.once(partition(parent), memo, command));
  }

  /** Returns whether an earlier creation of the name was refused. */
  private boolean forgetRefusal(long parent, Name name) {
    return backlogs.isPresent() && backlogs.get().refused().forgetName(parent, name);
  }

  private CompletionStage<Result<Done>> done(
      long parent,
      Name name,
      Memo memo,
      Backlogs.Foresight foresight,
      Runnable beforeMrc,
      Function<ActorRef<Result<Done>>, VolumeCommand.Repeatable> command) {
    if (forgetRefusal(parent, name)) {
      return CompletableFuture.completedFuture(RefusedChanges.error(parent));
    }
    Function<Done, CompletionStage<Result<Done>>> atMrc =
        checked -> {
          beforeMrc.run();
          return mrc.across().once(partition(parent), memo, command);
        };
    return change(
        parent,
        Backlogs.Kind.PLAIN,
        memo,
        foresight,
        change -> Done.DONE,
        inode -> now(Done.DONE),
        () ->
            Steps.then(
                backlogs.map(b -> b.checkRemoval(parent, name)).orElseGet(() -> now(Done.DONE)),
                atMrc));
  }

  private static int modeOf(FileType type, int mode) {
    return type.bits() | (mode & FileType.PERMISSION_MASK);
  }

  /** Creates a regular file and leaves it open. */
  public CompletionStage<Result<Created>> create(
      long parent, Name name, int mode, Caller caller, Memo memo) {
    var unused = forgetRefusal(parent, name);
    return this.<Created>change(
        parent,
        Backlogs.Kind.OPENING,
        memo,
        (f, places) ->
            f.make(
                parent, name, modeOf(FileType.REGULAR, mode), 0, caller, Optional.empty(), places),
        change ->
            new Created.Here(
                new FileDescription(
                    change.attributes(),
                    ((Deferred.Make) change.change()).xlocs(),
                    Optional.empty())),
        inode -> now(new Created.Before(inode)),
        () -> now(new Created.Not()));
  }

  public CompletionStage<Result<Attributes>> makeNode(
      long parent, Name name, int mode, int rdev, Caller caller) {
    Optional<FileType> type =
        Arrays.stream(FileType.values())
            .filter(
                t ->
                    t.bits() == (mode & FileType.MASK)
                        && t != FileType.DIRECTORY
                        && t != FileType.SYMLINK)
            .findAny();
    return named(
        mrc,
        parent,
        name,
        (f, places) ->
            type.flatMap(
                t -> f.make(parent, name, modeOf(t, mode), rdev, caller, Optional.empty(), places)),
        r -> new VolumeCommand.MakeNode(parent, name, mode, rdev, caller, r));
  }

  public CompletionStage<Result<Attributes>> makeDirectory(
      long parent, Name name, int mode, Caller caller) {
    return named(
        mrc,
        parent,
        name,
        (f, places) ->
            f.make(
                parent,
                name,
                modeOf(FileType.DIRECTORY, mode),
                0,
                caller,
                Optional.empty(),
                places),
        r -> new VolumeCommand.MakeDirectory(parent, name, mode, caller, r));
  }

  public CompletionStage<Result<Attributes>> makeSymlink(
      long parent, Name name, byte[] target, Caller caller) {
    return named(
        mrc,
        parent,
        name,
        (f, places) ->
            target.length == 0 || target.length > AttributeRules.MAX_TARGET_BYTES
                ? Optional.empty()
                : f.make(
                    parent,
                    name,
                    modeOf(FileType.SYMLINK, 0777),
                    0,
                    caller,
                    Optional.of(target),
                    places),
        r -> new VolumeCommand.MakeSymlink(parent, name, target, caller, r));
  }

  public CompletionStage<Result<Attributes>> link(long inode, long parent, Name name) {
    return named(
        mrc.across(),
        parent,
        name,
        (f, places) -> f.link(inode, parent, name),
        r -> new VolumeCommand.Link(inode, parent, name, r));
  }

  /**
   * Removes a name.
   *
   * @param beforeMrc runs first if the request goes to the MRC
   */
  public CompletionStage<Result<Done>> unlink(long parent, Name name, Runnable beforeMrc) {
    return done(
        parent,
        name,
        Memo.ofCall(),
        (f, places) -> f.unlink(parent, name),
        beforeMrc,
        r -> new VolumeCommand.Unlink(parent, name, r));
  }

  public CompletionStage<Result<Done>> removeDirectory(long parent, Name name) {
    boolean mayDefer = backlogs.filter(Backlogs::defersRemoveDirectory).isPresent();
    return done(
        parent,
        name,
        Memo.ofCall(),
        (f, places) -> mayDefer ? f.removeDirectory(parent, name) : Optional.empty(),
        () -> {},
        r -> new VolumeCommand.RemoveDirectory(parent, name, r));
  }

  /**
   * Renames a directory entry.
   *
   * @param beforeMrc runs first if the request goes to the MRC
   */
  public CompletionStage<Result<Done>> rename(
      long parent,
      Name name,
      long newParent,
      Name newName,
      RenameMode mode,
      Memo memo,
      Runnable beforeMrc) {
    var unused = forgetRefusal(newParent, newName);
    return done(
        parent,
        name,
        memo,
        (f, places) ->
            mode == RenameMode.REPLACE || mode == RenameMode.NO_REPLACE
                ? f.rename(parent, name, newParent, newName, mode.mayReplace())
                : Optional.empty(),
        beforeMrc,
        r -> new VolumeCommand.Rename(parent, name, newParent, newName, mode, r));
  }

  private CompletionStage<Result<Attributes>> ofInode(
      long inode,
      Backlogs.Kind kind,
      Memo memo,
      Backlogs.Foresight foresight,
      Function<ActorRef<Result<Attributes>>, VolumeCommand.Repeatable> command) {
    Supplier<CompletionStage<Result<Attributes>>> atMrc =
        () -> mrc.about(inode).once(partition(inode), memo, command);
    return change(inode, kind, memo, foresight, Foreseen::attributes, same -> atMrc.get(), atMrc);
  }

  public CompletionStage<Result<Attributes>> setAttributes(long inode, AttributeChange change) {
    return setAttributes(inode, change, Memo.NONE);
  }

  /** Changes attributes on behalf of the request's user. */
  public CompletionStage<Result<Attributes>> setAttributes(
      long inode, AttributeChange change, Memo memo) {
    return ofInode(
        inode,
        Backlogs.Kind.PLAIN,
        memo.blank(),
        (f, places) -> f.setAttributes(inode, change),
        r -> new VolumeCommand.SetAttributes(inode, change, r));
  }

  /** See {@link VolumeCommand.ReportSize}. */
  public CompletionStage<Result<Attributes>> reportSize(
      long inode, int epoch, long sizeBytes, FileTime mtime, boolean clearPrivileges) {
    return ofInode(
        inode,
        Backlogs.Kind.REPORT,
        Memo.NONE,
        (f, places) -> f.reportSize(inode, epoch, sizeBytes, mtime, clearPrivileges),
        r -> new VolumeCommand.ReportSize(inode, epoch, sizeBytes, mtime, clearPrivileges, r));
  }
}
