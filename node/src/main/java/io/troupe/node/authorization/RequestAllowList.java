package io.troupe.node.authorization;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.ClientRequestEnvelope;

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

  static RequiredPrivilege requiredFor(ClientRequestEnvelope command) {
    return switch (command) {
      case ClientRequestEnvelope.GetActivity _ -> RequiredPrivilege.UNLIMITED_GUEST;
      case ClientRequestEnvelope.ToGate c -> RequiredPrivilege.ANY_GUEST;
      case ClientRequestEnvelope.ToVolume c -> requiredFor(c.command());
      case ClientRequestEnvelope.ToMember c -> requiredFor(c.command());
      case ClientRequestEnvelope.ToFile c -> requiredFor(c.command());
      case ClientRequestEnvelope.ToReplica c when isToWholeStore(c) ->
          RequiredPrivilege.UNLIMITED_GUEST;
      case ClientRequestEnvelope.ToReplica c ->
          new OsdId(c.file().volume().uuid()).isSet()
              ? RequiredPrivilege.NODE
              : requiredFor(c.command());
      case ClientRequestEnvelope.ToDirectory c -> requiredFor(c.command());
    };
  }

  private static RequiredPrivilege requiredFor(VolumeCommand command) {
    return switch (command) {
      case VolumeCommand.Once c -> requiredFor(c.command());
      case VolumeCommand.Durable c -> requiredFor(c.change());
      case VolumeCommand.Held c -> requiredFor(c.read());
      case VolumeCommand.Relaxed c -> requiredFor(c.read());
      case VolumeCommand.At c -> requiredFor(c.read());
      case VolumeCommand.Snapshots c -> requiredFor(c.request());
      case VolumeCommand.Trash c -> requiredFor(c.request());
      case VolumeCommand.Follow _,
          VolumeCommand.FollowAll _,
          VolumeCommand.GetProtection _,
          VolumeCommand.GetReservation _ ->
          RequiredPrivilege.NODE;
      case VolumeCommand.Retire _,
          VolumeCommand.Enclose _,
          VolumeCommand.CountLinks _,
          VolumeCommand.ListLostAndFound _,
          VolumeCommand.CountPartitions _,
          VolumeCommand.FindName _,
          VolumeCommand.OpenFiles _,
          VolumeCommand.ListClients _,
          VolumeCommand.EvictClient _,
          VolumeCommand.SetQuota _,
          VolumeCommand.ListQuotas _,
          VolumeCommand.ReadAudit _ ->
          RequiredPrivilege.UNLIMITED_GUEST;
      case VolumeCommand.Lookup _,
          VolumeCommand.GetAttributes _,
          VolumeCommand.Describe _,
          VolumeCommand.ReadDirectory _,
          VolumeCommand.SumDirectory _,
          VolumeCommand.ReportActivity _,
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

  private static RequiredPrivilege requiredFor(SnapshotRequest request) {
    return switch (request) {
      case SnapshotRequest.ListAll _,
          SnapshotRequest.GetDirectoryName _,
          SnapshotRequest.Poll _,
          SnapshotRequest.Leave _ ->
          RequiredPrivilege.ANY_GUEST;
      case SnapshotRequest.Create _,
          SnapshotRequest.Remove _,
          SnapshotRequest.SetSchedule _,
          SnapshotRequest.SetDirectoryName _,
          SnapshotRequest.ScanInodes _,
          SnapshotRequest.ScanEntries _,
          SnapshotRequest.ListRetained _,
          SnapshotRequest.GetInode _ ->
          RequiredPrivilege.UNLIMITED_GUEST;
      default -> RequiredPrivilege.NODE;
    };
  }

  private static RequiredPrivilege requiredFor(TrashRequest request) {
    return switch (request) {
      case TrashRequest.ListEntries _, TrashRequest.GetUsage _ -> RequiredPrivilege.ANY_GUEST;
      case TrashRequest.SetRetention _ -> RequiredPrivilege.UNLIMITED_GUEST;
      case TrashRequest.Describe _, TrashRequest.PurgeInode _, TrashRequest.GetProtection _ ->
          RequiredPrivilege.NODE;
    };
  }

  private static RequiredPrivilege requiredFor(FileCommand command) {
    return switch (command) {
      case FileCommand.Truncate _, FileCommand.FinishCut _, FileCommand.Grow _ ->
          RequiredPrivilege.ANY_GUEST;
      case FileCommand.SetReplicas c -> RequiredPrivilege.UNLIMITED_GUEST;
      default -> RequiredPrivilege.NODE;
    };
  }

  private static RequiredPrivilege requiredFor(ReplicaCommand command) {
    return switch (command) {
      case ReplicaCommand.Sync _,
          ReplicaCommand.SyncOf _,
          ReplicaCommand.RuleOutTruncate _,
          ReplicaCommand.Describe _ ->
          RequiredPrivilege.ANY_GUEST;
      case ReplicaCommand.FindExtents c ->
          c.checks() ? RequiredPrivilege.UNLIMITED_GUEST : RequiredPrivilege.ANY_GUEST;
      case ReplicaCommand.FindSnapshotExtents c ->
          c.since() == 0 ? RequiredPrivilege.ANY_GUEST : RequiredPrivilege.UNLIMITED_GUEST;
      case ReplicaCommand.CopyRange _,
          ReplicaCommand.Snapshots(StoreSnapshotRequest.ListChanged _),
          ReplicaCommand.Snapshots(StoreSnapshotRequest.Measure _) ->
          RequiredPrivilege.UNLIMITED_GUEST;
      default -> RequiredPrivilege.NODE;
    };
  }

  private static RequiredPrivilege requiredFor(DirServiceCommand command) {
    return switch (command) {
      case DirServiceCommand.GetNews _,
          DirServiceCommand.GetKeepers _,
          DirServiceCommand.GetSites _ ->
          RequiredPrivilege.ANY_GUEST;
      case DirServiceCommand.CreateVolume _,
          DirServiceCommand.RemoveVolume _,
          DirServiceCommand.ChangeDurability _,
          DirServiceCommand.ChangeFeature _,
          DirServiceCommand.GiveUpNode _,
          DirServiceCommand.DrainOsd _,
          DirServiceCommand.SetMaintenance _,
          DirServiceCommand.ResumeReplacement _,
          DirServiceCommand.ChangePartition _,
          DirServiceCommand.GetPartitions _,
          DirServiceCommand.GetPolicies _,
          DirServiceCommand.ChangePolicy _,
          DirServiceCommand.ChangeSites _,
          DirServiceCommand.AddPartitions _,
          DirServiceCommand.ChangeKeepers _,
          DirServiceCommand.MakeSets _ ->
          RequiredPrivilege.UNLIMITED_GUEST;
      default -> RequiredPrivilege.NODE;
    };
  }

  /** Whether a request asks an OSD or a replica set about itself, and concerns no file. */
  static boolean isToWholeStore(ClientRequestEnvelope.ToReplica request) {
    return isToCodedSet(request)
        || (request.command() instanceof ReplicaCommand.ListVolumes
            && request.file().equals(ReplicaCommand.ListVolumes.FILE));
  }

  /**
   * Whether a request asks a coded set itself. The set's other pseudo-files are its segments, which
   * only nodes may address.
   */
  private static boolean isToCodedSet(ClientRequestEnvelope.ToReplica request) {
    return (request.command() instanceof ReplicaCommand.Coding
            || request.command() instanceof ReplicaCommand.GetStripeHealth)
        && request.osd().isSet()
        && ReplicaSet.codeOf(request.osd().set()).isPresent()
        && request.file().equals(ReplicaCommand.Coding.file(request.osd().set()));
  }

  /** Whether a request is part of metadata write-back. */
  static boolean isWriteBack(ClientRequestEnvelope command) {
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
      case ClientRequestEnvelope.ToVolume c -> innermost(c.command());
      case ClientRequestEnvelope.ToMember c -> innermost(c.command());
      case ClientRequestEnvelope.ToFile c -> c.command();
      case ClientRequestEnvelope.ToReplica c -> c.command();
      case ClientRequestEnvelope.ToDirectory c -> c.command();
      case VolumeCommand.Once c -> innermost(c.command());
      case VolumeCommand.Durable c -> c.change();
      case VolumeCommand.Held c -> c.read();
      case VolumeCommand.Relaxed c -> c.read();
      case VolumeCommand.At c -> c.read();
      default -> command;
    };
  }
}
