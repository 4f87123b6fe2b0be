package io.troupe.gateway.backlog;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.delegation.PredictedMetadataChange;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.succession.IdempotencyRecord;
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
public record MetadataChangeRouter(
    VolumeId volume, MetadataRpcClient mrc, Optional<MetadataWriteBack> backlogs) {
  /** The outcome of an attempt to buffer a create. */
  public sealed interface CreateOutcome {
    /**
     * The create is buffered. The write-back queue reports the file's one open to the MRC; see
     * {@link MetadataWriteBack#closeLocally}.
     */
    record Buffered(AttributesAndLayout file) implements CreateOutcome {}

    /** A previous process has created the file for the same request. */
    record AlreadyApplied(long inode) implements CreateOutcome {}

    /** The caller must send the create to the MRC. */
    record NotBuffered() implements CreateOutcome {}
  }

  private PartitionId partition(long inode) {
    return PartitionId.ofInode(volume, inode);
  }

  /**
   * Buffers a change, finds it already applied, or sends it to the MRC.
   *
   * @param alreadyApplied receives the inode if a previous process buffered the change and died
   */
  private <T> CompletionStage<Result<T>> change(
      long inode,
      MetadataWriteBack.Kind kind,
      IdempotencyRecord idempotency,
      MetadataWriteBack.LocalOperation operation,
      Function<PredictedMetadataChange, T> deferred,
      LongFunction<CompletionStage<Result<T>>> alreadyApplied,
      Supplier<CompletionStage<Result<T>>> atMrc) {
    if (backlogs.isPresent()
        && kind != MetadataWriteBack.Kind.REPORT
        && backlogs.get().refused().isLost(inode)) {
      return CompletableFuture.completedFuture(RejectedMetadataChangeTracker.error(inode));
    }
    if (backlogs.isEmpty() || idempotency.before().filter(note -> !note.isDeferred()).isPresent()) {
      return atMrc.get();
    }
    if (idempotency.before().isEmpty()) {
      return backlogs
          .get()
          .defer(partition(inode), kind, idempotency, operation)
          .thenCompose(
              change -> change.isPresent() ? ok(deferred.apply(change.get())) : atMrc.get());
    }
    IdempotencyRecord.Note note = idempotency.before().get();
    return then(
        backlogs.get().isApplied(partition(inode), note),
        isApplied -> isApplied ? alreadyApplied.apply(note.b()) : atMrc.get());
  }

  private CompletionStage<Result<Attributes>> addName(
      MetadataRpcClient rpcClient,
      long parent,
      Name name,
      MetadataWriteBack.LocalOperation operation,
      Function<ActorRef<Result<Attributes>>, VolumeCommand.Repeatable> command) {
    IdempotencyRecord idempotency = mrc.mailbox().memo();
    var unused = forgetRefusal(parent, name);
    return change(
        parent,
        MetadataWriteBack.Kind.PLAIN,
        idempotency,
        operation,
        PredictedMetadataChange::attributes,
        inode -> mrc.ask(partition(inode), r -> new VolumeCommand.GetAttributes(inode, r)),
        () -> rpcClient.once(partition(parent), idempotency, command));
  }

  /** Returns whether an earlier creation of the name was refused. */
  private boolean forgetRefusal(long parent, Name name) {
    return backlogs.isPresent() && backlogs.get().refused().forgetName(parent, name);
  }

  private CompletionStage<Result<Done>> removeName(
      long parent,
      Name name,
      IdempotencyRecord idempotency,
      MetadataWriteBack.LocalOperation operation,
      Runnable beforeMrc,
      Function<ActorRef<Result<Done>>, VolumeCommand.Repeatable> command) {
    if (forgetRefusal(parent, name)) {
      return CompletableFuture.completedFuture(RejectedMetadataChangeTracker.error(parent));
    }
    AsyncResultCombinators.Step<Done, Done> atMrc =
        checked -> {
          beforeMrc.run();
          return mrc.across().once(partition(parent), idempotency, command);
        };
    return change(
        parent,
        MetadataWriteBack.Kind.REMOVAL,
        idempotency,
        operation,
        change -> Done.DONE,
        inode -> done(),
        () ->
            then(
                backlogs
                    .map(b -> b.checkRemoval(parent, name))
                    .orElseGet(AsyncResultCombinators::done),
                atMrc));
  }

  private static int modeOf(FileType type, int mode) {
    return type.bits() | (mode & FileType.PERMISSION_MASK);
  }

  /** Creates a regular file and leaves it open. */
  public CompletionStage<Result<CreateOutcome>> create(
      long parent, Name name, int mode, Caller caller, IdempotencyRecord idempotency) {
    var unused = forgetRefusal(parent, name);
    return this.<CreateOutcome>change(
        parent,
        MetadataWriteBack.Kind.OPENING,
        idempotency,
        (f, places) ->
            f.make(
                parent, name, modeOf(FileType.REGULAR, mode), 0, caller, Optional.empty(), places),
        change ->
            new CreateOutcome.Buffered(
                new AttributesAndLayout(
                    change.attributes(),
                    ((BufferedMetadataChange.Make) change.change()).xlocs(),
                    Optional.empty())),
        inode -> ok(new CreateOutcome.AlreadyApplied(inode)),
        () -> ok(new CreateOutcome.NotBuffered()));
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
    return addName(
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
    return addName(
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
    return addName(
        mrc,
        parent,
        name,
        (f, places) ->
            target.length == 0 || target.length > AttributeUpdateRules.MAX_TARGET_BYTES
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

  public CompletionStage<Result<Attributes>> link(
      long inode, long parent, Name name, Optional<ExpectedInode> replaces) {
    return addName(
        mrc.across(),
        parent,
        name,
        (f, places) -> replaces.isEmpty() ? f.link(inode, parent, name) : Optional.empty(),
        r -> new VolumeCommand.Link(inode, parent, name, r, replaces));
  }

  /**
   * Removes a name.
   *
   * @param beforeMrc runs first if the request goes to the MRC
   */
  public CompletionStage<Result<Done>> unlink(long parent, Name name, Runnable beforeMrc) {
    return removeName(
        parent,
        name,
        mrc.mailbox().memo(),
        (f, places) -> f.unlink(parent, name),
        beforeMrc,
        r -> new VolumeCommand.Unlink(parent, name, r));
  }

  public CompletionStage<Result<Done>> removeDirectory(
      long parent, Name name, Optional<ExpectedInode> expected) {
    boolean mayDefer =
        expected.isEmpty() && backlogs.filter(MetadataWriteBack::defersRemoveDirectory).isPresent();
    return removeName(
        parent,
        name,
        mrc.mailbox().memo(),
        (f, places) -> mayDefer ? f.removeDirectory(parent, name) : Optional.empty(),
        () -> {},
        r -> new VolumeCommand.RemoveDirectory(parent, name, r, expected));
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
      IdempotencyRecord idempotency,
      Runnable beforeMrc) {
    var unused = forgetRefusal(newParent, newName);
    return removeName(
        parent,
        name,
        idempotency,
        (f, places) ->
            mode == RenameMode.REPLACE || mode == RenameMode.NO_REPLACE
                ? f.rename(parent, name, newParent, newName, mode.mayReplace())
                : Optional.empty(),
        beforeMrc,
        r -> new VolumeCommand.Rename(parent, name, newParent, newName, mode, r));
  }

  private CompletionStage<Result<Attributes>> changeInode(
      long inode,
      MetadataWriteBack.Kind kind,
      IdempotencyRecord idempotency,
      MetadataWriteBack.LocalOperation operation,
      Function<ActorRef<Result<Attributes>>, VolumeCommand.Repeatable> command) {
    Supplier<CompletionStage<Result<Attributes>>> atMrc =
        () -> mrc.about(inode).once(partition(inode), idempotency, command);
    return change(
        inode,
        kind,
        idempotency,
        operation,
        PredictedMetadataChange::attributes,
        same -> atMrc.get(),
        atMrc);
  }

  public CompletionStage<Result<Attributes>> setAttributes(long inode, AttributeChange change) {
    return setAttributes(inode, change, IdempotencyRecord.NONE);
  }

  /** Changes attributes on behalf of the request's user. */
  public CompletionStage<Result<Attributes>> setAttributes(
      long inode, AttributeChange change, IdempotencyRecord idempotency) {
    return changeInode(
        inode,
        MetadataWriteBack.Kind.PLAIN,
        idempotency.blank(),
        (f, places) -> f.setAttributes(inode, change),
        r -> new VolumeCommand.SetAttributes(inode, change, r));
  }

  /** Sets an extended attribute. */
  public CompletionStage<Result<Done>> setXattr(
      long inode, Name name, byte[] value, XattrMode mode) {
    IdempotencyRecord idempotency = mrc.mailbox().memo();
    Supplier<CompletionStage<Result<Done>>> atMrc =
        () ->
            mrc.once(
                partition(inode),
                idempotency,
                r -> new VolumeCommand.SetXattr(inode, name, value, mode, r));
    boolean mayAdd =
        mode != XattrMode.REPLACE && backlogs.filter(MetadataWriteBack::defersXattrs).isPresent();
    Optional<Acl> acl = name.equals(Acl.ACCESS) ? Acl.decode(value) : Optional.empty();
    return change(
        inode,
        MetadataWriteBack.Kind.PLAIN,
        idempotency,
        (f, places) ->
            acl.flatMap(a -> f.setAccessAcl(inode, a))
                .or(() -> mayAdd ? f.addXattr(inode, name, value) : Optional.empty()),
        change -> Done.DONE,
        same -> done(),
        atMrc);
  }

  /** See {@link VolumeCommand.ReportSize#NO_GAPS}. */
  public CompletionStage<Result<Attributes>> reportNoGaps(Attributes file) {
    return reportSize(
        file.inode(),
        file.truncateEpoch(),
        file.sizeBytes(),
        file.mtime(),
        false,
        Optional.of(VolumeCommand.ReportSize.NO_GAPS),
        Optional.empty());
  }

  /** See {@link VolumeCommand.ReportSize}. */
  public CompletionStage<Result<Attributes>> reportSize(
      long inode,
      int epoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges,
      Optional<Long> gaplessFrom,
      Optional<FileTime> removesMark) {
    return changeInode(
        inode,
        MetadataWriteBack.Kind.REPORT,
        IdempotencyRecord.NONE,
        (f, places) ->
            f.reportSize(inode, epoch, sizeBytes, mtime, clearPrivileges, gaplessFrom, removesMark),
        r ->
            new VolumeCommand.ReportSize(
                inode,
                epoch,
                sizeBytes,
                mtime,
                clearPrivileges,
                r,
                false,
                Optional.empty(),
                removesMark,
                0,
                gaplessFrom));
  }
}
