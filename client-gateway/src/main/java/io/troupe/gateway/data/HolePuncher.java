package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.recover;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.concurrent.CompletionStage;

/**
 * Zeroes ranges of files, and frees the blocks that they cover completely. An OSD treats a punch as
 * a write of zeros, which is ordered, synced and replayed like any other.
 */
public record HolePuncher(OpenFileIo content, FileFlusher flusher, FileAllocationQueries space) {
  /** The number of bytes punched at a time. In a longer range, existing holes are skipped. */
  private static final long CHUNK_BYTES = 64L << 20;

  /** Punches the part of the range that lies within the file. The size does not change. */
  public CompletionStage<Result<Done>> punch(OpenInode open, long offset, long end) {
    return then(
        content.refreshSizeIfShorter(open, end),
        refreshed -> {
          long last = Math.min(end, open.content().sizeBytes());
          return last - offset <= CHUNK_BYTES
              ? content.punch(open, offset, last)
              : syncAndContinue(open, offset, last);
        });
  }

  private CompletionStage<Result<Done>> syncAndContinue(OpenInode open, long offset, long end) {
    // Sync first: a lost write must not pass for a hole, and the space for uncommitted writes is
    // bounded.
    return flusher
        .flush(open, FlushDurabilityLevel.STABLE)
        .thenComposeAsync(
            synced ->
                synced instanceof Result.Ok<Done>
                    ? content(open, offset, end)
                    : punchChunk(open, offset, end), // data that awaits a replay is no hole either
            content.mrc().mailbox());
  }

  /** Continues at the next data, if there is any. */
  private CompletionStage<Result<Done>> content(OpenInode open, long offset, long end) {
    var nextData = recover(space.seek(open, offset, false), Errno.ENXIO, none -> ok(end));
    return then(nextData, at -> at < end ? punchChunk(open, at, end) : done());
  }

  private CompletionStage<Result<Done>> punchChunk(OpenInode open, long offset, long end) {
    long until = Math.min(end, offset + CHUNK_BYTES);
    return then(
        content.punch(open, offset, until),
        punched -> until < end ? syncAndContinue(open, until, end) : done());
  }
}
