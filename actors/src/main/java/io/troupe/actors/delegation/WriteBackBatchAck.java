package io.troupe.actors.delegation;

import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;

/**
 * The MRC's acknowledgement of a batch of {@link io.troupe.actors.volume.BufferedMetadataChange}
 * changes.
 *
 * @param upTo the sequence number of the last change that need not be resent
 * @param conflicts why changes were refused, for the log
 * @param isWelcome false if the MRC has no space for more
 * @param refusedFrom the changes from this number to {@code upTo} were refused; 0 if nothing was,
 *     or if an older MRC replies
 * @param isSetAside whether the file of the refused change is in {@code lost+found}
 * @param hasClosed whether the MRC has applied the closes that came with the batch
 */
public record WriteBackBatchAck(
    long upTo,
    List<String> conflicts,
    boolean isWelcome,
    @AddedInLaterRelease long refusedFrom,
    @AddedInLaterRelease boolean isSetAside,
    @AddedInLaterRelease boolean hasClosed) {
  public WriteBackBatchAck {
    conflicts = List.copyOf(conflicts);
  }

  /** Acknowledges no closes. */
  public WriteBackBatchAck(
      long upTo, List<String> conflicts, boolean isWelcome, long refusedFrom, boolean isSetAside) {
    this(upTo, conflicts, isWelcome, refusedFrom, isSetAside, false);
  }
}
