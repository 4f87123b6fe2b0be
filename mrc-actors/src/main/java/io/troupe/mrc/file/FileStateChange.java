package io.troupe.mrc.file;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.OptionalInt;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A change of a {@link FileState}. Only the change is stored, because the inode record also holds
 * attributes that the Volume changes meanwhile.
 *
 * @param <R> what the commit returns
 */
sealed interface FileStateChange<R> {
  /** Returns the command that adds the change to the partition's next batch. */
  VolumeCommand toCommand(long inode, ActorRef<Result<R>> replyTo);

  /** All OSDs have applied the truncate with this epoch. */
  record TruncateApplied(int epoch) implements FileStateChange<Attributes> {
    @Override
    public VolumeCommand toCommand(long inode, ActorRef<Result<Attributes>> replyTo) {
      return new VolumeCommand.EndTruncate(inode, epoch, replyTo);
    }
  }

  /** One OSD's part of the file has migrated. Refused unless the layout still has that version. */
  record Relocated(int layoutVersion, OsdId from, OsdId to, List<PartSplit> splits)
      implements FileStateChange<FileLocationUpdateAck> {
    @Override
    public VolumeCommand toCommand(long inode, ActorRef<Result<FileLocationUpdateAck>> replyTo) {
      return new VolumeCommand.Relocate(inode, layoutVersion, from, to, replyTo, splits);
    }
  }

  /** The layout has grown; see {@link VolumeCommand.SetLayout}. */
  record Grown(ReplicaLocationList layout, int truncateEpoch, boolean releases)
      implements FileStateChange<ReplicaLocationList> {
    @Override
    public VolumeCommand toCommand(long inode, ActorRef<Result<ReplicaLocationList>> replyTo) {
      return new VolumeCommand.SetLayout(inode, layout, truncateEpoch, releases, replyTo);
    }
  }

  /** A migration has begun, or has ended if the goal is empty. */
  record MigrationSet(OptionalInt goal) implements FileStateChange<Done> {
    @Override
    public VolumeCommand toCommand(long inode, ActorRef<Result<Done>> replyTo) {
      return new FileStateMapping.StoreMigration(inode, goal, replyTo);
    }
  }
}
