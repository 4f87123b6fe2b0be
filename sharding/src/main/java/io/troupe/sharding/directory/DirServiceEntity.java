package io.troupe.sharding.directory;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.group.DirServiceStorageKeys;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroup;
import java.time.Clock;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** The DIR's entity. While its node is master, it behaves as {@link ClusterCatalogBehavior}. */
public final class DirServiceEntity {
  static final String PERSISTENCE_ID = DirServiceStorageKeys.PERSISTENCE_ID;

  /** A single failed write restarts the entity too, and is no reason to change the master. */
  static final int RESTARTS_BEFORE_HANDOVER = 3;

  /** Tells the entity to stop. */
  public record Stop() implements DirServiceCommand.Local {}

  /** Starts serving without waiting for a request, so that background work resumes. */
  public record Begin() implements DirServiceCommand.Local {}

  private DirServiceEntity() {}

  /**
   * Creates the behavior of one member of the DIR. It loads its state only when the node is master,
   * since only then does the store have all acknowledged changes.
   *
   * <p>Use the same behavior for every start of a node's entity: if the entity keeps crashing, the
   * behavior hands the mastership to another member.
   *
   * @param volumes sends a command to a volume's partition
   */
  public static Behavior<DirServiceCommand> create(
      BiConsumer<PartitionId, VolumeCommand> volumes,
      DirServiceSettings limits,
      Supplier<ReplicationGroup> group,
      Clock clock) {
    DirServiceRestartCounter restartCounter = new DirServiceRestartCounter();
    return Behaviors.setup(
        _ -> start(volumes, limits, new GroupLeadershipTerm(group, clock), restartCounter, clock));
  }

  private static Behavior<DirServiceCommand> start(
      BiConsumer<PartitionId, VolumeCommand> volumes,
      DirServiceSettings limits,
      GroupLeadershipTerm leadership,
      DirServiceRestartCounter restartCounter,
      Clock clock) {
    Behavior<DirServiceCommand> catalog =
        Behaviors.setup(
            context ->
                Behaviors.withTimers(
                    timers ->
                        new ClusterCatalogBehavior(
                            context, timers, volumes, limits, leadership, clock)));
    if (leadership.isSole()) {
      return catalog; // there is no election to wait for
    }
    return Behaviors.receive(
        (context, command) -> {
          if (command instanceof Stop) {
            return Behaviors.stopped();
          }
          if (!leadership.tryBegin()) {
            refuse(command);
            return Behaviors.same();
          }
          long restarts = restartCounter.recordStart(leadership.epoch());
          // The entity starts even then, because no other member may be able to take over.
          if (restarts >= RESTARTS_BEFORE_HANDOVER && leadership.group().tryHandOver()) {
            context
                .getLog()
                .warn(
                    "epoch={} event=directory-hands-over restarts={}",
                    leadership.epoch().number(),
                    restarts);
          }
          context.getLog().info("epoch={} event=directory-serves", leadership.epoch().number());
          context.getSelf().tell(command);
          return catalog;
        });
  }

  /**
   * Refuses a command with EAGAIN. Heartbeats, reports and view requests get no reply, because
   * their senders repeat them.
   */
  static void refuse(DirServiceCommand command) {
    String reason = "this node is not the active master of the cluster registry (DIR)";
    switch (command) {
      case DirServiceCommand.CreateVolume c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.RemoveVolume c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.ChangePartition c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.GetPartitions c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.ChangeKeepers c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.GiveUpNode c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.DrainOsd c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.SetMaintenance c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.ResumeReplacement c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.GetKeepers c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.MakeSets c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.ChangeDurability c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.ChangeFeature c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.GetPolicies c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.ChangePolicy c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.GetSites c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.AddPartitions c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.ChangeSites c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, reason));
      case DirServiceCommand.ReportPartitions c -> {}
      case DirServiceCommand.Heartbeat c -> {}
      case DirServiceCommand.GetNews c -> {}
      case DirServiceCommand.Local c -> {}
    }
  }
}
