package io.troupe.actors.directory;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** Requests to the DIR, the registry of services and volumes. */
public sealed interface DirServiceCommand {
  /**
   * Registers the node or renews its registration; sent every second.
   *
   * @param known the node's newest view; the reply contains the changes since then
   * @param clock the node's current time
   * @param report the node's labels and plug-ins
   * @param updateTo gets the reply instead of {@code replyTo} from {@link ProtocolVersions#CODES}
   *     on
   * @param roundTrips from the node to other sites; empty before {@link ProtocolVersions#SITES}
   */
  record Heartbeat(
      NodeRegistration service,
      ViewVersion known,
      ActorRef<ClusterViewDelta> replyTo,
      @AddedInLaterRelease Optional<Instant> clock,
      @AddedInLaterRelease Optional<NodePolicies> report,
      @AddedInLaterRelease Optional<ActorRef<ClusterUpdate>> updateTo,
      @AddedInLaterRelease List<SiteDistances.Pair> roundTrips)
      implements DirServiceCommand {}

  /**
   * Requests the changes since the given view. Even an idle client does so regularly.
   *
   * @param knowsSpans false from a client before release 0.4
   */
  record GetNews(
      ViewVersion known,
      ActorRef<ClusterViewDelta> replyTo,
      @AddedInLaterRelease boolean knowsSpans)
      implements DirServiceCommand {}

  /**
   * Creates a volume and replies when it is usable. Fails with EEXIST if the name is taken, ENOENT
   * if the volume was removed before it became usable, and EAGAIN if too few OSDs or MRCs are
   * online or too many requests are pending.
   *
   * @param name 1..255 bytes of UTF-8 without slash, control characters or '@'
   * @param metadataReplicas how many MRCs store its metadata, 1..7; EINVAL if there are fewer
   * @param partitions over how many partitions its directories are spread, 1..64
   * @param requestId random, or 0. From {@link ProtocolVersions#RESILIENCE} on, a request that
   *     repeats it gets the same volume instead of EEXIST
   * @param policies only from {@link ProtocolVersions#CODES} on; checked as by {@link ChangePolicy}
   */
  record CreateVolume(
      String name,
      VolumePolicy policy,
      int metadataReplicas,
      int partitions,
      ActorRef<Result<RegisteredVolume>> replyTo,
      @AddedInLaterRelease long requestId,
      @AddedInLaterRelease Optional<VolumePolicyNames> policies)
      implements DirServiceCommand {}

  /**
   * Removes a volume and all its files. Fails with ENOENT if it does not exist, and EAGAIN if too
   * many requests are already waiting.
   */
  record RemoveVolume(String name, ActorRef<Result<Done>> replyTo) implements DirServiceCommand {}

  /**
   * Changes a volume's metadata durability. The DIR replies once it has recorded the setting; nodes
   * and clients apply it when they learn of it. Fails with ENOENT if the volume does not exist, and
   * EAGAIN while a node runs an older release.
   */
  record ChangeDurability(
      String volume, MetadataDurability durability, ActorRef<Result<Done>> replyTo)
      implements DirServiceCommand {}

  /** Enables or disables a volume feature; otherwise like {@link ChangeDurability}. */
  record ChangeFeature(
      String volume, VolumeFeature feature, boolean isOn, ActorRef<Result<Done>> replyTo)
      implements DirServiceCommand {}

  /**
   * Decommissions a permanently lost node, so that deletions stop waiting for it. Fails with ENOENT
   * if the node is unknown, and EBUSY if it is online. If the node does return, it registers again.
   */
  record GiveUpNode(NodeId node, ActorRef<Result<Done>> replyTo) implements DirServiceCommand {}

  /**
   * Starts or cancels the drain of an OSD. The DIR replies once it has recorded the request. New
   * files then go to other OSDs, and the OSD is replaced in its replica sets one by one. Fails with
   * ENOENT if the OSD is unknown, and EAGAIN while a node runs an older release.
   *
   * @param drains true to start, false to cancel
   */
  record DrainOsd(NodeId node, boolean drains, ActorRef<Result<Done>> replyTo)
      implements DirServiceCommand {}

  /**
   * Changes the members or the master of a partition. The DIR replies once it has recorded the
   * request. The partition's master then carries it out, even across failures, and {@link
   * GetPartitions} reports the progress. Requesting the current state is not an error. Fails with
   * ENOENT if the volume or partition does not exist, EINVAL if the nodes are not eligible, and
   * EAGAIN if they are temporarily not eligible.
   */
  record ChangePartition(
      String volume, int partition, PartitionChange change, ActorRef<Result<Done>> replyTo)
      implements DirServiceCommand {}

