package io.troupe.mrc;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Entity behaviors that refuse requests for a volume missing from this node's view, which is either
 * just created or removed.
 */
final class UnknownVolumeRejectingBehaviors {
  private UnknownVolumeRejectingBehaviors() {}

  static Behavior<VolumeCommand> volume(PartitionId partition) {
    return Behaviors.receiveMessage(
        command -> {
          if (command instanceof VolumeCommand.Asked request) {
            request.refuse(Errno.EAGAIN, "this MRC does not know the volume of " + partition);
          }
          return Behaviors.stopped();
        });
  }

  static Behavior<FileCommand> file(FileId file) {
    return Behaviors.receiveMessage(
        command -> {
          if (command instanceof FileCommand.Asked request) {
            request.refuse(Errno.EAGAIN, "this MRC does not know the volume of " + file);
          }
          return Behaviors.stopped();
        });
  }
}
