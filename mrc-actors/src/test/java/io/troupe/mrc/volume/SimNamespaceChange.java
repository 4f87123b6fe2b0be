package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.VolumeCommand;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/** A namespace change of a client in the cross-partition simulation. */
sealed interface SimNamespaceChange {
  /**
   * Returns the command for a Volume.
   *
   * @param answer receives the inode in the reply; 0 for none
   */
  VolumeCommand.Change command(Consumer<Result<Long>> answer);

  /** The directory, or else the inode, to whose partition it is sent. */
  long routingInode();

  record CrossPartition(CrossPartitionChange crossPartitionChange) implements SimNamespaceChange {
    @Override
    public VolumeCommand.Change command(Consumer<Result<Long>> answer) {
      ActorRef<Result<Attributes>> made =
          SimActorRefs.to(result -> answer.accept(result.map(Attributes::inode)));
      return switch (crossPartitionChange) {
        case CrossPartitionChange.MakeDirectory t ->
            new VolumeCommand.MakeDirectory(t.parent(), t.name(), t.mode(), t.caller(), made);
        case CrossPartitionChange.Link t ->
            new VolumeCommand.Link(t.inode(), t.newParent(), t.newName(), made);
        case CrossPartitionChange.Unlink t ->
            new VolumeCommand.Unlink(t.parent(), t.name(), done(answer));
        case CrossPartitionChange.RemoveDirectory t ->
            new VolumeCommand.RemoveDirectory(t.parent(), t.name(), done(answer));
        case CrossPartitionChange.Rename t ->
            new VolumeCommand.Rename(
                t.parent(), t.name(), t.newParent(), t.newName(), t.mode(), done(answer));
      };
    }

    private static <T> ActorRef<Result<T>> done(Consumer<Result<Long>> answer) {
      return SimActorRefs.to(result -> answer.accept(result.map(d -> 0L)));
    }

    @Override
    public long routingInode() {
      return switch (crossPartitionChange) {
        case CrossPartitionChange.MakeDirectory t -> t.parent();
        case CrossPartitionChange.Link t -> t.newParent();
        case CrossPartitionChange.Unlink t -> t.parent();
        case CrossPartitionChange.RemoveDirectory t -> t.parent();
        case CrossPartitionChange.Rename t -> t.parent();
      };
    }
  }

  /** Creates a file, which is always in its directory's partition. */
  record Create(long parent, Name name) implements SimNamespaceChange {
    @Override
    public VolumeCommand.Change command(Consumer<Result<Long>> answer) {
      return new VolumeCommand.CreateFile(
          parent,
          name,
          0644,
          Caller.ROOT,
          true,
          Optional.empty(),
          SimActorRefs.to(result -> answer.accept(result.map(f -> f.file().attributes().inode()))));
    }

    @Override
    public long routingInode() {
      return parent;
    }
  }
}
