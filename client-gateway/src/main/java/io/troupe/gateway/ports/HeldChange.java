package io.troupe.gateway.ports;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.Holder;
import io.troupe.gateway.delegation.OwnChange;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Reports the progress of one change or open request to the client's delegation holder. */
final class HeldChange {
  private final Holder holder;
  private final PartitionId partition;
  private volatile OptionalLong stamp = OptionalLong.empty();
  private volatile Optional<OwnChange> change = Optional.empty();
  private volatile Optional<VolumeCommand.OpenFile> open = Optional.empty();
  private volatile boolean isFirst = true;

  private final AtomicBoolean isToCome = new AtomicBoolean(true);

  /** The caller must eventually call {@link #ended}. */
  HeldChange(Holder holder, PartitionId partition) {
    this.holder = holder;
    this.partition = partition;
    holder.changesToCome(1);
  }

  private void hasCome() {
    if (isToCome.getAndSet(false)) {
      holder.changesToCome(-1);
    }
  }

  void asks(Attempt attempt) {
    if (attempt.again()) {
      isFirst = false;
      holder.doubt(partition);
    }
    stamp = holder.asks(partition);
  }

  /**
   * Registers the command before it is sent, and returns the attempt tagged with the holder's id.
   */
  Attempt of(Attempt attempt, VolumeCommand.Repeatable command) {
    switch (command) {
      case VolumeCommand.OpenFile c -> open = Optional.of(c);
      case VolumeCommand.OpenFiles c -> {}
      case VolumeCommand.Durable(VolumeCommand.Change c) -> begins(c);
      case VolumeCommand.Change c -> begins(c);
      case VolumeCommand.BeginTruncate c ->
          throw new IllegalArgumentException("only a File entity may send " + c);
      case VolumeCommand.HandOver c ->
          throw new IllegalArgumentException("a backlog flush would wait for itself");
    }
    hasCome();
    return attempt.heldBy(holder.id(), change.filter(OwnChange::wantsAlone).isPresent());
  }

  private void begins(VolumeCommand.Change command) {
    if (change.isEmpty()) {
      change = Optional.of(holder.begins(partition, command));
    }
  }

  Attempt ofTruncate(Attempt attempt, long inode) {
    if (change.isEmpty()) {
      change = Optional.of(holder.truncateBegins(inode));
    }
    hasCome();
    return attempt.heldBy(holder.id(), false);
  }

  /** Reports the final reply, which is null if there was none. */
  void ended(@Nullable Result<?> result) {
    hasCome();
    Result<?> answer = result == null ? Result.failed(Errno.EIO) : result;
    change.ifPresent(c -> holder.ended(c, answer, isFirst));
    if (open.isPresent() && stamp.isPresent()) {
      holder.read(partition, stamp.getAsLong(), open.get(), answer);
    }
  }
}
