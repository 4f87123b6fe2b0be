package io.troupe.node.authorization;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.policy.AccessOperation;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * One access that a request needs from the volume's authorization policy.
 *
 * @param uid the calling user, as the client numbers users; empty if the request names none
 */
record RequestedAccess(AccessOperation operation, long inode, String name, OptionalInt uid) {
  private static final OptionalInt ANY_USER = OptionalInt.empty();

  static List<RequestedAccess> of(AccessOperation operation, long inode, OptionalInt uid) {
    return List.of(new RequestedAccess(operation, inode, "", uid));
  }

  private static List<RequestedAccess> of(
      AccessOperation operation, long inode, Name name, OptionalInt uid) {
    return List.of(
        new RequestedAccess(operation, inode, name.equals(Name.NONE) ? "" : name.toString(), uid));
  }

  /**
   * Returns nothing for a request that concerns only the client's session or the volume's usage.
   */
  static List<RequestedAccess> of(VolumeCommand command) {
    OptionalInt uid =
        command instanceof VolumeCommand.Once c ? RequestAuthorizer.uidOf(c.attempt()) : ANY_USER;
    return switch (RequestAllowList.innermost(command)) {
      case VolumeCommand.Change c -> of(c, uid);
      case VolumeCommand.Read c -> ofRead(c);
      case VolumeCommand.OpenFile c -> of(AccessOperation.READ_ATTRIBUTES, c.inode(), uid);
      case VolumeCommand.ClaimLocks c -> of(AccessOperation.READ_ATTRIBUTES, c.inode(), uid);
      case VolumeCommand.TellLocks c -> of(AccessOperation.READ_ATTRIBUTES, c.inode(), uid);
      case VolumeCommand.FindLock c -> of(AccessOperation.READ_ATTRIBUTES, c.inode(), uid);
      case VolumeCommand.SumDirectory c -> of(AccessOperation.LIST, c.inode(), uid);
      case VolumeCommand.Trash(TrashRequest.ListEntries c) ->
          of(AccessOperation.LIST, c.directory(), uid);
      case VolumeCommand.Vouch c -> of(AccessOperation.WRITE, c.writer().inode(), uid);
      default -> List.of();
    };
  }

  private static List<RequestedAccess> ofRead(VolumeCommand.Read read) {
    return switch (read) {
      case VolumeCommand.Lookup c -> of(AccessOperation.LOOKUP, c.parent(), c.name(), ANY_USER);
      case VolumeCommand.ReadDirectory c -> of(AccessOperation.LIST, c.inode(), ANY_USER);
      case VolumeCommand.GetXattr c ->
          of(AccessOperation.READ_ATTRIBUTES, c.inode(), c.name(), ANY_USER);
      case VolumeCommand.GetAttributes c ->
          of(AccessOperation.READ_ATTRIBUTES, c.inode(), ANY_USER);
      case VolumeCommand.Describe c -> of(AccessOperation.READ_ATTRIBUTES, c.inode(), ANY_USER);
      case VolumeCommand.ReadLink c -> of(AccessOperation.READ_ATTRIBUTES, c.inode(), ANY_USER);
      case VolumeCommand.ListXattrs c -> of(AccessOperation.READ_ATTRIBUTES, c.inode(), ANY_USER);
      case VolumeCommand.GetUsage _, VolumeCommand.GetQuotas _ -> List.of();
      // The allow list refuses these to a restricted key.
      case VolumeCommand.ListQuotas _,
          VolumeCommand.ReadAudit _,
          VolumeCommand.Follow _,
          VolumeCommand.FollowAll _,
          VolumeCommand.GetProtection _,
          VolumeCommand.GetReservation _ ->
          List.of();
    };
  }

