package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import java.util.function.Consumer;

/** What a {@link FlushCore} wants done, in this order, when it has returned. */
sealed interface FlushStep {
  /** Waits for the buffered writes; {@link FlushCore#drained} follows. */
  record AwaitBufferedWrites() implements FlushStep {}

  /**
   * Asks an OSD; {@link FlushCore#synced} follows.
   *
   * @param soon see {@link io.troupe.actors.replica.ReplicaCommand.Sync}
   */
  record Sync(OsdId osd, boolean soon) implements FlushStep {}

  /**
   * Writes again what an OSD has lost; {@link FlushCore#rewritten} follows.
   *
   * @param incarnation that it is now
   */
  record Rewrite(OsdId osd, long incarnation) implements FlushStep {}

  /**
   * Tells the MRC; {@link FlushCore#reported} follows.
   *
   * @param durable it answers when it has that on its disk, however it treats other changes
   */
  record Report(KnownContent.Report report, boolean durable) implements FlushStep {}

  /** Asks the MRC to sync all that it has; {@link FlushCore#metadataSynced} follows. */
  record SyncMetadata() implements FlushStep {}

  /** Asks the MRC what it knows; {@link FlushCore#attributes} follows. */
  record GetAttributes() implements FlushStep {}

  /** It is the turn of something else than a flush; {@link FlushCore#turnEnds} follows. */
  record Begin(Runnable turn) implements FlushStep {}

  record Answer(Consumer<Result<Done>> to, Result<Done> outcome) implements FlushStep {}

  /** For the log: who has lost writes. */
  record TellLoss(String by) implements FlushStep {}

  /** For the log: the MRC had forgotten how far the file reaches. */
  record TellForgotten(long sizeBytes) implements FlushStep {}
}
