package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.transaction.TransactionMessageSender;
import java.util.List;
import java.util.function.Consumer;

/** Sends the requests of transactions as messages to the Volume entities. */
record TransactionPeerClient(PartitionRuntimeServices context) implements TransactionMessageSender {
  @Override
  public void follow(long inode, Consumer<Result<Attributes>> answer) {
    context.<Attributes>ask(
        PartitionId.numberOf(inode), r -> new VolumeCommand.Follow(inode, r), answer);
  }

  @Override
  public void attributes(long inode, Consumer<Result<Attributes>> answer) {
    context.<Attributes>ask(
        PartitionId.numberOf(inode), r -> new VolumeCommand.GetAttributes(inode, r), answer);
  }

  @Override
  public void restorable(long inode, Consumer<Result<Attributes>> answer) {
    context.<List<Attributes>>ask(
        PartitionId.numberOf(inode),
        r -> new VolumeCommand.Trash(new TrashRequest.Describe(List.of(inode), r)),
        found ->
            answer.accept(
                found instanceof Result.Ok<List<Attributes>>(var all) && all.isEmpty()
                    ? Result.failed(Errno.ENOENT, "inode " + inode + " has been purged")
                    : found.map(List::getFirst)));
  }

  @Override
  public void lookup(long parent, Name name, Consumer<Result<Attributes>> answer) {
    context.<Attributes>ask(
        PartitionId.numberOf(parent), r -> new VolumeCommand.Lookup(parent, name, r), answer);
  }

  @Override
  public void walkAncestors(
      TransactionId id,
      long directory,
      long lookedFor,
      Consumer<Result<AncestorWalkResult>> answer) {
    context.<AncestorWalkResult>ask(
        PartitionId.numberOf(directory),
        r -> new VolumeCommand.Climb(id, directory, lookedFor, r),
        answer);
  }

  @Override
  public void prepare(
      int partition,
      TransactionId id,
      List<TransactionParticipantOperation> operations,
      long holder,
      Consumer<Result<PrepareVote>> answer) {
    context.<PrepareVote>ask(
        partition, r -> new VolumeCommand.Prepare(id, operations, r, holder), answer);
  }

  @Override
  public void conclude(
      int partition,
      TransactionId id,
      long ticket,
      boolean commit,
      long holder,
      Consumer<Result<Done>> answer) {
    context.<Done>ask(
        partition, r -> new VolumeCommand.Conclude(id, ticket, commit, r, holder), answer);
  }

  @Override
  public void verdict(TransactionId id, long ticket, Consumer<Result<Boolean>> answer) {
    context.<Boolean>ask(
        id.coordinator(), r -> new VolumeCommand.GetVerdict(id, ticket, r), answer);
  }
}
