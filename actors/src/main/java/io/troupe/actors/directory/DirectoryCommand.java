package io.troupe.actors.directory;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.serialization.Added;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** What the DIR is asked: registry of services, catalog of volumes. */
public sealed interface DirectoryCommand {
  /**
   * Registers the node, or renews its registration; sent every second.
   *
   * @param known the newest view that the node has: it is told what has changed since
   * @param clock what the node's clock shows
   */
  record Heartbeat(
      ServiceRecord service,
      ViewVersion known,
      ActorRef<DirectoryNews> replyTo,
      @Added Optional<Instant> clock)
      implements DirectoryCommand {
    /** Of a node that does not tell its time. */
    public Heartbeat(ServiceRecord service, ViewVersion known, ActorRef<DirectoryNews> replyTo) {
      this(service, known, replyTo, Optional.empty());
    }
  }

  /** Asks what has changed since that view. */
  record GetNews(ViewVersion known, ActorRef<DirectoryNews> replyTo) implements DirectoryCommand {}

  /**
   * Makes a volume and answers when it can be used.
   *
   * @param name 1..255 bytes of UTF-8 without slash, control characters or '@'; EEXIST where it is
   *     taken, ENOENT where the volume was removed before it could be used, EAGAIN where too few
   *     OSDs or MRCs are online or too much is under way
   * @param metadataReplicas on how many MRCs its metadata are kept, 1..7; EINVAL where there are
   *     not so many
   * @param partitions over how many partitions its directories are spread, 1..64
   * @param requestId random, or 0. From {@link Protocol#RESILIENCE} on, a request that repeats it
   *     gets the same volume instead of EEXIST
   */
  record CreateVolume(
      String name,
      VolumePolicy policy,
      int metadataReplicas,
      int partitions,
      ActorRef<Result<VolumeRecord>> replyTo,
      @Added long requestId)
      implements DirectoryCommand {
    /** A request that must not be repeated. */
    public CreateVolume(
        String name,
        VolumePolicy policy,
        int metadataReplicas,
        int partitions,
        ActorRef<Result<VolumeRecord>> replyTo) {
      this(name, policy, metadataReplicas, partitions, replyTo, 0);
    }

    /** All in one partition. */
    public CreateVolume(
        String name,
        VolumePolicy policy,
        int metadataReplicas,
        ActorRef<Result<VolumeRecord>> replyTo) {
      this(name, policy, metadataReplicas, 1, replyTo);
    }
  }

  /**
   * Removes a volume with everything in it. ENOENT where there is none of that name, EAGAIN where
   * too many wait for that already.
   */
  record RemoveVolume(String name, ActorRef<Result<Done>> replyTo) implements DirectoryCommand {}

  /**
   * Changes when a volume's metadata are on the disk. Answered when that is noted; nodes and
   * clients go by it when they have heard of it. ENOENT where there is no such volume, EAGAIN while
   * a node runs an earlier version.
   */
  record ChangeDurability(
      String volume, MetadataDurability durability, ActorRef<Result<Done>> replyTo)
      implements DirectoryCommand {}

  /** Switches something of a volume on or off; otherwise as {@link ChangeDurability}. */
  record ChangeFeature(
      String volume, VolumeFeature feature, boolean isOn, ActorRef<Result<Done>> replyTo)
      implements DirectoryCommand {}

  /**
   * Gives up what lies on a node that is lost for good: nobody waits any more for its part of
   * deletions. ENOENT where there is no such node, EBUSY where it is online. A node that comes back
   * all the same registers itself anew.
   */
  record GiveUpNode(NodeId node, ActorRef<Result<Done>> replyTo) implements DirectoryCommand {}

  /**
   * Has an OSD hold nothing any more, or lets it hold something again. Answered when that is noted:
   * its places in sets of OSDs go to others one after the other, and new files to others at once.
   * ENOENT where there is no such OSD, EAGAIN while a node runs an earlier version.
   *
   * @param drains whether it is to hold nothing
   */
  record DrainOsd(NodeId node, boolean drains, ActorRef<Result<Done>> replyTo)
      implements DirectoryCommand {}

  /**
   * Changes who keeps a partition, or who of them is its master. Answered when that is noted; the
   * partition's master does it then, whatever fails meanwhile, and {@link GetPartitions} tells how
   * far it is. To ask for what is so already is no error. ENOENT where there is no such volume or
   * partition, EINVAL where the nodes cannot be, EAGAIN where they cannot be now.
   */
  record ChangePartition(
      String volume, int partition, PartitionChange change, ActorRef<Result<Done>> replyTo)
      implements DirectoryCommand {}

  /** Asks for all partitions that have a log of their own, as their masters told lately. */
  record GetPartitions(ActorRef<Result<List<PartitionStatus>>> replyTo)
      implements DirectoryCommand {}

  /**
   * Changes who keeps the directory, or who of them serves it; otherwise as {@link
   * ChangePartition}. EINVAL where one node keeps it without a log.
   */
  record ChangeKeepers(PartitionChange change, ActorRef<Result<Done>> replyTo)
      implements DirectoryCommand {}

  /**
   * Makes the sets of OSDs that files with so many copies need, as far as there are none; a volume
   * that begins with them has them made likewise. EINVAL where there are not so many OSDs, EAGAIN
   * where not so many are online.
   *
   * @param replicas 1..7
   * @param width over how many sets a file is striped
   */
  record MakeSets(int replicas, int width, ActorRef<Result<Done>> replyTo)
      implements DirectoryCommand {}

  /** Asks who keeps the directory, and how far each of them is. */
  record GetKeepers(ActorRef<Result<KeepersStatus>> replyTo) implements DirectoryCommand {}

  /** From a node each second: the partitions that it is master of. */
  record ReportPartitions(
      NodeId master, List<PartitionStatus> partitions, ActorRef<Handovers> replyTo)
      implements DirectoryCommand {
    public ReportPartitions {
      partitions = List.copyOf(partitions);
    }
  }

  /** Messages of the entity to itself; they never leave its node. */
  non-sealed interface Local extends DirectoryCommand {}
}
