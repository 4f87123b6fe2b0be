package io.troupe.actors.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A metadata write-back change: a mount has acknowledged it locally under exclusive delegations,
 * and sends it to the MRC later. Each records the state that the mount saw, so that a change that
 * arrives after the mount lost its delegations does not undo the work of other clients.
 */
public sealed interface BufferedMetadataChange {
  /** How long a change may still be flushed and is guaranteed to be applied only once. */
  Duration KEPT = Duration.ofDays(30);

  /** Returns when the mount acknowledged the change, by the MRC's clock. */
  FileTime at();

  /** The inodes whose permissions decide whether a restricted key may do this. */
  List<Long> guardedBy();

  /** A change that a client could also ask the MRC for directly. */
  sealed interface Mutation extends BufferedMetadataChange {
    /** The calling user, as the client numbers users; empty if unknown. */
    OptionalInt uid();

    /** The inode that is created, named, moved, removed or changed. */
    long inode();

    /** Describes the change for a log. */
    default String describe() {
      return switch (this) {
        case Make c -> "the new " + c.name() + " in directory " + c.parent();
        case Link c -> "the link " + c.name() + " in directory " + c.parent();
        case Unlink c -> "the removal of " + c.name() + " in directory " + c.parent();
        case RemoveDirectory c -> "the removal of " + c.name() + " in directory " + c.parent();
        case Rename c -> "the move of " + c.name() + " in directory " + c.parent();
        case SetAttributes c -> "a change of inode " + c.inode();
        case AddXattr c -> "the attribute " + c.name() + " of inode " + c.inode();
        case ReportSize c -> "the size of inode " + c.inode();
        case SetSizeMark c -> "the size mark of inode " + c.inode();
      };
    }

    /**
     * The equivalent direct request. Authorization, validation and the audit log work on that form.
     *
     * @param unanswered fills the request's {@code replyTo}; nothing is sent to it
     */
    VolumeCommand.Change asChange(ActorRef<?> unanswered);
  }

  /**
   * Creates an inode and its directory entry.
   *
   * @param inode a {@link io.troupe.actors.delegation.ReservedInodeRange} inode number
   * @param mode includes the file type
   * @param xlocs present for a regular file
   * @param target present for a symlink
   */
  record Make(
      FileTime at,
      long parent,
      Name name,
      long inode,
      int mode,
      int rdev,
      Caller caller,
      Optional<ReplicaLocationList> xlocs,
      Optional<byte[]> target)
      implements Mutation {
    @Override
    public OptionalInt uid() {
      return OptionalInt.of(caller.uid());
    }

    @Override
    public List<Long> guardedBy() {
      return List.of(parent);
    }

    @Override
    public VolumeCommand.Change asChange(ActorRef<?> unanswered) {
      ActorRef<Result<Attributes>> replyTo = unanswered.unsafeUpcast();
      if ((mode & FileType.MASK) == FileType.DIRECTORY.bits()) {
        return new VolumeCommand.MakeDirectory(parent, name, mode, caller, replyTo);
      }
      return (mode & FileType.MASK) == FileType.SYMLINK.bits()
          ? new VolumeCommand.MakeSymlink(
              parent, name, target.orElseGet(() -> new byte[0]), caller, replyTo)
          : new VolumeCommand.MakeNode(parent, name, mode, rdev, caller, replyTo);
    }
  }

  record Link(FileTime at, long parent, Name name, long inode, @AddedInLaterRelease OptionalInt uid)
      implements Mutation {

    @Override
    public List<Long> guardedBy() {
      return List.of(parent, inode);
    }

    @Override
    public VolumeCommand.Change asChange(ActorRef<?> unanswered) {
      return new VolumeCommand.Link(inode, parent, name, unanswered.unsafeUpcast());
    }
  }

  record Unlink(
      FileTime at, long parent, Name name, long inode, @AddedInLaterRelease OptionalInt uid)
      implements Mutation {

    @Override
    public List<Long> guardedBy() {
      return List.of(parent);
    }

    @Override
    public VolumeCommand.Change asChange(ActorRef<?> unanswered) {
      return new VolumeCommand.Unlink(parent, name, unanswered.unsafeUpcast());
    }
  }

  record RemoveDirectory(FileTime at, long parent, Name name, long inode, OptionalInt uid)
      implements Mutation {
    @Override
    public List<Long> guardedBy() {
      return List.of(parent);
    }

    @Override
    public VolumeCommand.Change asChange(ActorRef<?> unanswered) {
      return new VolumeCommand.RemoveDirectory(parent, name, unanswered.unsafeUpcast());
    }
  }

