package io.troupe.sharding.directory;

import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.group.DirStorageKeys;
import io.troupe.sharding.group.GroupLeadership;
import io.troupe.sharding.group.ReplicationGroup;
import java.time.Clock;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** The DIR's entity. While its node is master, it behaves as {@link DirCatalogBehavior}. */
public final class DirEntity {
  static final String PERSISTENCE_ID = DirStorageKeys.PERSISTENCE_ID;

  /** Tells the entity to stop. */
  public record Stop() implements DirectoryCommand.Local {}

  /** Starts serving without waiting for a request, so that background work resumes. */
  public record Begin() implements DirectoryCommand.Local {}

  private DirEntity() {}

  /**
   * Creates the behavior of one member of the DIR. It loads its state only when the node is master,
   * since only then does the store have all acknowledged changes.
   *
   * @param volumes sends a command to a volume's partition
   */
  public static Behavior<DirectoryCommand> create(
      BiConsumer<PartitionId, VolumeCommand> volumes,
      DirSettings limits,
      Supplier<ReplicationGroup> group,
      Clock clock) {
    GroupLeadership leadership = new GroupLeadership(group, clock);
    Behavior<DirectoryCommand> catalog =
        Behaviors.setup(
            context ->
                Behaviors.withTimers(
                    timers ->
                        new DirCatalogBehavior(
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
          context.getLog().info("epoch={} event=directory-serves", leadership.epoch().number());
          context.getSelf().tell(command);
          return catalog;
        });
  }

  /**
   * Refuses a command with EAGAIN. Heartbeats, reports and view requests get no reply, because
   * their senders repeat them.
   */
  static void refuse(DirectoryCommand command) {
    String why = "this node does not serve the DIR";
    switch (command) {
      case DirectoryCommand.CreateVolume c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.RemoveVolume c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.ChangePartition c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.GetPartitions c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.ChangeKeepers c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.GiveUpNode c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.DrainOsd c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.GetKeepers c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.MakeSets c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.ChangeDurability c ->
          c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.ChangeFeature c -> c.replyTo().tell(Result.failed(Errno.EAGAIN, why));
      case DirectoryCommand.ReportPartitions c -> {}
      case DirectoryCommand.Heartbeat c -> {}
      case DirectoryCommand.GetNews c -> {}
      case DirectoryCommand.Local c -> {}
    }
  }
}
