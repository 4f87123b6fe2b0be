package io.troupe.gateway.gate;

import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.RelayCommand;

/**
 * Lists the requests that an untrusted client may send, and those that need an unrestricted key.
 */
final class RequestAllowList {
  /**
   * The least privileged sender of a request: any untrusted client ("guest"), one with an
   * unrestricted key, or a node.
   */
  enum RequiredPrivilege {
    ANY_GUEST,
    UNLIMITED_GUEST,
    NODE
  }

  private RequestAllowList() {}

  static RequiredPrivilege requiredFor(RelayCommand command) {
    return switch (command) {
      case RelayCommand.ToGate c -> RequiredPrivilege.ANY_GUEST;
      case RelayCommand.ToVolume c -> requiredFor(c.command());
      case RelayCommand.ToMember c -> requiredFor(c.command());
      case RelayCommand.ToFile c -> requiredFor(c.command());
      case RelayCommand.ToReplica c ->
          new OsdId(c.file().volume().uuid()).isSet()
              ? RequiredPrivilege.NODE
              : requiredFor(c.command());
      case RelayCommand.ToDirectory c -> requiredFor(c.command());
    };
  }

  private static RequiredPrivilege requiredFor(VolumeCommand command) {
    return switch (command) {
      case VolumeCommand.Once c -> requiredFor(c.command());
      case VolumeCommand.Durable c -> requiredFor(c.change());
      case VolumeCommand.Held c -> requiredFor(c.read());
      case VolumeCommand.Relaxed c -> requiredFor(c.read());
      case VolumeCommand.Follow _,
          VolumeCommand.FollowAll _,
          VolumeCommand.GetProtection _,
          VolumeCommand.GetReservation _ ->
          RequiredPrivilege.NODE;
      case VolumeCommand.Retire _,
          VolumeCommand.Enclose _,
          VolumeCommand.CountLinks _,
          VolumeCommand.OpenFiles _,
          VolumeCommand.SetQuota _,
          VolumeCommand.ListQuotas _,
          VolumeCommand.ReadAudit _ ->
          RequiredPrivilege.UNLIMITED_GUEST;
      case VolumeCommand.Lookup _,
          VolumeCommand.GetAttributes _,
          VolumeCommand.Describe _,
          VolumeCommand.ReadDirectory _,
          VolumeCommand.ReadLink _,
          VolumeCommand.GetXattr _,
          VolumeCommand.ListXattrs _,
          VolumeCommand.GetUsage _,
          VolumeCommand.GetQuotas _,
          VolumeCommand.Change _,
          VolumeCommand.RenewTerm _,
          VolumeCommand.EndTerm _,
          VolumeCommand.Claim _,
          VolumeCommand.Reserve _,
          VolumeCommand.HandOver _,
          VolumeCommand.Allow _,
          VolumeCommand.ReturnAllowances _,
          VolumeCommand.Watch _,
          VolumeCommand.OpenFile _,
          VolumeCommand.CloseFiles _,
          VolumeCommand.GetIncarnation _,
          VolumeCommand.Reopen _,
          VolumeCommand.RenewSession _,
          VolumeCommand.EndSession _,
          VolumeCommand.ClaimLocks _,
          VolumeCommand.TellLocks _,
          VolumeCommand.FindLock _,
          VolumeCommand.Sync _,
          VolumeCommand.Vouch _,
          VolumeCommand.ReturnVoucher _ ->
          RequiredPrivilege.ANY_GUEST;
      default -> RequiredPrivilege.NODE;
    };
  }

  private static RequiredPrivilege requiredFor(FileCommand command) {
    return switch (command) {
      case FileCommand.Truncate _, FileCommand.FinishCut _ -> RequiredPrivilege.ANY_GUEST;
      case FileCommand.SetReplicas c -> RequiredPrivilege.UNLIMITED_GUEST;
      default -> RequiredPrivilege.NODE;
    };
  }

  private static RequiredPrivilege requiredFor(ReplicaCommand command) {
    return switch (command) {
      case ReplicaCommand.Sync _, ReplicaCommand.SyncOf _, ReplicaCommand.Describe _ ->
          RequiredPrivilege.ANY_GUEST;
      case ReplicaCommand.FindExtents c ->
          c.checks() ? RequiredPrivilege.UNLIMITED_GUEST : RequiredPrivilege.ANY_GUEST;
      case ReplicaCommand.CopyRange c -> RequiredPrivilege.UNLIMITED_GUEST;
      default -> RequiredPrivilege.NODE;
    };
  }

  private static RequiredPrivilege requiredFor(DirectoryCommand command) {
    return switch (command) {
      case DirectoryCommand.GetNews _, DirectoryCommand.GetKeepers _ -> RequiredPrivilege.ANY_GUEST;
      case DirectoryCommand.CreateVolume _,
          DirectoryCommand.RemoveVolume _,
          DirectoryCommand.ChangeDurability _,
          DirectoryCommand.ChangeFeature _,
          DirectoryCommand.GiveUpNode _,
          DirectoryCommand.DrainOsd _,
          DirectoryCommand.ChangePartition _,
          DirectoryCommand.GetPartitions _,
          DirectoryCommand.ChangeKeepers _,
          DirectoryCommand.MakeSets _ ->
          RequiredPrivilege.UNLIMITED_GUEST;
      default -> RequiredPrivilege.NODE;
    };
  }

  /** Whether a request is part of metadata write-back. */
  static boolean isWriteBack(RelayCommand command) {
    return switch (innermost(command)) {
      case VolumeCommand.Claim _,
          VolumeCommand.Reserve _,
          VolumeCommand.HandOver _,
          VolumeCommand.Allow _,
          VolumeCommand.ReturnAllowances _ ->
          true;
      default -> false;
    };
  }

  /** Returns the command without its envelopes. */
  static Object innermost(Object command) {
    return switch (command) {
      case RelayCommand.ToVolume c -> innermost(c.command());
      case RelayCommand.ToMember c -> innermost(c.command());
      case RelayCommand.ToFile c -> c.command();
      case RelayCommand.ToReplica c -> c.command();
      case RelayCommand.ToDirectory c -> c.command();
      case VolumeCommand.Once c -> innermost(c.command());
      case VolumeCommand.Durable c -> c.change();
      case VolumeCommand.Held c -> c.read();
      case VolumeCommand.Relaxed c -> c.read();
      default -> command;
    };
  }
}
