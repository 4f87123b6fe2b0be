package io.troupe.actors.serialization;

import io.troupe.actors.access.CapabilitySigningKeyRequest;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.delegation.DelegationLease;
import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.delegation.ExclusiveDelegationGrant;
import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.LeadershipTransferRequest;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.PendingLeadershipTransfers;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.lease.Lease;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseMessage;
import io.troupe.actors.lease.LeaseMessageBatch;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.lease.PaxosBallot;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.metrics.Load;
import io.troupe.actors.metrics.NodeActivity;
import io.troupe.actors.notice.Notice;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyStatus;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.quota.QuotaGrantReply;
import io.troupe.actors.quota.QuotaReclaimReply;
import io.troupe.actors.quota.WriteQuotaVoucher;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.MigrationSourceOsd;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.ReplicaObjectSummary;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.session.SessionLease;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.stream.AppendOffsetAllocator;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.trash.TrashUsage;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.actors.volume.DentryScanPage;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.DirectoryUsagePage;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.FileScanPage;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.actors.volume.LayoutGrowthLimits;
import io.troupe.actors.volume.LostAndFoundDirectory;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.SessionOpenCount;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.SnapshotScanPage;
import io.troupe.actors.volume.SubtreeHardLinkCount;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.actors.volume.XattrMode;

