package io.troupe.mrc.volume;

import io.troupe.actors.across.Climbed;
import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.across.Vote;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.across.Peers;
import java.util.List;
import java.util.function.Consumer;

/** Sends the requests of transactions as messages to the Volume entities. */
record PartitionPeers(Surroundings around) implements Peers {
  @Override
  public void follow(long inode, Consumer<Result<Attributes>> answer) {
    around.<Attributes>ask(
        PartitionId.numberOf(inode), r -> new VolumeCommand.Follow(inode, r), answer);
  }

  @Override
  public void attributes(long inode, Consumer<Result<Attributes>> answer) {
    around.<Attributes>ask(
        PartitionId.numberOf(inode), r -> new VolumeCommand.GetAttributes(inode, r), answer);
  }

  @Override
  public void lookup(long parent, Name name, Consumer<Result<Attributes>> answer) {
    around.<Attributes>ask(
        PartitionId.numberOf(parent), r -> new VolumeCommand.Lookup(parent, name, r), answer);
  }

  @Override
  public void climb(
      TransactionId id, long directory, long lookedFor, Consumer<Result<Climbed>> answer) {
    around.<Climbed>ask(
        PartitionId.numberOf(directory),
        r -> new VolumeCommand.Climb(id, directory, lookedFor, r),
        answer);
  }

  @Override
  public void prepare(
      int partition,
      TransactionId id,
      List<Share> shares,
      long holder,
      Consumer<Result<Vote>> answer) {
    around.<Vote>ask(partition, r -> new VolumeCommand.Prepare(id, shares, r, holder), answer);
  }

  @Override
  public void conclude(
      int partition,
      TransactionId id,
      long ticket,
      boolean carryOut,
      long holder,
      Consumer<Result<Done>> answer) {
    around.<Done>ask(
        partition, r -> new VolumeCommand.Conclude(id, ticket, carryOut, r, holder), answer);
  }

  @Override
  public void verdict(TransactionId id, long ticket, Consumer<Result<Boolean>> answer) {
    around.<Boolean>ask(id.coordinator(), r -> new VolumeCommand.GetVerdict(id, ticket, r), answer);
  }
}
