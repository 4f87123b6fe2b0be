package io.troupe.mrc.volume;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Writes the audit entry of a client's change, and verifies that the directory entries on which its
 * authorization was based are unchanged.
 */
final class ChangeAuditor {
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final Predicate<RequestAttemptContext> isInProgress;
  private boolean isEnabled;

  /**
   * Creates an auditor with logging disabled.
   *
   * @param isInProgress whether an earlier attempt has begun a cross-partition transaction
   */
  ChangeAuditor(
      Consumer<QueuedMetadataChange<?>> changes, Predicate<RequestAttemptContext> isInProgress) {
    this.isInProgress = isInProgress;
    this.changes = changes;
  }

  void setEnabled(boolean isOn) {
    isEnabled = isOn;
  }

  private Optional<AuditEntry> entry(
      VolumeCommand.Repeatable command, Optional<RequestAttemptContext> attempt) {
    return isEnabled
        ? AuditEntry.of(
            attempt.flatMap(RequestAttemptContext::requester).orElse(Requester.UNKNOWN), command)
        : Optional.empty();
  }

  /** The name of the client for the entries of its deferred changes; empty without a log. */
  Optional<String> auditedClient(Optional<RequestAttemptContext> attempt) {
    return isEnabled
        ? Optional.of(
            attempt.flatMap(RequestAttemptContext::requester).orElse(Requester.UNKNOWN).client())
        : Optional.empty();
  }

  /** Adds the precondition check and the audit entry to a command's change. */
  <T> QueuedMetadataChange<T> wrap(
      QueuedMetadataChange<T> change,
      VolumeCommand.Repeatable command,
      Optional<RequestAttemptContext> attempt) {
    Optional<AuditEntry> entry = entry(command, attempt);
    List<DentryPrecondition> preconditions =
        attempt.map(RequestAttemptContext::sightings).orElse(List.of());
    if (entry.isEmpty() && preconditions.isEmpty()) {
      return change;
    }
    return change.wrappedBy(
        (n, inner) -> {
          if (!n.preconditionsHold(preconditions)) {
            return DentryPrecondition.outdated();
          }
          Result<T> result = inner.get();
          if (!(result instanceof Result.Failed<T> f) || !NamespaceWriter.isInterim(f.errno())) {
            entry.ifPresent(e -> n.audit(e.endedWith(result)));
          } else if (f.errno() == Errno.EXDEV
              && !(command instanceof VolumeCommand.CreateFile)
              && attempt.filter(isInProgress).isEmpty()) {
            entry.ifPresent(e -> n.audit(e.endedWith(AuditEntry.BEGUN)));
          }
          return result;
        });
  }

  /** Returns a callback that logs a transaction's outcome before it replies. */
  Consumer<Result<ReplyCacheEntry.Value>> auditTransaction(
      VolumeCommand.Change command,
      Optional<RequestAttemptContext> attempt,
      Consumer<Result<ReplyCacheEntry.Value>> answer) {
    Optional<AuditEntry> entry = entry(command, attempt);
    return entry.isEmpty()
        ? answer
        : result -> {
          if (result instanceof Result.Failed<ReplyCacheEntry.Value> f
              && f.errno() == Errno.EAGAIN) {
            answer.accept(result);
          } else {
            add(
                entry.get().endedWith(result.map(ReplyCacheEntry.Value::inode)),
                noted -> answer.accept(result));
          }
        };
  }

  /**
   * Appends an entry, even on a full disk: old entries free space, and files must stay readable.
   */
  void add(AuditEntry entry, Consumer<Result<Done>> answer) {
    changes.accept(
        QueuedMetadataChange.reclaiming(
            n -> {
              if (isEnabled) {
                n.audit(entry);
              }
              return Result.ok(Done.DONE);
            },
            answer));
  }
}
