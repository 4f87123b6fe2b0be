package io.troupe.actors.audit;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An audit log record of an operation on a file, successful or not.
 *
 * @param at the time by the MRC's clock
 * @param detail further arguments of the action, for display
 * @param errno 0 on success; {@link #BEGUN} for a cross-partition operation, whose outcome follows
 *     in another entry
 */
public record AuditEntry(
    FileTime at,
    Requester by,
    Action action,
    Target target,
    Optional<Target> to,
    String detail,
    int errno) {
  public static final int BEGUN = -1;

  /** The detail of a rename that swaps two entries. */
  public static final String EXCHANGE = "exchange";

  /** The audited operation. Ordinals are persisted. */
  public enum Action {
    OPEN,
    WRITE,
    CREATE,
    MKDIR,
    SYMLINK,
    LINK,
    UNLINK,
    RMDIR,
    RENAME,
    TRUNCATE,
    SETATTR,
    SETXATTR,
    REMOVEXATTR
  }

  /**
   * An inode, or a name in a directory.
   *
   * @param name {@link Name#NONE} for the inode itself
   */
  public record Target(long inode, Name name) {
    public static Target of(long inode) {
      return new Target(inode, Name.NONE);
    }
  }

  /** Creates the entry for opening a file or obtaining a capability for it. */
  public static AuditEntry ofUse(Requester by, long inode, int rights) {
    String access =
        ((rights & PermissionBits.READ) == 0 ? "" : "r")
            + ((rights & PermissionBits.WRITE) == 0 ? "" : "w");
    return of(by, Action.OPEN, Target.of(inode), access);
  }

  /** Creates the entry for a client request; empty if the request is not audited. */
  public static Optional<AuditEntry> of(Requester by, VolumeCommand.Repeatable command) {
    return switch (command) {
      case VolumeCommand.Durable c -> of(by, c.change());
      case VolumeCommand.CreateFile c -> onEntry(by, Action.CREATE, c.parent(), c.name());
      case VolumeCommand.MakeNode c -> onEntry(by, Action.CREATE, c.parent(), c.name());
      case VolumeCommand.MakeDirectory c -> onEntry(by, Action.MKDIR, c.parent(), c.name());
      case VolumeCommand.MakeSymlink c -> onEntry(by, Action.SYMLINK, c.parent(), c.name());
      case VolumeCommand.Unlink c -> onEntry(by, Action.UNLINK, c.parent(), c.name());
      case VolumeCommand.RemoveDirectory c -> onEntry(by, Action.RMDIR, c.parent(), c.name());
      case VolumeCommand.Link c ->
          between(
              by,
              Action.LINK,
              Target.of(c.inode()),
              new Target(c.newParent(), c.newName()),
              c.replaces().isPresent() ? "replace" : "");
      case VolumeCommand.Restore c ->
          between(
              by,
              Action.LINK,
              Target.of(c.inode()),
              new Target(c.directory(), c.name()),
              "restore");
      case VolumeCommand.PurgeTrash c -> onInode(by, Action.UNLINK, c.inode(), "purge");
      case VolumeCommand.Rename c ->
          between(
              by,
              Action.RENAME,
              new Target(c.parent(), c.name()),
              new Target(c.newParent(), c.newName()),
              c.mode() == RenameMode.EXCHANGE ? EXCHANGE : "");
      case VolumeCommand.SetAttributes c ->
          Optional.of(c.change())
              .filter(change -> !change.isOfReader())
              .map(change -> of(by, Action.SETATTR, Target.of(c.inode()), describe(change)));
      case VolumeCommand.ReportSize c ->
          onInode(by, Action.WRITE, c.inode(), "size=" + c.sizeBytes());
      case VolumeCommand.BeginTruncate c ->
          onInode(by, Action.TRUNCATE, c.inode(), "size=" + c.sizeBytes());
      case VolumeCommand.SetXattr c -> onInode(by, Action.SETXATTR, c.inode(), c.name().toString());
      case VolumeCommand.RemoveXattr c ->
          onInode(by, Action.REMOVEXATTR, c.inode(), c.name().toString());
      case VolumeCommand.OpenFile _,
          VolumeCommand.OpenFiles _,
          VolumeCommand.HandOver _,
          VolumeCommand.Retire _ ->
          Optional.empty();
    };
  }

  /** Creates the entry for a successful action. The MRC sets the time. */
  public static AuditEntry of(Requester by, Action action, Target target, String detail) {
    return new AuditEntry(FileTime.EPOCH, by, action, target, Optional.empty(), detail, 0);
  }

  private static Optional<AuditEntry> onEntry(
      Requester by, Action action, long directory, Name name) {
    return Optional.of(of(by, action, new Target(directory, name), ""));
  }

  private static Optional<AuditEntry> onInode(
      Requester by, Action action, long inode, String detail) {
    return Optional.of(of(by, action, Target.of(inode), detail));
  }

  private static Optional<AuditEntry> between(
      Requester by, Action action, Target from, Target to, String detail) {
    return Optional.of(
        new AuditEntry(FileTime.EPOCH, by, action, from, Optional.of(to), detail, 0));
  }

  private static String describe(AttributeChange change) {
    List<String> words = new ArrayList<>();
    change.mode().ifPresent(mode -> words.add("mode=%04o".formatted(mode)));
    change.uid().ifPresent(uid -> words.add("uid=" + Integer.toUnsignedString(uid)));
    change.gid().ifPresent(gid -> words.add("gid=" + Integer.toUnsignedString(gid)));
    if (change.atime().isPresent() || change.mtime().isPresent()) {
      words.add("times");
    }
    return String.join(" ", words);
  }

  public AuditEntry at(FileTime time) {
    return new AuditEntry(time, by, action, target, to, detail, errno);
  }

  /** Returns a copy with a remark appended to the detail. */
  public AuditEntry noting(String remark) {
    return new AuditEntry(at, by, action, target, to, (detail + " " + remark).strip(), errno);
  }

  public AuditEntry endedWith(int number) {
    return new AuditEntry(at, by, action, target, to, detail, number);
  }

  /** Returns a copy with the operation's outcome. A created inode becomes the second target. */
  public AuditEntry endedWith(Result<?> result) {
    return switch (result) {
      case Result.Failed<?> f -> endedWith(f.errno().code());
      case Result.Ok<?>(CreateFileReply found) when !found.created() ->
          of(by, Action.OPEN, target, "");
      case Result.Ok<?>(CreateFileReply created) ->
          withCreatedInode(created.file().attributes().inode());
      case Result.Ok<?>(Attributes created) -> withCreatedInode(created.inode());
      case Result.Ok<?>(Long inode) -> withCreatedInode(inode);
      case Result.Ok<?> done -> this;
    };
  }

  /** Whether the action creates an inode. */
  public boolean makes() {
    return action == Action.CREATE || action == Action.MKDIR || action == Action.SYMLINK;
  }

  private AuditEntry withCreatedInode(long inode) {
    return makes()
        ? new AuditEntry(at, by, action, target, Optional.of(Target.of(inode)), detail, errno)
        : this;
  }
}