  static List<RequestedAccess> of(VolumeCommand.Change change, OptionalInt uid) {
    return switch (change) {
      case VolumeCommand.CreateFile c -> ofCreation(c.parent(), c.name(), c.caller());
      case VolumeCommand.MakeNode c -> ofCreation(c.parent(), c.name(), c.caller());
      case VolumeCommand.MakeDirectory c -> ofCreation(c.parent(), c.name(), c.caller());
      case VolumeCommand.MakeSymlink c -> ofCreation(c.parent(), c.name(), c.caller());
      case VolumeCommand.Link c -> ofLink(c, uid);
      case VolumeCommand.Unlink c -> of(AccessOperation.DELETE, c.parent(), c.name(), uid);
      case VolumeCommand.RemoveDirectory c -> of(AccessOperation.DELETE, c.parent(), c.name(), uid);
      case VolumeCommand.Rename c -> ofRename(c, uid);
      case VolumeCommand.SetAttributes c -> of(AccessOperation.CHANGE_ATTRIBUTES, c.inode(), uid);
      case VolumeCommand.SetXattr c ->
          of(AccessOperation.CHANGE_ATTRIBUTES, c.inode(), c.name(), uid);
      case VolumeCommand.RemoveXattr c ->
          of(AccessOperation.CHANGE_ATTRIBUTES, c.inode(), c.name(), uid);
      case VolumeCommand.ReportSize c -> of(AccessOperation.WRITE, c.inode(), uid);
      case VolumeCommand.Restore c -> of(AccessOperation.CREATE, c.directory(), c.name(), uid);
      case VolumeCommand.PurgeTrash c -> of(AccessOperation.DELETE, c.directory(), uid);
      case VolumeCommand.Retire _ -> of(AccessOperation.DELETE, FileId.ROOT_INODE, uid);
    };
  }

  /** Uses the caller, because the permission check does and the new inode will belong to it. */
  private static List<RequestedAccess> ofCreation(long parent, Name name, Caller caller) {
    return of(AccessOperation.CREATE, parent, name, OptionalInt.of(caller.uid()));
  }

  private static List<RequestedAccess> ofLink(VolumeCommand.Link c, OptionalInt uid) {
    List<RequestedAccess> all =
        concat(
            of(AccessOperation.CREATE, c.newParent(), c.newName(), uid),
            of(AccessOperation.CHANGE_ATTRIBUTES, c.inode(), uid));
    return c.replaces().isPresent()
        ? concat(all, of(AccessOperation.DELETE, c.newParent(), c.newName(), uid))
        : all;
  }

  private static List<RequestedAccess> ofRename(VolumeCommand.Rename c, OptionalInt uid) {
    List<RequestedAccess> all =
        concat(
            of(AccessOperation.DELETE, c.parent(), c.name(), uid),
            of(AccessOperation.CREATE, c.newParent(), c.newName(), uid));
    if (!c.mode().wantsFreeName()) {
      all = concat(all, of(AccessOperation.DELETE, c.newParent(), c.newName(), uid));
    }
    return c.mode() == RenameMode.EXCHANGE || c.mode().leavesWhiteout()
        ? concat(all, of(AccessOperation.CREATE, c.parent(), c.name(), uid))
        : all;
  }

  /**
   * A buffered new file also needs WRITE, because the client has written its data under the
   * capability of a reservation.
   *
   * @param unanswered see {@link BufferedMetadataChange.Mutation#asChange}
   */
  static List<RequestedAccess> of(BufferedMetadataChange change, ActorRef<?> unanswered) {
    return switch (change) {
      case BufferedMetadataChange.Make c when c.xlocs().isPresent() ->
          concat(
              of(c.asChange(unanswered), c.uid()), of(AccessOperation.WRITE, c.inode(), c.uid()));
      case BufferedMetadataChange.Mutation c -> of(c.asChange(unanswered), c.uid());
      case BufferedMetadataChange.Vouch _, BufferedMetadataChange.ReturnVoucher _ -> List.of();
    };
  }

  static List<RequestedAccess> of(ClientRequestEnvelope.Use use) {
    long inode = use.file().inode();
    return concat(
        (use.rights() & PermissionBits.READ) == 0
            ? List.of()
            : of(AccessOperation.READ, inode, use.uid()),
        (use.rights() & PermissionBits.WRITE) == 0
            ? List.of()
            : of(AccessOperation.WRITE, inode, use.uid()));
  }

  static List<RequestedAccess> of(long inode, FileCommand command) {
    return command instanceof FileCommand.Truncate c
        ? of(AccessOperation.WRITE, inode, RequestAuthorizer.uidOf(c.attempt()))
        : of(
            command instanceof FileCommand.Grow
                ? AccessOperation.WRITE
                : AccessOperation.READ_ATTRIBUTES,
            inode,
            ANY_USER);
  }

  /** These requests reveal no data, and must work without an MRC. */
  static boolean isAlwaysAllowed(ReplicaCommand command) {
    return command instanceof ReplicaCommand.Sync
        || command instanceof ReplicaCommand.SyncOf
        || command instanceof ReplicaCommand.RuleOutTruncate;
  }

  static List<RequestedAccess> of(long inode, ReplicaCommand command) {
    return isAlwaysAllowed(command)
        ? List.of()
        : of(AccessOperation.READ_ATTRIBUTES, inode, ANY_USER);
  }

  private static List<RequestedAccess> concat(
      List<RequestedAccess> first, List<RequestedAccess> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