/** The Kryo registrations of this module. Append new classes to the end of their group. */
public final class MessageKryoRegistrations implements KryoRegistrations {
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
        LeasedResourceId.class,
        MasterEpoch.class);
    r.addAll(
        120,
        Attributes.class,
        Caller.class,
        DirectoryEntry.class,
        FileTime.class,
        ReplicaLocation.class,
        StripingPolicy.class,
        VolumeUsage.class,
        ReplicaLocationList.class,
        MetadataDurability.class);
    r.addAll(
        140,
        AttributeChange.class,
        CreateFileReply.class,
        DirectoryPage.class,
        AttributesAndLayout.class,
        RenameMode.class,
        VolumePolicy.class,
        XattrMode.class,
        ReplicaObjectSummary.class,
        PendingTruncate.class,
        DataSyncReply.class);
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
        PartitionServerIncarnation.class,
        SessionOpenCount.class,
        RequestAttemptContext.class,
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
        FileMigrationProgress.class,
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
        LeaseGroupMembership.class,
        LeaseMessageBatch.class,
        LeaseReply.Outdated.class);
    r.addAll(
        260,
        Role.class,
        StreamEndpoint.class,
        NodeRegistration.class,
        RegisteredNode.class,
        RegisteredVolume.class,
        VolumeRecord.State.class,
        ClusterViewDelta.class,
        DirServiceCommand.Heartbeat.class,
        DirServiceCommand.GetNews.class,
        DirServiceCommand.CreateVolume.class,
        DirServiceCommand.RemoveVolume.class,
        ViewVersion.class,
        PartitionRecord.class,
        PartitionStatus.class,
        MemberStatus.class,
        PartitionChange.Add.class,
        PartitionChange.Remove.class,
        PartitionChange.Replace.class,
        PartitionChange.MoveMaster.class,
        DirServiceCommand.ChangePartition.class,
        DirServiceCommand.GetPartitions.class,
        DirServiceCommand.ReportPartitions.class,
        LeadershipTransferRequest.class,
        PendingLeadershipTransfers.class,
        DirServiceCommand.ChangeKeepers.class,
        DirServiceCommand.GetKeepers.class,
        KeepersStatus.class,
        DirServiceCommand.GiveUpNode.class,
        Build.class);
    r.addAll(
        290,
        SessionEvent.FileGone.class,
        ReplicaSet.class,
        DirServiceCommand.DrainOsd.class,
        DirServiceCommand.MakeSets.class,
        DirServiceCommand.ChangeDurability.class);
    r.addAll(
        330,
        VolumeCommand.Follow.class,
        VolumeCommand.FollowAll.class,
        VolumeCommand.Climb.class,
        VolumeCommand.Prepare.class,
        VolumeCommand.Conclude.class,
        VolumeCommand.GetVerdict.class,
        PrepareVote.Ready.class,
        PrepareVote.Held.class,
        TransactionId.class,
        TransactionParticipantOperation.Entry.class,
        TransactionParticipantOperation.Make.class,
        TransactionParticipantOperation.Link.class,
        TransactionParticipantOperation.Unlink.class,
        TransactionParticipantOperation.RemoveDirectory.class,
        TransactionParticipantOperation.Move.class,
        AncestorWalkResult.To.class,
        AncestorWalkResult.Held.class,
        VolumeCommand.Retire.class);
    // The lease module registers ids 400 and 420.
    r.addAll(
        401,
        PaxosBallot.class,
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
        FileLocationUpdateAck.class,
        MigrationSourceOsd.class,
        ReplicaCommand.SyncOf.class,
        VolumeCommand.FindFiles.class,
        FileScanPage.class,
        FileCommand.MoveFrom.class,
        AppendOffsetAllocator.Places.class,
        AppendOffsetAllocator.Given.class);
    r.addAll(
        560,
        Lock.class,
        LockOwner.class,
        FileLockRequest.class,
        FileLockReply.class,
        VolumeCommand.TellLocks.class,
        VolumeCommand.FindLock.class,
        SessionEvent.LocksWanted.class,
        VolumeCommand.FindName.class,
        InodeNameLookupResult.class);
    r.addAll(
        600,
        VolumeCommand.Held.class,
        VolumeCommand.RenewTerm.class,
        VolumeCommand.EndTerm.class,
        DelegationLease.class,
        DelegationRecall.class,
        DelegationRecall.Cause.class,
        SessionEvent.Recalled.class,
        VolumeCommand.Watch.class,
        Notices.class,
        Notice.Entry.class,
        Notice.Content.class,
        Notice.Status.class,
        VolumeCommand.EndSession.class,
        ReplicaCommand.CopyRange.class,
        VolumeCommand.Claim.class,
        ExclusiveDelegationGrant.class,
        VolumeCommand.Reserve.class,
        ReservedInodeRange.class,
        VolumeCommand.HandOver.class,
        WriteBackBatchAck.class,
        BufferedMetadataChange.Make.class,
        BufferedMetadataChange.Link.class,
        BufferedMetadataChange.Unlink.class,
        BufferedMetadataChange.Rename.class,
        BufferedMetadataChange.SetAttributes.class,
        BufferedMetadataChange.ReportSize.class);
    r.addAll(639, VolumeCommand.OpenFiles.class);
    r.addAll(800, VolumeCommand.RenewSession.class, SessionLease.class, NodeProcess.class);
    r.addAll(
        810,
        VolumeCommand.ListClients.class,
        VolumeCommand.EvictClient.class,
        ClientStatus.class,
        ClientStatus.HeldLock.class);
    r.addAll(
        640,
        InodePermissions.class,
        Requester.class,
        DentryPrecondition.class,
        VolumeFeature.class,
        DirServiceCommand.ChangeFeature.class,
        VolumeCommand.GetProtection.class,
        VolumeCommand.Enclose.class,
        Account.class,
        Account.Kind.class,
        Amount.class,
        Quota.class,
        WriteQuotaVoucher.class,
        QuotaGrantReply.class,
        QuotaGrantReply.Verdict.class,
        QuotaReclaimReply.class,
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
        CapabilitySigningKeyRequest.class);
    r.addAll(840, ReplicaCommand.CheckCopy.class, ReplicaScrubResult.class);
    r.addAll(
        920,
        VolumeCommand.CountLinks.class,
        SubtreeHardLinkCount.class,
        VolumeCommand.FindLinks.class,
        DentryScanPage.class,
        DentryScanPage.Link.class);
    r.addAll(
        720,
        WriteBackAuthorizationContext.class,
        InodeQuotaOwnership.class,
        VolumeCommand.GetReservation.class,
        VolumeCommand.Allow.class,
        VolumeCommand.ReturnAllowances.class,
        BufferedMetadataChange.Vouch.class,
        BufferedMetadataChange.ReturnVoucher.class,
        BufferedMetadataChange.RemoveDirectory.class,
        ReplicaCommand.GetSyncedEnd.class,
        SyncedSizeAndMtime.class);
    r.addAll(
        1000,
        SnapshotInfo.class,
        SnapshotInfo.Origin.class,
        SnapshotSet.class,
        InformedStores.class,
        RetentionPolicy.class,
        RetentionPolicy.Rule.class,
        RetentionPolicy.Period.class,
        SnapshotSchedule.class,
        SnapshotList.class,
        QuiesceStep.class,
        QuiesceStep.Action.class,
        SnapshotInode.class,
        SnapshotInode.Xattr.class,
        SnapshotInodeChange.class,
        SnapshotEntryChange.class,
        SnapshotEntryChange.Link.class,
        SnapshotScanPage.class,
        VolumeCommand.At.class,
        VolumeCommand.Snapshots.class,
        ReplicaCommand.Snapshots.class,
        ReplicaCommand.TrimVersions.class,
        ReplicaCommand.FindSnapshotExtents.class,
        SnapshotRequest.Create.class,
        SnapshotRequest.ListAll.class,
        SnapshotRequest.Remove.class,
        SnapshotRequest.SetSchedule.class,
        SnapshotRequest.Poll.class,
        SnapshotRequest.Leave.class,
        SnapshotRequest.ScanInodes.class,
        SnapshotRequest.ScanEntries.class,
        SnapshotRequest.GetInode.class,
        SnapshotRequest.DescribeRetained.class,
        SnapshotRequest.Freeze.class,
        SnapshotRequest.Frozen.class,
        SnapshotRequest.Install.class,
        SnapshotRequest.Thaw.class,
        SnapshotRequest.Trim.class,
        StoreSnapshotRequest.Install.class,
        StoreSnapshotRequest.Trim.class,
        StoreSnapshotRequest.Trimmed.class,
        StoreSnapshotRequest.FileVersions.class,
        StoreSnapshotRequest.Retain.class,
        StoreSnapshotRequest.RetainedFile.class,
        StoreSnapshotRequest.ListChanged.class,
        StoreSnapshotRequest.ChangedFiles.class,
        StoreSnapshotRequest.Measure.class,
        StoreSnapshotRequest.Measured.class,
        StoreSnapshotRequest.ExclusiveBytes.class,
        ReplicaCommand.Coding.class,
        CodingStatus.class,
        CodingStatus.ShardUsage.class,
        ClusterPolicies.class,
        ClusterPolicies.OfVolume.class,
        ClusterPolicies.OfSet.class,
        NodePolicies.class,
        PolicyStatus.class,
        PolicyKind.class,
        VolumePolicyNames.class,
        ClusterUpdate.class,
        DirServiceCommand.GetPolicies.class,
        DirServiceCommand.ChangePolicy.class,
        ErasureCode.class,
        SiteDistances.class,
        SiteDistances.Pair.class,
        SiteTopology.class,
        DirServiceCommand.GetSites.class,
        DirServiceCommand.ChangeSites.class,
        VolumeCommand.ListLostAndFound.class,
        LostAndFoundDirectory.class,
        SnapshotRequest.GetDirectoryName.class,
        SnapshotRequest.SetDirectoryName.class,
        StoreSnapshotRequest.Forget.class,
        ReplicaCommand.RuleOutTruncate.class,
        ReplicaCommand.GetStripeHealth.class,
        StripeHealth.class,
        StripeHealth.SiteShards.class,
        ReplicaCommand.GetShardSpace.class,
        DirServiceCommand.SetMaintenance.class,
        DirServiceCommand.ResumeReplacement.class,
        SnapshotRequest.ListRetained.class,
        ReplicaCommand.ListVolumes.class,
        FileCommand.Rebalance.class,
        VolumeCommand.CountPartitions.class,
        DirServiceCommand.AddPartitions.class,
        ReplicaLocationList.Span.class,
        FileCommand.Grow.class,
        VolumeCommand.GetGrowthLimits.class,
        LayoutGrowthLimits.class,
        VolumeCommand.SetLayout.class,
        ReplicaCommand.GetFreeSpace.class,
        LayoutFence.class,
        ReplicaCommand.Fence.class,
        PartSplit.class,
        BufferedMetadataChange.AddXattr.class,
        BufferedMetadataChange.SetSizeMark.class,
        ExpectedInode.class,
        VolumeCommand.Trash.class,
        VolumeCommand.Restore.class,
        VolumeCommand.PurgeTrash.class,
        TrashRequest.SetRetention.class,
        TrashRequest.GetUsage.class,
        TrashRequest.ListEntries.class,
        TrashRequest.Describe.class,
        TrashRequest.PurgeInode.class,
        TrashRequest.GetProtection.class,
        TrashEntry.class,
        TrashPage.class,
        TrashUsage.class,
        TransactionParticipantOperation.AddToTrash.class,
        TransactionParticipantOperation.TakeFromTrash.class,
        TransactionParticipantOperation.Relink.class,
        VolumeCommand.SumDirectory.class,
        DirectoryUsagePage.class,
        DirectoryUsagePage.StoreBytes.class,
        DirectoryUsagePage.Entry.class,
        VolumeCommand.ReportActivity.class,
        Load.class,
        NodeActivity.class,
        NodeActivity.OfVolume.class,
        NodeActivity.OfFile.class,
        NodeActivity.OfClient.class,
        NodeActivity.Client.class);
  }
}
