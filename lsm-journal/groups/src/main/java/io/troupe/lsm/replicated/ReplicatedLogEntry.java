package io.troupe.lsm.replicated;

/**
 * An entry of the log, uniquely identified by epoch and index.
 *
 * @param epoch the epoch of the master that wrote it
 * @param index consecutive, starting at 1
 */
public record ReplicatedLogEntry(long epoch, long index, Content content) {

  /** The payload of an entry. */
  public sealed interface Content permits Batch, Barrier, Members {}

  /** An application batch, opaque to the log. */
  public record Batch(byte[] bytes) implements Content {}

  /** A no-op, such as a new master's first entry. Committing it commits all earlier entries. */
  public record Barrier() implements Content {}

  /** A membership change, which takes effect as soon as it is in a log. */
  public record Members(VoterConfiguration membership) implements Content {}

  /** The position that identifies this entry. */
  public LogPosition position() {
    return new LogPosition(epoch, index);
  }
}
