package io.troupe.actors.access;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributeRules;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.Sighting;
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
public record ChangeAuthorizer(Grant grant, OptionalInt uid, Inodes inodes) {
  /** The source of inode permissions. */
  public interface Inodes {
    /**
     * Looks up an inode and a name in it; EACCES if the user cannot reach it from the key's root.
     */
    CompletionStage<Result<Protection>> find(Identity who, long inode, Name name);

    /** Looks up an inode without checking the path to it. */
    CompletionStage<Result<Protection>> any(long inode);
  }

  private static final int WRITE_INTO = Rights.WRITE | Rights.SEARCH;

  /**
   * A permitted change with cluster ids, and the directory entries that the decision depends on.
   */
  public record Passed(VolumeCommand.Change change, List<Sighting> sightings) {
    public Passed(VolumeCommand.Change change) {
      this(change, List.of());
    }
  }

  public CompletionStage<Result<Passed>> authorize(VolumeCommand.Change change) {
    if (!grant().writes() && !(change instanceof VolumeCommand.CreateFile c && !c.exclusive())) {
      return readOnly();
    }
    Identity who = Identity.of(grant(), uid);
    return switch (change) {
      case VolumeCommand.CreateFile c -> create(c);
      case VolumeCommand.MakeNode c when isDevice(c.mode()) && !as(c.caller()).isRoot() ->
          Steps.failed(Errno.EPERM, "only root can create device nodes");
      case VolumeCommand.MakeNode c ->
          make(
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
          make(
              c.parent(),
              c.caller(),
              (directory, caller) ->
                  new VolumeCommand.MakeDirectory(
                      c.parent(), c.name(), c.mode(), caller, c.replyTo()));
      case VolumeCommand.MakeSymlink c ->
          make(
              c.parent(),
              c.caller(),
              (directory, caller) ->
                  new VolumeCommand.MakeSymlink(
                      c.parent(), c.name(), c.target(), caller, c.replyTo()));
      case VolumeCommand.Link c ->
          Steps.then(
              writable(who, c.newParent(), Name.NONE),
              directory ->
                  on(
                      who,
                      c.inode(),
                      c,
                      Errno.EPERM,
                      file ->
                          Permissions.may(who, file, Rights.READ | Rights.WRITE)
                              && !Permissions.isPrivilegedFor(who, file.attributes())));
      case VolumeCommand.Unlink c ->
          Steps.then(
              leaving(who, c.parent(), c.name(), false), seen -> Steps.ok(new Passed(c, seen)));
      case VolumeCommand.RemoveDirectory c ->
          Steps.then(
              leaving(who, c.parent(), c.name(), false), seen -> Steps.ok(new Passed(c, seen)));
      case VolumeCommand.Rename c -> rename(who, c);
      case VolumeCommand.SetAttributes c -> setAttributes(who, c);
      case VolumeCommand.ReportSize c ->
          on(who, c.inode(), c, Errno.EACCES, file -> Permissions.may(who, file, Rights.WRITE));
      case VolumeCommand.SetXattr c ->
          Steps.then(
              on(
                  who,
                  c.inode(),
                  c,
                  deniedXattr(c.name()),
                  file -> Permissions.mayChangeXattr(who, file, c.name(), false)),
              passed -> renumbered(c));
      case VolumeCommand.RemoveXattr c ->
          on(
              who,
              c.inode(),
              c,
              deniedXattr(c.name()),
              file -> Permissions.mayChangeXattr(who, file, c.name(), true));
      case VolumeCommand.Retire c -> Steps.denied("");
    };
  }

  /** Whether the user may write to a file, and so take a voucher for it. */
  public CompletionStage<Result<Protection>> authorizeWrite(long inode) {
    Identity who = Identity.of(grant, uid);
    return grant.writes()
        ? Steps.then(
            inodes.find(who, inode, Name.NONE),
            found -> Steps.okIf(Permissions.may(who, found, Rights.WRITE), found, Errno.EACCES))
        : readOnly();
  }

  public static <T> CompletionStage<Result<T>> readOnly() {
    return Steps.failed(Errno.EROFS, "this client's key allows no changes");
  }

  private static Errno deniedXattr(Name name) {
    return name.toString().startsWith("user.") ? Errno.EACCES : Errno.EPERM;
  }

  private static boolean isDevice(int mode) {
    return (mode & FileType.MASK) == FileType.BLOCK_DEVICE.bits()
        || (mode & FileType.MASK) == FileType.CHARACTER_DEVICE.bits();
  }

  private Identity as(Caller caller) {
    return Identity.of(grant(), OptionalInt.of(caller.uid()));
  }

  private Caller in(Caller caller) {
    return Renumbering.of(grant()).map(r -> r.in(caller)).orElse(caller);
  }

  private int modeOfNew(int mode, Attributes directory, Caller caller) {
    return Permissions.modeFor(as(caller), mode, AttributeRules.groupOfNew(directory, in(caller)));
  }

  private CompletionStage<Result<Passed>> on(
      Identity who,
      long inode,
      VolumeCommand.Change change,
      Errno otherwise,
      Predicate<Protection> rule) {
    return Steps.then(
        inodes.find(who, inode, Name.NONE),
        found -> Steps.okIf(rule.test(found), new Passed(change), otherwise));
  }

  private CompletionStage<Result<Protection>> writable(Identity who, long directory, Name name) {
    return Steps.then(
        inodes.find(who, directory, name),
        found -> Steps.okIf(Permissions.may(who, found, WRITE_INTO), found, Errno.EACCES));
  }

  private CompletionStage<Result<Passed>> make(
      long parent, Caller caller, BiFunction<Attributes, Caller, VolumeCommand.Change> change) {
    return Steps.then(
        writable(as(caller), parent, Name.NONE),
        directory -> Steps.ok(new Passed(change.apply(directory.attributes(), in(caller)))));
  }

  /** Authorizes a create. If the file exists, search permission on the directory is enough. */
  private CompletionStage<Result<Passed>> create(VolumeCommand.CreateFile c) {
    Identity who = as(c.caller());
    return Steps.then(
        inodes.find(who, c.parent(), c.name()),
        directory -> {
          VolumeCommand.Change create =
              new VolumeCommand.CreateFile(
                  c.parent(),
                  c.name(),
                  modeOfNew(c.mode(), directory.attributes(), c.caller()),
                  in(c.caller()),
                  c.exclusive(),
                  c.opener(),
                  c.replyTo());
          if (grant().writes() && Permissions.may(who, directory, WRITE_INTO)) {
            return Steps.ok(new Passed(create));
          }
          boolean isThere =
              directory.target() != 0 && Permissions.may(who, directory, Rights.SEARCH);
          return Steps.okIf(
              isThere,
              new Passed(create, List.of(new Sighting(c.parent(), c.name(), directory.target()))),
              grant().writes() ? Errno.EACCES : Errno.EROFS);
        });
  }

  /**
   * Checks whether the user may remove a directory entry.
   *
   * @param moves whether the entry moves to another parent, which changes a directory's ".."
   */
  private CompletionStage<Result<List<Sighting>>> leaving(
      Identity who, long parent, Name name, boolean moves) {
    return Steps.then(
        writable(who, parent, name),
        directory -> {
          boolean isSticky = Permissions.isStickyFor(who, directory.attributes());
          List<Sighting> seen =
              isSticky ? List.of(new Sighting(parent, name, directory.target())) : List.of();
          if (directory.target() == 0 || !(isSticky || (moves && !who.isRoot()))) {
            return Steps.ok(seen);
          }
          return inodes
              .any(directory.target())
              .thenCompose(
                  found -> {
                    if (!(found instanceof Result.Ok<Protection>(Protection it))) {
                      return Steps.failed(
                          Errno.EAGAIN, "the inode of " + name + " is temporarily unavailable");
                    }
                    if (isSticky && !who.owns(it.attributes())) {
                      return Steps.failed(Errno.EPERM, "");
                    }
                    return Steps.okIf(
                        !moves
                            || !it.attributes().isDirectory()
                            || Permissions.may(who, it, Rights.WRITE),
                        seen,
                        Errno.EACCES);
                  });
        });
  }

  private CompletionStage<Result<Passed>> rename(Identity who, VolumeCommand.Rename c) {
    if (c.mode().leavesWhiteout() && !who.isRoot()) {
      return Steps.failed(Errno.EPERM, "only root can create whiteouts");
    }
    boolean moves = c.parent() != c.newParent();
    return Steps.then(
        leaving(who, c.parent(), c.name(), moves),
        from ->
            Steps.then(
                leaving(who, c.newParent(), c.newName(), moves && c.mode() == RenameMode.EXCHANGE),
                to -> Steps.ok(new Passed(c, Stream.concat(from.stream(), to.stream()).toList()))));
  }

  private CompletionStage<Result<Passed>> setAttributes(
      Identity who, VolumeCommand.SetAttributes c) {
    return Steps.then(
        inodes.find(who, c.inode(), Name.NONE),
        found -> {
          Attributes a = found.attributes();
          Optional<AttributeChange> change =
              Renumbering.of(grant())
                  .map(r -> r.in(c.change(), a))
                  .orElse(Optional.of(c.change()))
                  .filter(wanted -> Permissions.mayChange(who, found, wanted));
          if (change.isEmpty()) {
            return Steps.failed(Errno.EPERM, "");
          }
          AttributeChange wanted = change.get();
          AttributeChange allowed =
              wanted.mode().isEmpty() || a.isDirectory()
                  ? wanted
                  : wanted.withMode(
                      Permissions.modeFor(
                          who, wanted.mode().getAsInt(), wanted.gid().orElse(a.gid())));
          return Steps.ok(
              new Passed(new VolumeCommand.SetAttributes(c.inode(), allowed, c.replyTo())));
        });
  }

  private CompletionStage<Result<Passed>> renumbered(VolumeCommand.SetXattr c) {
    Optional<byte[]> value =
        Renumbering.of(grant())
            .filter(r -> Acl.isName(c.name()))
            .map(r -> r.in(c.value()))
            .orElse(Optional.of(c.value()));
    return value.isEmpty()
        ? Steps.failed(
            Errno.EINVAL,
            "the ACL is malformed, or names an id that this client's key does not map uniquely")
        : Steps.ok(
            new Passed(
                new VolumeCommand.SetXattr(
                    c.inode(), c.name(), value.get(), c.mode(), c.replyTo())));
  }
}
