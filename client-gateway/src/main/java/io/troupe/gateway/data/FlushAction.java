package io.troupe.gateway.data;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import java.util.function.Consumer;

/** An effect that a {@link FlushStateMachine} returns. The caller executes the steps in order. */
sealed interface FlushAction {
  /** Waits for the buffered writes; {@link FlushStateMachine#onDrained} follows. */
  record AwaitBufferedWrites() implements FlushAction {}

  /**
   * Sends a sync to an OSD; {@link FlushStateMachine#onSynced} follows.
   *
   * @param soon see {@link io.troupe.actors.replica.ReplicaCommand.Sync}
   */
  record Sync(OsdId osd, boolean soon) implements FlushAction {}

  /**
   * Replays the writes that an OSD has lost; {@link FlushStateMachine#onReplayed} follows.
   *
   * @param incarnation the OSD's current incarnation
   */
  record Replay(OsdId osd, long incarnation) implements FlushAction {}

  /**
   * Reports the size to the MRC; {@link FlushStateMachine#onReported} follows.
   *
   * @param durable whether the MRC syncs before it replies, regardless of the volume's durability
   */
  record Report(FileWriteState.SizeReport report, boolean durable) implements FlushAction {}

  /** Asks the MRC to sync all that it has; {@link FlushStateMachine#onMetadataSynced} follows. */
  record SyncMetadata() implements FlushAction {}

  /** Fetches the file's attributes from the MRC; {@link FlushStateMachine#onAttributes} follows. */
  record GetAttributes() implements FlushAction {}

  /** Runs an action that excludes flushes; {@link FlushStateMachine#endExclusive} follows. */
  record RunExclusive(Runnable action) implements FlushAction {}

  record Complete(Consumer<Result<Done>> callback, Result<Done> outcome) implements FlushAction {}

  /** Logs which OSD has lost writes. */
  record LogLoss(String by) implements FlushAction {}

  /** Logs that the MRC had lost the file's size. */
  record LogRepeatedReport(long sizeBytes) implements FlushAction {}
}