  /** Requests the status of all replicated partitions, as last reported by their masters. */
  record GetPartitions(ActorRef<Result<List<PartitionStatus>>> replyTo)
      implements DirServiceCommand {}

  /**
   * Changes the members or the master of the DIR; otherwise like {@link ChangePartition}. Fails
   * with EINVAL if the DIR is not replicated.
   */
  record ChangeKeepers(PartitionChange change, ActorRef<Result<Done>> replyTo)
      implements DirServiceCommand {}

  /**
   * Creates any missing replica sets for files with the given replica count, as creating such a
   * volume does. Fails with EINVAL if there are too few OSDs, and EAGAIN if too few are online.
   *
   * @param replicas 1..7
   * @param width over how many sets a file is striped
   * @param volume the volume whose placement policy the sets need
   */
  record MakeSets(
      int replicas,
      int width,
      ActorRef<Result<Done>> replyTo,
      @AddedInLaterRelease Optional<VolumeId> volume)
      implements DirServiceCommand {
    /** Requests sets for an existing volume. */
    public MakeSets(VolumeId volume, int replicas, int width, ActorRef<Result<Done>> replyTo) {
      this(replicas, width, replyTo, Optional.of(volume));
    }
  }

  /**
   * Changes one of a volume's policies, and creates the replica sets that a new placement policy
   * needs. Fails with ENOENT if the volume does not exist, EINVAL if a node lacks the policy or it
   * allows too few OSDs, and EAGAIN if too few of those are online.
   *
   * @param policy as in {@link VolumePolicyNames}
   * @param rootRedundancy the {@link io.troupe.actors.fs.Redundancy#number} of new files in the
   *     root directory; 0 for the volume's replica count
   */
  record ChangePolicy(
      String volume,
      PolicyKind kind,
      String policy,
      int rootRedundancy,
      ActorRef<Result<Done>> replyTo)
      implements DirServiceCommand {}

  /** Requests the nodes' labels and plug-ins, and the policies of volumes and sets. */
  record GetPolicies(ActorRef<Result<ClusterPolicies>> replyTo) implements DirServiceCommand {}

  /**
   * Changes a volume's sites: creates the replica sets for its new files, and moves its metadata.
   * Fails like {@link ChangePolicy}. Since {@link ProtocolVersions#SITES}.
   *
   * @param sites as in {@link SiteList}
   * @param metadataReplicas the least number of members of each partition
   */
  record ChangeSites(
      String volume,
      List<String> sites,
      int rootRedundancy,
      int metadataReplicas,
      ActorRef<Result<Done>> replyTo)
      implements DirServiceCommand {}

  /**
   * Requests the sites of the nodes and the round trips between them. Any client may ask, from
   * {@link ProtocolVersions#SITES} on.
   */
  record GetSites(ActorRef<Result<SiteTopology>> replyTo) implements DirServiceCommand {}

  /**
   * Starts, extends or ends the maintenance of a host. Fails with ENOENT if the host has no node,
   * and EBUSY if a group would have no quorum without it. Needs {@link ClusterFeature#MAINTENANCE}.
   *
   * @param seconds the duration from now on, at most 30 days; 0 ends the maintenance
   * @param force whether to accept the loss of a quorum
   */
  record SetMaintenance(String host, long seconds, boolean force, ActorRef<Result<Done>> replyTo)
      implements DirServiceCommand {}

  /**
   * Resumes the replacement of the OSDs that are {@link RegisteredNode#replacementPaused} now.
   * Needs {@link ClusterFeature#MAINTENANCE}.
   */
  record ResumeReplacement(ActorRef<Result<Done>> replyTo) implements DirServiceCommand {}

  /**
   * Appends metadata partitions up to a total. The volume's first partition must expect them: see
   * {@code VolumeCommand.CountPartitions}. Needs {@link ClusterFeature#ADDED_PARTITIONS}.
   */
  record AddPartitions(VolumeId volume, int total, ActorRef<Result<Done>> replyTo)
      implements DirServiceCommand {}

  /** Requests the DIR's members and their replication progress. */
  record GetKeepers(ActorRef<Result<KeepersStatus>> replyTo) implements DirServiceCommand {}

  /**
   * Reports the partitions that a node is master of; sent every second.
   *
   * @param declined the partitions that the node has handed over because of a local fault, and does
   *     not want back yet
   */
  record ReportPartitions(
      NodeId master,
      List<PartitionStatus> partitions,
      ActorRef<PendingLeadershipTransfers> replyTo,
      @AddedInLaterRelease List<PartitionId> declined)
      implements DirServiceCommand {
    public ReportPartitions {
      partitions = List.copyOf(partitions);
      declined = List.copyOf(declined);
    }
  }

  /** Messages of the entity to itself; they never leave its node. */
  non-sealed interface Local extends DirServiceCommand {}
}
