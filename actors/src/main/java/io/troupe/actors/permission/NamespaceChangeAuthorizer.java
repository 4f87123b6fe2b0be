package io.troupe.actors.permission;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides whether a client with a restricted key may make a namespace change. The gate applies
 * these rules to single changes, the MRC to each change of a deferred batch, and a mount to predict
 * whether it may defer a change.
 *
 * @param uid the calling user, as the client numbers users; empty for any user of the key
 */
public record NamespaceChangeAuthorizer(
    ClientKeyPermissions grant, OptionalInt uid, InodeLookup inodeLookup) {
  /** The source of inode permissions. */
  public interface InodeLookup {
    /**
     * Looks up an inode and a name in it; EACCES if the user cannot reach it from the key's root.
     */
    CompletionStage<Result<InodePermissions>> find(UserIdentity identity, long inode, Name name);

    /** Looks up an inode without checking the path to it. */
    CompletionStage<Result<InodePermissions>> findUnchecked(long inode);

    /** Looks up a file whose size the user reports. A lookup may waive the path check for that. */
    default CompletionStage<Result<InodePermissions>> findForSizeReport(
        UserIdentity identity, long inode) {
      return find(identity, inode, Name.NONE);
    }

    /** Returns a lookup that also finds the directories in the trash. */
    default InodeLookup withTrash() {
      return this;
    }

    /** Looks up an entry of the trash, without any check. */
    default CompletionStage<Result<TrashEntry>> findTrashEntry(long directory, long removedMicros) {
      return AsyncResultCombinators.denied("the trash is not accessible");
    }
  }

  private static final int WRITE_INTO = PermissionBits.WRITE | PermissionBits.SEARCH;

  /**
   * A permitted change with cluster ids, and the directory entries that the decision depends on.
   */
  public record AuthorizedChange(
      VolumeCommand.Change change, List<DentryPrecondition> preconditions) {}

  public CompletionStage<Result<AuthorizedChange>> authorize(VolumeCommand.Change change) {
    if (!grant().writes() && !(change instanceof VolumeCommand.CreateFile c && !c.exclusive())) {
      return readOnly();
    }
    UserIdentity identity = UserIdentity.of(grant(), uid);
    return switch (change) {
      case VolumeCommand.CreateFile c -> create(c);
      case VolumeCommand.MakeNode c when isDevice(c.mode()) && !identityOf(c.caller()).isRoot() ->
          AsyncResultCombinators.failed(Errno.EPERM, "only root can create device nodes");
      case VolumeCommand.MakeNode c ->
          authorizeNewInode(
              c.parent(),
              c.caller(),
              (directory, caller) ->
                  new VolumeCommand.MakeNode(
                      c.parent(),
                      c.name(),
                      modeOfNew(c.mode(), directory, c.caller()),
                      c.rdev(),
                      caller,
                      c.replyTo()));
      case VolumeCommand.MakeDirectory c ->
          authorizeNewInode(
              c.parent(),
              c.caller(),
              (directory, caller) ->
                  new VolumeCommand.MakeDirectory(
                      c.parent(), c.name(), c.mode(), caller, c.replyTo()));
      case VolumeCommand.MakeSymlink c ->
          authorizeNewInode(
              c.parent(),
              c.caller(),
              (directory, caller) ->
                  new VolumeCommand.MakeSymlink(
                      c.parent(), c.name(), c.target(), caller, c.replyTo()));
      case VolumeCommand.Link c -> link(identity, c);
      case VolumeCommand.Unlink c ->
          AsyncResultCombinators.then(
              authorizeRemoval(identity, c.parent(), c.name(), false),
              observed -> AsyncResultCombinators.ok(new AuthorizedChange(c, observed)));
      case VolumeCommand.RemoveDirectory c ->
          AsyncResultCombinators.then(
              authorizeRemoval(identity, c.parent(), c.name(), false),
              observed -> AsyncResultCombinators.ok(new AuthorizedChange(c, observed)));
      case VolumeCommand.Rename c -> rename(identity, c);
      case VolumeCommand.SetAttributes c -> setAttributes(identity, c);
      case VolumeCommand.ReportSize c ->
          AsyncResultCombinators.then(
              inodeLookup.findForSizeReport(identity, c.inode()),
              file ->
                  AsyncResultCombinators.okIf(
                      PosixPermissions.may(identity, file, PermissionBits.WRITE),
                      new AuthorizedChange(c, List.of()),
                      Errno.EACCES));
      case VolumeCommand.SetXattr c ->
          AsyncResultCombinators.then(
              checkInode(
                  identity,
                  c.inode(),
                  c,
                  deniedXattr(c.name()),
                  file -> PosixPermissions.mayChangeXattr(identity, file, c.name(), false)),
              authorized -> mapAclIds(c));
      case VolumeCommand.RemoveXattr c ->
          checkInode(
              identity,
              c.inode(),
              c,
              deniedXattr(c.name()),
              file -> PosixPermissions.mayChangeXattr(identity, file, c.name(), true));
      case VolumeCommand.TrashChange c -> changeTrash(identity, c);
      case VolumeCommand.Retire c -> AsyncResultCombinators.denied("");
    };
  }

  /** Whether the user may write to a file, and so take a voucher for it. */
  public CompletionStage<Result<InodePermissions>> authorizeWrite(long inode) {
    UserIdentity identity = UserIdentity.of(grant, uid);
    return grant.writes()
        ? AsyncResultCombinators.then(
            inodeLookup.find(identity, inode, Name.NONE),
            found ->
                AsyncResultCombinators.okIf(
                    PosixPermissions.may(identity, found, PermissionBits.WRITE),
                    found,
                    Errno.EACCES))
        : readOnly();
  }

  public static <T> CompletionStage<Result<T>> readOnly() {
    return AsyncResultCombinators.failed(Errno.EROFS, "this client's key is read-only");
  }

  private static Errno deniedXattr(Name name) {
    return name.toString().startsWith("user.") ? Errno.EACCES : Errno.EPERM;
  }

  private static boolean isDevice(int mode) {
    return (mode & FileType.MASK) == FileType.BLOCK_DEVICE.bits()
        || (mode & FileType.MASK) == FileType.CHARACTER_DEVICE.bits();
  }

  private UserIdentity identityOf(Caller caller) {
    return UserIdentity.of(grant(), OptionalInt.of(caller.uid()));
  }

  private Caller toCluster(Caller caller) {
    return UserIdTranslator.of(grant()).map(r -> r.toCluster(caller)).orElse(caller);
  }

  private int modeOfNew(int mode, Attributes directory, Caller caller) {
    return PosixPermissions.modeFor(
        identityOf(caller), mode, AttributeUpdateRules.groupOfNew(directory, toCluster(caller)));
  }

  private CompletionStage<Result<AuthorizedChange>> checkInode(
      UserIdentity identity,
      long inode,
      VolumeCommand.Change change,
      Errno errno,
      Predicate<InodePermissions> rule) {
    return AsyncResultCombinators.then(
        inodeLookup.find(identity, inode, Name.NONE),
        found ->
            AsyncResultCombinators.okIf(
                rule.test(found), new AuthorizedChange(change, List.of()), errno));
  }

  private CompletionStage<Result<InodePermissions>> checkWritable(
      UserIdentity identity, long directory, Name name) {
    return AsyncResultCombinators.then(
        inodeLookup.find(identity, directory, name),
        found ->
            AsyncResultCombinators.okIf(
                PosixPermissions.may(identity, found, WRITE_INTO), found, Errno.EACCES));
  }

  private CompletionStage<Result<AuthorizedChange>> authorizeNewInode(
      long parent, Caller caller, BiFunction<Attributes, Caller, VolumeCommand.Change> change) {
    return AsyncResultCombinators.then(
        checkWritable(identityOf(caller), parent, Name.NONE),
        directory ->
            AsyncResultCombinators.ok(
                new AuthorizedChange(
                    change.apply(directory.attributes(), toCluster(caller)), List.of())));
  }

  /** Authorizes a create. If the file exists, search permission on the directory is enough. */
  private CompletionStage<Result<AuthorizedChange>> create(VolumeCommand.CreateFile c) {
    UserIdentity identity = identityOf(c.caller());
    return AsyncResultCombinators.then(
        inodeLookup.find(identity, c.parent(), c.name()),
        directory -> {
          VolumeCommand.Change create =
              new VolumeCommand.CreateFile(
                  c.parent(),
                  c.name(),
                  modeOfNew(c.mode(), directory.attributes(), c.caller()),
                  toCluster(c.caller()),
                  c.exclusive(),
                  c.opener(),
                  c.replyTo());
          if (grant().writes() && PosixPermissions.may(identity, directory, WRITE_INTO)) {
            return AsyncResultCombinators.ok(new AuthorizedChange(create, List.of()));
          }
          boolean exists =
              directory.target() != 0
                  && PosixPermissions.may(identity, directory, PermissionBits.SEARCH);
          return AsyncResultCombinators.okIf(
              exists,
              new AuthorizedChange(
                  create,
                  List.of(new DentryPrecondition(c.parent(), c.name(), directory.target()))),
              grant().writes() ? Errno.EACCES : Errno.EROFS);
        });
  }

  /**
   * Checks whether the user may remove a directory entry.
   *
   * @param moves whether the entry moves to another parent, which changes a directory's ".."
   */
  private CompletionStage<Result<List<DentryPrecondition>>> authorizeRemoval(
      UserIdentity identity, long parent, Name name, boolean moves) {
    return AsyncResultCombinators.then(
        checkWritable(identity, parent, name),
        directory -> {
          boolean isSticky = PosixPermissions.isStickyFor(identity, directory.attributes());
          List<DentryPrecondition> observed =
              isSticky
                  ? List.of(new DentryPrecondition(parent, name, directory.target()))
                  : List.of();
          if (directory.target() == 0 || !(isSticky || (moves && !identity.isRoot()))) {
            return AsyncResultCombinators.ok(observed);
          }
          return inodeLookup
              .findUnchecked(directory.target())
              .thenCompose(
                  found -> {
                    if (!(found
                        instanceof Result.Ok<InodePermissions>(InodePermissions permissions))) {
                      return AsyncResultCombinators.failed(
                          Errno.EAGAIN,
                          "cannot check permissions: the inode lookup of "
                              + name
                              + " failed; try again");
                    }
                    if (isSticky && !identity.owns(permissions.attributes())) {
                      return AsyncResultCombinators.failed(Errno.EPERM, "");
                    }
                    return AsyncResultCombinators.okIf(
                        !moves
                            || !permissions.attributes().isDirectory()
                            || PosixPermissions.may(identity, permissions, PermissionBits.WRITE),
                        observed,
                        Errno.EACCES);
                  });
        });
  }

  private CompletionStage<Result<AuthorizedChange>> link(
      UserIdentity identity, VolumeCommand.Link c) {
    CompletionStage<Result<List<DentryPrecondition>>> entry =
        c.replaces().isPresent()
            ? authorizeRemoval(identity, c.newParent(), c.newName(), false)
            : AsyncResultCombinators.map(
                checkWritable(identity, c.newParent(), Name.NONE), _ -> List.of());
    return AsyncResultCombinators.then(
        entry,
        observed ->
            AsyncResultCombinators.then(
                inodeLookup.find(identity, c.inode(), Name.NONE),
                file ->
                    AsyncResultCombinators.okIf(
                        PosixPermissions.may(
                                identity, file, PermissionBits.READ | PermissionBits.WRITE)
                            && !PosixPermissions.isPrivilegedFor(identity, file.attributes()),
                        new AuthorizedChange(c, observed),
                        Errno.EPERM)));
  }

  private CompletionStage<Result<AuthorizedChange>> changeTrash(
      UserIdentity identity, VolumeCommand.TrashChange c) {
    return AsyncResultCombinators.then(
        new NamespaceChangeAuthorizer(grant, uid, inodeLookup.withTrash())
            .checkWritable(identity, c.directory(), Name.NONE),
        _ ->
            AsyncResultCombinators.then(
                inodeLookup.findTrashEntry(c.directory(), c.removedMicros()),
                entry ->
                    AsyncResultCombinators.okIf(
                        new TrashAccess(identity, grant.root()).permits(entry),
                        new AuthorizedChange(c, List.of()),
                        Errno.EACCES)));
  }

  private CompletionStage<Result<AuthorizedChange>> rename(
      UserIdentity identity, VolumeCommand.Rename c) {
    if (c.mode().leavesWhiteout() && !identity.isRoot()) {
      return AsyncResultCombinators.failed(
          Errno.EPERM, "only root can create whiteouts (RENAME_WHITEOUT)");
    }
    boolean moves = c.parent() != c.newParent();
    return AsyncResultCombinators.then(
        authorizeRemoval(identity, c.parent(), c.name(), moves),
        from ->
            AsyncResultCombinators.then(
                authorizeRemoval(
                    identity, c.newParent(), c.newName(), moves && c.mode() == RenameMode.EXCHANGE),
                to ->
                    AsyncResultCombinators.ok(
                        new AuthorizedChange(
                            c, Stream.concat(from.stream(), to.stream()).toList()))));
  }

  private CompletionStage<Result<AuthorizedChange>> setAttributes(
      UserIdentity identity, VolumeCommand.SetAttributes c) {
    return AsyncResultCombinators.then(
        inodeLookup.find(identity, c.inode(), Name.NONE),
        found -> {
          Attributes a = found.attributes();
          Optional<AttributeChange> change =
              UserIdTranslator.of(grant())
                  .map(r -> r.toCluster(c.change(), a))
                  .orElse(Optional.of(c.change()))
                  .filter(wanted -> PosixPermissions.mayChange(identity, found, wanted));
          if (change.isEmpty()) {
            return AsyncResultCombinators.failed(Errno.EPERM, "");
          }
          AttributeChange wanted = change.get();
          AttributeChange allowed =
              wanted.mode().isEmpty() || a.isDirectory()
                  ? wanted
                  : wanted.withMode(
                      PosixPermissions.modeFor(
                          identity, wanted.mode().getAsInt(), wanted.gid().orElse(a.gid())));
          return AsyncResultCombinators.ok(
              new AuthorizedChange(
                  new VolumeCommand.SetAttributes(c.inode(), allowed, c.replyTo()), List.of()));
        });
  }

  private CompletionStage<Result<AuthorizedChange>> mapAclIds(VolumeCommand.SetXattr c) {
    Optional<byte[]> value =
        UserIdTranslator.of(grant())
            .filter(r -> Acl.isAclXattr(c.name()))
            .map(r -> r.toCluster(c.value()))
            .orElse(Optional.of(c.value()));
    return value.isEmpty()
        ? AsyncResultCombinators.failed(
            Errno.EINVAL,
            "the ACL is malformed, or names an id that this client's key does not map uniquely")
        : AsyncResultCombinators.ok(
            new AuthorizedChange(
                new VolumeCommand.SetXattr(c.inode(), c.name(), value.get(), c.mode(), c.replyTo()),
                List.of()));
  }
}
