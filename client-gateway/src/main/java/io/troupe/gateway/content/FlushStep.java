package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import java.util.function.Consumer;

/** An effect that a {@link FlushCore} returns. The caller executes the steps in order. */
sealed interface FlushStep {
  /** Waits for the buffered writes; {@link FlushCore#drained} follows. */
  record AwaitBufferedWrites() implements FlushStep {}

  /**
   * Sends a sync to an OSD; {@link FlushCore#synced} follows.
   *
   * @param soon see {@link io.troupe.actors.replica.ReplicaCommand.Sync}
   */
  record Sync(OsdId osd, boolean soon) implements FlushStep {}

  /**
   * Replays the writes that an OSD has lost; {@link FlushCore#rewritten} follows.
   *
   * @param incarnation the OSD's current incarnation
   */
  record Rewrite(OsdId osd, long incarnation) implements FlushStep {}

  /**
   * Reports the size to the MRC; {@link FlushCore#reported} follows.
   *
   * @param durable whether the MRC syncs before it replies, regardless of the volume's durability
   */
  record Report(KnownContent.Report report, boolean durable) implements FlushStep {}

  /** Asks the MRC to sync all that it has; {@link FlushCore#metadataSynced} follows. */
  record SyncMetadata() implements FlushStep {}

  /** Fetches the file's attributes from the MRC; {@link FlushCore#attributes} follows. */
  record GetAttributes() implements FlushStep {}

  /** Runs an action that excludes flushes; {@link FlushCore#turnEnds} follows. */
  record Begin(Runnable turn) implements FlushStep {}

  record Answer(Consumer<Result<Done>> to, Result<Done> outcome) implements FlushStep {}

  /** Logs which OSD has lost writes. */
  record TellLoss(String by) implements FlushStep {}

  /** Logs that the MRC had lost the file's size. */
  record TellForgotten(long sizeBytes) implements FlushStep {}
}
