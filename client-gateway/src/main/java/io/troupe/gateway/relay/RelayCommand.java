package io.troupe.gateway.relay;

import io.troupe.actors.access.Rights;
import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.serialization.Added;
import io.troupe.actors.serialization.KryoSerializable;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.OptionalInt;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What the gateway actor passes on; answers go straight to the {@code replyTo} of what is inside.
 */
public sealed interface RelayCommand extends KryoSerializable {
  /** To a Volume entity. */
  record ToVolume(PartitionId partition, VolumeCommand command) implements RelayCommand {}

  /** To a node's Volume entity, whether or not it is the master's. */
  record ToMember(NodeId node, PartitionId partition, VolumeCommand.OfMember command)
      implements RelayCommand {}

  /** To a File entity. */
  record ToFile(FileId file, FileCommand command) implements RelayCommand {}

  /** To a Replica entity. */
  record ToReplica(OsdId osd, FileId file, ReplicaCommand command) implements RelayCommand {}

  /** To the DIR. */
  record ToDirectory(DirectoryCommand command) implements RelayCommand {}

  /** What a guest asks the gate itself. */
  sealed interface ToGate extends RelayCommand {}

  /**
   * Asks whether a file or directory may be opened so, and for the capability where it has content.
   *
   * @param uid as the guest numbers its users; empty for any of them
   * @param rights of {@link Rights}
   */
  record Use(FileId file, OptionalInt uid, int rights, ActorRef<Result<byte[]>> replyTo)
      implements ToGate {}

  /**
   * Each second: which sessions the guest has, by their names, and which it has ended. Answered
   * with those of the former that this node has given up.
   *
   * @param areDurable the sessions outlive their stand-ins, so the node replaces those instead
   */
  record Stay(
      List<String> sessions,
      List<String> ended,
      ActorRef<Result<List<String>>> replyTo,
      @Added boolean areDurable)
      implements ToGate {
    public Stay {
      sessions = List.copyOf(sessions);
      ended = List.copyOf(ended);
    }
  }
}
