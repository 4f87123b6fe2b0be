package io.troupe.actors.serialization;

import io.troupe.actors.access.Protection;
import io.troupe.actors.access.Restriction;
import io.troupe.actors.access.SecretWanted;
import io.troupe.actors.across.Climbed;
import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.across.Vote;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.delegation.Claimed;
import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Recall;
import io.troupe.actors.delegation.Reserved;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.delegation.Term;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.directory.DirectoryNews;
import io.troupe.actors.directory.Handover;
import io.troupe.actors.directory.Handovers;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.Noted;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.CellId;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.lease.Ballot;
import io.troupe.actors.lease.CellView;
import io.troupe.actors.lease.Lease;
import io.troupe.actors.lease.LeaseBatch;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseMessage;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.locks.LockWish;
import io.troupe.actors.locks.LocksTold;
import io.troupe.actors.notice.Notice;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Lent;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.quota.QuotaScope;
import io.troupe.actors.quota.Returned;
import io.troupe.actors.quota.Voucher;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.replica.CheckedCopy;
import io.troupe.actors.replica.FormerOsd;
import io.troupe.actors.replica.MoveStatus;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaDescription;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.replica.SyncedEnd;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.session.SessionLease;
import io.troupe.actors.stream.Tail;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.CreatedFile;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.FilesFound;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.LinkCount;
import io.troupe.actors.volume.LinkPage;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.NameFound;
import io.troupe.actors.volume.OpenCount;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.PendingCut;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.Sighting;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.actors.volume.XattrMode;

