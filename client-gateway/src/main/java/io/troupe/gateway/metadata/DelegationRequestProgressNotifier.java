package io.troupe.gateway.metadata;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.delegation.InFlightMetadataChange;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Reports the progress of one change or open request to the client's delegation holder. Confined to
 * the gateway actor.
 */
final class DelegationRequestProgressNotifier {
  private final DelegationClient holder;
  private final PartitionId partition;
  private OptionalLong stamp = OptionalLong.empty();
  private Optional<InFlightMetadataChange> change = Optional.empty();
  private Optional<VolumeCommand.OpenFile> open = Optional.empty();
  private boolean isFirstAttempt = true;

  private boolean isUnsent = true;

  /** The caller must eventually call {@link #finish}. */
  DelegationRequestProgressNotifier(DelegationClient holder, PartitionId partition) {
    this.holder = holder;
    this.partition = partition;
    holder.changesToCome(1);
  }

  private void markSent() {
    if (isUnsent) {
      isUnsent = false;
      holder.changesToCome(-1);
    }
  }

  void beforeAttempt(RequestAttemptContext attempt) {
    if (attempt.again()) {
      isFirstAttempt = false;
      holder.doubt(partition);
    }
    stamp = holder.asks(partition);
  }

  /**
   * Registers the command before it is sent, and returns the attempt tagged with the holder's id.
   */
  RequestAttemptContext tag(RequestAttemptContext attempt, VolumeCommand.Repeatable command) {
    switch (command) {
      case VolumeCommand.OpenFile c -> open = Optional.of(c);
      case VolumeCommand.OpenFiles c -> {}
      case VolumeCommand.Durable(VolumeCommand.Change c) -> register(c);
      case VolumeCommand.Change c -> register(c);
      case VolumeCommand.BeginTruncate c ->
          throw new IllegalArgumentException("only the MRC's actor for the file may send " + c);
      case VolumeCommand.HandOver c ->
          throw new IllegalArgumentException(
              "a metadata write-back flush cannot be sent as an ordinary change: it would wait for itself");
    }
    markSent();
    return attempt.heldBy(
        holder.id(), change.filter(InFlightMetadataChange::wantsAlone).isPresent());
  }

  private void register(VolumeCommand.Change command) {
    if (change.isEmpty()) {
      change = Optional.of(holder.begins(partition, command));
    }
  }

  RequestAttemptContext tagTruncate(RequestAttemptContext attempt, long inode) {
    if (change.isEmpty()) {
      change = Optional.of(holder.truncateBegins(inode));
    }
    markSent();
    return attempt.heldBy(holder.id(), false);
  }

  /** Reports the final reply, which is null if there was none. */
  void finish(@Nullable Result<?> result) {
    markSent();
    Result<?> answer = result == null ? Result.failed(Errno.EIO) : result;
    change.ifPresent(c -> holder.ended(c, answer, isFirstAttempt));
    if (open.isPresent() && stamp.isPresent()) {
      holder.read(partition, stamp.getAsLong(), open.get(), answer);
    }
  }
}
