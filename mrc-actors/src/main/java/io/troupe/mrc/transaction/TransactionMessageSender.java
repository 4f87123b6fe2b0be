package io.troupe.mrc.transaction;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import java.util.List;
import java.util.function.Consumer;

/**
 * Sends {@link io.troupe.actors.volume.VolumeCommand}s to the volume's partitions, including this
 * one. Each callback runs once. EAGAIN means that no reply came and the outcome is unknown.
 */
public interface TransactionMessageSender {
  void follow(long inode, Consumer<Result<Attributes>> answer);

  void attributes(long inode, Consumer<Result<Attributes>> answer);

  /** Gets the attributes of an inode that has a name or is in the trash. */
  void restorable(long inode, Consumer<Result<Attributes>> answer);

  void lookup(long parent, Name name, Consumer<Result<Attributes>> answer);

  void walkAncestors(
      TransactionId id,
      long directory,
      long lookedFor,
      Consumer<Result<AncestorWalkResult>> answer);

  void prepare(
      int partition,
      TransactionId id,
      List<TransactionParticipantOperation> shares,
      long holder,
      Consumer<Result<PrepareVote>> answer);

  void conclude(
      int partition,
      TransactionId id,
      long ticket,
      boolean commit,
      long holder,
      Consumer<Result<Done>> answer);

  /** Asks the coordinator of the transaction. */
  void verdict(TransactionId id, long ticket, Consumer<Result<Boolean>> answer);
}