/** The Kryo registrations of this module. Append new classes to the end of their group. */
public final class ActorsRegistrations implements KryoRegistrations {
  @Override
  public void register(Registrar r) {
    r.addAll(
        101,
        Done.class,
        Errno.class,
        Result.Ok.class,
        Result.Failed.class,
        NodeId.class,
        OsdId.class,
        VolumeId.class,
        PartitionId.class,
        FileId.class,
        CellId.class,
        Epoch.class);
    r.addAll(
        120,
        Attributes.class,
        Caller.class,
        DirectoryEntry.class,
        FileTime.class,
        ReplicaLocation.class,
        StripingPolicy.class,
        VolumeUsage.class,
        XLocSet.class,
        MetadataDurability.class);
    r.addAll(
        140,
        AttributeChange.class,
        CreatedFile.class,
        DirectoryPage.class,
        FileDescription.class,
        RenameMode.class,
        VolumePolicy.class,
        XattrMode.class,
        ReplicaDescription.class,
        PendingCut.class,
        Synced.class);
    r.addAll(
        150,
        VolumeCommand.Initialize.class,
        VolumeCommand.Destroy.class,
        VolumeCommand.Lookup.class,
        VolumeCommand.GetAttributes.class,
        VolumeCommand.Describe.class,
        VolumeCommand.ReadDirectory.class,
        VolumeCommand.ReadLink.class,
        VolumeCommand.GetXattr.class,
        VolumeCommand.ListXattrs.class,
        VolumeCommand.GetUsage.class,
        VolumeCommand.CreateFile.class,
        VolumeCommand.MakeNode.class,
        VolumeCommand.MakeDirectory.class,
        VolumeCommand.MakeSymlink.class,
        VolumeCommand.Link.class,
        VolumeCommand.Unlink.class,
        VolumeCommand.RemoveDirectory.class,
        VolumeCommand.Rename.class,
        VolumeCommand.SetAttributes.class,
        VolumeCommand.ReportSize.class,
        VolumeCommand.SetXattr.class,
        VolumeCommand.RemoveXattr.class,
        VolumeCommand.BeginTruncate.class,
        VolumeCommand.EndTruncate.class,
        VolumeCommand.ReleaseOrphan.class,
        VolumeCommand.OpenFile.class);
    // Id 176 is retired.
    r.addAll(177, VolumeCommand.CloseFiles.class, VolumeCommand.Once.class, OperationId.class);
    r.addAll(
        180,
        VolumeCommand.Durable.class,
        VolumeCommand.Sync.class,
        VolumeCommand.GetIncarnation.class,
        VolumeCommand.Reopen.class,
        Incarnation.class,
        OpenCount.class,
        Attempt.class,
        VolumeCommand.Relaxed.class,
        VolumeCommand.GetPosition.class,
        VolumeCommand.ClaimLocks.class,
        VolumeCommand.Relocate.class);
    r.addAll(200, FileCommand.Open.class, FileCommand.Close.class, FileCommand.Truncate.class);
    // Id 203 is retired.
    r.addAll(
        204,
        FileCommand.Unlinked.class,
        FileCommand.Reopened.class,
        FileCommand.FinishCut.class,
        FileCommand.Moved.class,
        FileCommand.SetReplicas.class,
        ReplicasStatus.class);
    r.addAll(
        220,
        ReplicaCommand.Sync.class,
        ReplicaCommand.Truncate.class,
        ReplicaCommand.Delete.class,
        ReplicaCommand.Describe.class,
        ReplicaCommand.FindExtents.class,
        ReplicaExtents.class,
        ReplicaExtents.Extent.class,
        ReplicaCommand.Free.class,
        ReplicaCommand.Move.class,
        ReplicaCommand.Receive.class,
        ReplicaCommand.Keep.class,
        ReplicaCommand.Discard.class,
        MoveStatus.class,
        ReplicaCommand.DeleteFiles.class,
        ByteRange.class);
    r.addAll(
        240,
        LeaseCommand.Acquire.class,
        LeaseCommand.Release.class,
        LeaseReply.Granted.class,
        LeaseReply.Refused.class,
        LeaseCommand.Hold.class,
        LeaseCommand.HandOver.class,
        LeaseCommand.Close.class,
        LeaseReply.Lost.class,
        LeaseReply.Wanted.class,
        LeaseReply.Closed.class,
        CellView.class,
        LeaseBatch.class,
        LeaseReply.Outdated.class);
    r.addAll(
        260,
        Role.class,
        StreamEndpoint.class,
        ServiceRecord.class,
        ServiceStatus.class,
        VolumeRecord.class,
        VolumeRecord.State.class,
        DirectoryNews.class,
        DirectoryCommand.Heartbeat.class,
        DirectoryCommand.GetNews.class,
        DirectoryCommand.CreateVolume.class,
        DirectoryCommand.RemoveVolume.class,
        ViewVersion.class,
        PartitionRecord.class,
        PartitionStatus.class,
        MemberStatus.class,
        PartitionChange.Add.class,
        PartitionChange.Remove.class,
        PartitionChange.Replace.class,
        PartitionChange.MoveMaster.class,
        DirectoryCommand.ChangePartition.class,
        DirectoryCommand.GetPartitions.class,
        DirectoryCommand.ReportPartitions.class,
        Handover.class,
        Handovers.class,
        DirectoryCommand.ChangeKeepers.class,
        DirectoryCommand.GetKeepers.class,
        KeepersStatus.class,
        DirectoryCommand.GiveUpNode.class,
        Build.class);
    r.addAll(
        290,
        SessionEvent.FileGone.class,
        OsdSet.class,
        DirectoryCommand.DrainOsd.class,
        DirectoryCommand.MakeSets.class,
        DirectoryCommand.ChangeDurability.class);
    r.addAll(
        330,
        VolumeCommand.Follow.class,
        VolumeCommand.FollowAll.class,
        VolumeCommand.Climb.class,
        VolumeCommand.Prepare.class,
        VolumeCommand.Conclude.class,
        VolumeCommand.GetVerdict.class,
        Vote.Ready.class,
        Vote.Held.class,
        TransactionId.class,
        Share.Entry.class,
        Share.Make.class,
        Share.Link.class,
        Share.Unlink.class,
        Share.RemoveDirectory.class,
        Share.Move.class,
        Climbed.To.class,
        Climbed.Held.class,
        VolumeCommand.Retire.class);
    // The lease module registers ids 400 and 420.
    r.addAll(
        401,
        Ballot.class,
        Lease.class,
        LeaseMessage.Vote.class,
        LeaseMessage.Prepare.class,
        LeaseMessage.Promise.class,
        LeaseMessage.Accept.class,
        LeaseMessage.Renew.class,
        LeaseMessage.Accepted.class,
        LeaseMessage.Outbid.class,
        LeaseMessage.Held.class,
        LeaseMessage.Forgotten.class,
        LeaseMessage.WrongView.class,
        LeaseMessage.Learn.class,
        LeaseMessage.GivenBack.class);
    r.addAll(
        540,
        Noted.class,
        FormerOsd.class,
        ReplicaCommand.SyncOf.class,
        VolumeCommand.FindFiles.class,
        FilesFound.class,
        FileCommand.MoveFrom.class,
        Tail.Places.class,
        Tail.Given.class);
    r.addAll(
        560,
        Lock.class,
        LockOwner.class,
        LockWish.class,
        LocksTold.class,
        VolumeCommand.TellLocks.class,
        VolumeCommand.FindLock.class,
        SessionEvent.LocksWanted.class,
        VolumeCommand.FindName.class,
        NameFound.class);
    r.addAll(
        600,
        VolumeCommand.Held.class,
        VolumeCommand.RenewTerm.class,
        VolumeCommand.EndTerm.class,
        Term.class,
        Recall.class,
        Recall.Cause.class,
        SessionEvent.Recalled.class,
        VolumeCommand.Watch.class,
        Notices.class,
        Notice.Entry.class,
        Notice.Content.class,
        Notice.Status.class,
        VolumeCommand.EndSession.class,
        ReplicaCommand.CopyRange.class,
        VolumeCommand.Claim.class,
        Claimed.class,
        VolumeCommand.Reserve.class,
        Reserved.class,
        VolumeCommand.HandOver.class,
        Taken.class,
        Deferred.Make.class,
        Deferred.Link.class,
        Deferred.Unlink.class,
        Deferred.Rename.class,
        Deferred.SetAttributes.class,
        Deferred.ReportSize.class);
    r.addAll(639, VolumeCommand.OpenFiles.class);
    r.addAll(800, VolumeCommand.RenewSession.class, SessionLease.class, NodeProcess.class);
    r.addAll(
        640,
        Protection.class,
        Requester.class,
        Sighting.class,
        VolumeFeature.class,
        DirectoryCommand.ChangeFeature.class,
        VolumeCommand.GetProtection.class,
        VolumeCommand.Enclose.class,
        Account.class,
        Account.Kind.class,
        Amount.class,
        Quota.class,
        Voucher.class,
        Lent.class,
        Lent.Verdict.class,
        Returned.class,
        VolumeCommand.GetQuotas.class,
        VolumeCommand.ListQuotas.class,
        VolumeCommand.SetQuota.class,
        VolumeCommand.Writer.class,
        VolumeCommand.Vouch.class,
        VolumeCommand.ReturnVoucher.class,
        VolumeCommand.Borrow.class,
        VolumeCommand.Collect.class,
        AuditEntry.class,
        AuditEntry.Action.class,
        AuditEntry.Target.class,
        AuditPage.class,
        VolumeCommand.Audit.class,
        VolumeCommand.ReadAudit.class,
        SecretWanted.class);
    r.addAll(840, ReplicaCommand.CheckCopy.class, CheckedCopy.class);
    r.addAll(
        920,
        VolumeCommand.CountLinks.class,
        LinkCount.class,
        VolumeCommand.FindLinks.class,
        LinkPage.class,
        LinkPage.Link.class);
    r.addAll(
        720,
        Restriction.class,
        QuotaScope.class,
        VolumeCommand.GetReservation.class,
        VolumeCommand.Allow.class,
        VolumeCommand.ReturnAllowances.class,
        Deferred.Vouch.class,
        Deferred.ReturnVoucher.class,
        Deferred.RemoveDirectory.class,
        ReplicaCommand.GetSyncedEnd.class,
        SyncedEnd.class);
  }
}