  /**
   * Renames an entry. A directory can be renamed only within its parent.
   *
   * @param replaced the inode that had the new name, or 0
   */
  record Rename(
      FileTime at,
      long parent,
      Name name,
      long inode,
      long newParent,
      Name newName,
      long replaced,
      @AddedInLaterRelease OptionalInt uid)
      implements Mutation {

    @Override
    public List<Long> guardedBy() {
      return List.of(parent, newParent);
    }

    @Override
    public VolumeCommand.Change asChange(ActorRef<?> unanswered) {
      RenameMode mode = replaced == 0 ? RenameMode.NO_REPLACE : RenameMode.REPLACE;
      return new VolumeCommand.Rename(
          parent, name, newParent, newName, mode, unanswered.unsafeUpcast());
    }
  }

  /**
   * Changes attributes.
   *
   * @param replaced the values that the mount saw in place of the new ones, with the cluster's user
   *     numbers; see {@link AttributeChange#replacedIn}
   */
  record SetAttributes(
      FileTime at,
      long inode,
      AttributeChange change,
      @AddedInLaterRelease OptionalInt uid,
      @AddedInLaterRelease Optional<AttributeChange> replaced)
      implements Mutation {

    @Override
    public List<Long> guardedBy() {
      return List.of(inode);
    }

    @Override
    public VolumeCommand.Change asChange(ActorRef<?> unanswered) {
      return new VolumeCommand.SetAttributes(inode, change, unanswered.unsafeUpcast());
    }
  }

  /**
   * Sets an extended attribute or an access ACL that the inode did not have.
   *
   * @param replacedMode the mode that the mount saw, which an ACL changes
   */
  record AddXattr(
      FileTime at, long inode, Name name, byte[] value, int replacedMode, OptionalInt uid)
      implements Mutation {
    @Override
    public List<Long> guardedBy() {
      return List.of(inode);
    }

    @Override
    public VolumeCommand.Change asChange(ActorRef<?> unanswered) {
      return new VolumeCommand.SetXattr(
          inode, name, value, XattrMode.CREATE, unanswered.unsafeUpcast());
    }
  }

  /** See {@link VolumeCommand.ReportSize}. */
  record ReportSize(
      FileTime at,
      long inode,
      int truncateEpoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges,
      @AddedInLaterRelease Optional<Long> gaplessFrom,
      @AddedInLaterRelease Optional<FileTime> removesMark)
      implements Mutation {
    /** Creates a report for a file without a size mark. */
    public ReportSize(
        FileTime at,
        long inode,
        int truncateEpoch,
        long sizeBytes,
        FileTime mtime,
        boolean clearPrivileges,
        Optional<Long> gaplessFrom) {
      this(
          at,
          inode,
          truncateEpoch,
          sizeBytes,
          mtime,
          clearPrivileges,
          gaplessFrom,
          Optional.empty());
    }

    @Override
    public OptionalInt uid() {
      return OptionalInt.empty();
    }

    @Override
    public List<Long> guardedBy() {
      return List.of(inode);
    }

    @Override
    public VolumeCommand.Change asChange(ActorRef<?> unanswered) {
      return new VolumeCommand.ReportSize(
          inode,
          truncateEpoch,
          sizeBytes,
          mtime,
          clearPrivileges,
          unanswered.unsafeUpcast(),
          false,
          gaplessFrom);
    }
  }

  /**
   * Gives a new file a size mark, and leaves its attributes unchanged. It needs the rights of a
   * size report.
   *
   * @param id see {@link VolumeCommand.ReportSize#setsMark}
   */
  record SetSizeMark(FileTime at, long inode, FileTime id) implements Mutation {
    @Override
    public OptionalInt uid() {
      return OptionalInt.empty();
    }

    @Override
    public List<Long> guardedBy() {
      return List.of(inode);
    }

    @Override
    public VolumeCommand.Change asChange(ActorRef<?> unanswered) {
      return new ReportSize(at, inode, 0, 0, id, false, Optional.of(0L)).asChange(unanswered);
    }
  }

  /** A voucher that the mount has drawn from its {@linkplain VolumeCommand.Allow allowance}. */
  record Vouch(FileTime at, VolumeCommand.Writer writer, long reachBytes)
      implements BufferedMetadataChange {
    @Override
    public List<Long> guardedBy() {
      return List.of(writer.inode());
    }
  }

  /** See {@link VolumeCommand.ReturnVoucher}. */
  record ReturnVoucher(FileTime at, VolumeCommand.Writer writer, long reachBytes)
      implements BufferedMetadataChange {
    @Override
    public List<Long> guardedBy() {
      return List.of();
    }
  }
}
