package io.troupe.actors.replica;

import io.troupe.actors.schema.AddedInLaterRelease;

/**
 * The reply to a sync.
 *
 * @param incarnation the incarnation that synced. Writes that another incarnation acknowledged but
 *     did not sync are lost
 * @param boot the boot id of the OSD's machine. Data whose sync was still pending under another
 *     boot id may be lost
 * @param takesRewrites whether lost writes can be {@linkplain
 *     io.troupe.actors.stream.ObjectRequest.Rewrite replayed}
 */
public record DataSyncReply(
    long incarnation, long boot, @AddedInLaterRelease boolean takesRewrites) {
  /** Matches no incarnation of any OSD, so all unsynced writes count as lost. */
  public static final DataSyncReply UNKNOWN = new DataSyncReply(0, 0, false);
}
