package io.troupe.sharding.group;

import io.troupe.actors.serialization.KryoRegistrations;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.group.ReplicationGroupMessage;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.VoterConfiguration;
import io.troupe.sharding.link.PeerLinkCredentials;

/** Kryo numbers 440–469 and 530–539. */
public final class GroupKryoRegistrations implements KryoRegistrations {
  @Override
  public void register(Registrar registrar) {
    registrar.addAll(
        440,
        ReplicationGroupHostMessage.Envelope.class,
        ReplicationGroupId.class,
        GroupMemberId.class,
        VoterConfiguration.class,
        LogPosition.class,
        ReplicatedLogEntry.class,
        ReplicatedLogEntry.Batch.class,
        ReplicatedLogEntry.Barrier.class,
        ReplicatedLogEntry.Members.class,
        LogReplicationMessage.AskMaster.class);
    registrar.addAll(
        450,
        ReplicationGroupMessage.OfLog.class,
        ReplicationGroupMessage.Offer.class,
        ReplicationGroupMessage.Pull.class,
        ReplicationGroupMessage.Chunk.class,
        ReplicationGroupMessage.Close.class,
        LogReplicationMessage.Prepare.class,
        LogReplicationMessage.Promised.class,
        LogReplicationMessage.Refused.class,
        LogReplicationMessage.Fetch.class,
        LogReplicationMessage.Fetched.class,
        LogReplicationMessage.Append.class,
        LogReplicationMessage.Appended.class,
        LogReplicationMessage.Mismatch.class);
    registrar.addAll(
        463,
        ReplicationGroupHostMessage.WhoServes.class,
        ReplicationGroupHostMessage.Serves.class,
        ReplicationGroupHostMessage.Waits.class,
        ReplicationGroupHostMessage.AskLink.class,
        ReplicationGroupHostMessage.Invites.class,
        PeerLinkCredentials.class,
        LogReplicationMessage.NoMaster.class);
    registrar.add(530, LogReplicationMessage.Needed.class);
  }
}
