package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Zeroes ranges of files, and frees the blocks that they cover completely. An OSD treats a punch as
 * a write of zeros, which is ordered, synced and replayed like any other.
 */
public record HolePuncher(OpenFileIo content, FileFlusher flusher, FileSpaceQueries space) {
  /** The number of bytes punched at a time. In a longer range, existing holes are skipped. */
  private static final long CHUNK_BYTES = 64L << 20;

  /** Punches the part of the range that lies within the file. The size does not change. */
  public CompletionStage<Result<Done>> punch(OpenInode open, long offset, long end) {
    return content
        .refreshSizeIfShorter(open, end)
        .thenCompose(
            refreshed -> {
              long last = Math.min(end, open.content().sizeBytes());
              return refreshed instanceof Result.Failed<Done>
                  ? CompletableFuture.completedFuture(refreshed)
                  : last - offset <= CHUNK_BYTES
                      ? content.punch(open, offset, last)
                      : syncAndContinue(open, offset, last);
            });
  }

  private CompletionStage<Result<Done>> syncAndContinue(OpenInode open, long offset, long end) {
    // Sync first: a lost write must not pass for a hole, and the space for uncommitted writes is
    // bounded.
    return flusher
        .flush(open, FlushLevel.CLOSE)
        .thenComposeAsync(
            synced ->
                synced instanceof Result.Ok<Done>
                    ? content(open, offset, end)
                    : punchChunk(open, offset, end), // data that awaits a replay is no hole either
            content.mrc().mailbox());
  }

  /** Continues at the next data, if there is any. */
  private CompletionStage<Result<Done>> content(OpenInode open, long offset, long end) {
    return space
        .seek(open, offset, false)
        .thenCompose(
            found ->
                switch (found) {
                  case Result.Ok<Long>(Long at) when at < end -> punchChunk(open, at, end);
                  case Result.Ok<Long> beyond -> done();
                  case Result.Failed<Long> f when f.errno() == Errno.ENXIO -> done();
                  case Result.Failed<Long> f -> CompletableFuture.completedFuture(f.as());
                });
  }

  private CompletionStage<Result<Done>> punchChunk(OpenInode open, long offset, long end) {
    long until = Math.min(end, offset + CHUNK_BYTES);
    return content
        .punch(open, offset, until)
        .thenCompose(
            punched ->
                punched instanceof Result.Ok<Done> && until < end
                    ? syncAndContinue(open, until, end)
                    : CompletableFuture.completedFuture(punched));
  }

  private static CompletionStage<Result<Done>> done() {
    return CompletableFuture.completedFuture(Result.ok(Done.DONE));
  }
}
