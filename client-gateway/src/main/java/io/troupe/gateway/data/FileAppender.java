package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.gateway.succession.IdempotencyRecord.Note;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Runs one append. An OSD chooses its offset, unless this client has had exclusive access since its
 * previous append, and so knows the end of the file. The append is then a buffered write. Confined
 * to the gateway actor.
 *
 * @param memo saves the offset for a process that gets the request again after a takeover
 */
public record FileAppender(
    DataWriteBack writeBack, OpenInode open, MemorySegment source, IdempotencyRecord memo) {
  /** Replaces the number of the append, an int, in the note of a buffered one. */
  private static final long BUFFERED = Long.MIN_VALUE;

  /** Like {@link #BUFFERED}, until the data is in the journal. Its note has the truncate epoch. */
  private static final long CLAIMED = BUFFERED + 1;

  /** Appends after this client's earlier appends, and returns the offset of the data. */
  public CompletionStage<Result<Long>> run(boolean mayBuffer) {
    return open.appender()
        .enqueue(
            () -> {
              Optional<Note> before = memo.before();
              if (before.filter(n -> n.b() == BUFFERED || n.b() == CLAIMED).isPresent()) {
                return resume(before.get());
              }
              return mayBuffer && before.isEmpty() ? buffer() : atOsd(before);
            });
  }

  /** A client that has lost the MRC can go on appending, and only the OSD would know. */
  private long exclusiveSince() {
    return writeBack.leases().mayHaveSilentOpener(open.file().inode())
        ? 0
        : writeBack.exclusiveSince(open);
  }

  private CompletionStage<Result<Long>> buffer() {
    long offset = open.content().sizeBytes();
    StripingPolicy striping = open.content().target().xlocs().striping();
    // A crash must leave all of the data in the journal or none, so it has to fit into one entry.
    if (striping.offsetInObject(offset) + source.byteSize() > striping.objectSizeBytes()) {
      return atOsd(Optional.empty());
    }
    return then(
        writeBack.tryBuffer(open, offset, source, () -> claim(offset)),
        isBuffered -> isBuffered ? ok(noteBuffered(offset)) : atOsd(Optional.empty()));
  }

  private long noteBuffered(long offset) {
    memo.note(new Note(0, BUFFERED, offset, 0));
    return offset;
  }

  /** The file may have changed while the append waited for memory, quota or its OSD. */
  private boolean claim(long offset) {
    if (!open.appender().knowsEnd(exclusiveSince())
        || offset != open.content().sizeBytes()
        || !open.sender(writeBack).trySendOneByOne()) {
      return false;
    }

    memo.note(new Note(0, CLAIMED, offset, open.content().target().epoch()));
    return true;
  }

  private CompletionStage<Result<Long>> atOsd(Optional<Note> earlierAttempt) {
    // After a failure, the OSD may keep a range for the next append.
    open.appender().setEndKnown(0);
    long exclusiveSince = exclusiveSince();
    return map(
        open.beforeChange(
            () ->
                writeBack.measured(
                    open,
                    source,
                    () -> writeBack.content().append(open, source, memo, earlierAttempt),
                    Long::longValue)),
        offset -> {
          open.appender().setEndKnown(earlierAttempt.isEmpty() ? exclusiveSince : 0);
          return offset;
        });
  }

  /**
   * If the dead process has not journaled the append, equal data in its range is another client's.
   */
  private CompletionStage<Result<Long>> resume(Note note) {
    long offset = note.c();
    if (note.b() == CLAIMED
        && open.appender().recoveredEnd((int) note.d()) < offset + source.byteSize()) {
      return atOsd(Optional.empty());
    }
    noteBuffered(offset);
    return open.beforeChange(() -> repeat(offset));
  }

  /**
   * The journaled append may have been discarded or truncated. Only the data tells, which may lie
   * beyond the known size. Writing it again restores the size.
   */
  private CompletionStage<Result<Long>> repeat(long offset) {
    return then(
        writeBack.content().describe(open, Long.MAX_VALUE),
        _ -> repeat(offset, open.content().target().epoch()));
  }

  private CompletionStage<Result<Long>> repeat(long offset, int truncateEpoch) {
    OpenFileIo content = writeBack.content();
    return then(
        isStored(offset, truncateEpoch),
        isStored ->
            isStored
                ? map(
                    content.writeUnlessTruncated(open, offset, truncateEpoch, source), _ -> offset)
                : atOsd(Optional.empty()));
  }

  private CompletionStage<Result<Boolean>> isStored(long offset, int truncateEpoch) {
    FileWriteState.Target target = open.content().target();

    MemorySegment found = MemorySegment.ofArray(new byte[(int) source.byteSize()]);
    UncommittedWriteReplayer.ReadObserver replies =
        writeBack.content().writeReplayer().readObserver(open);
    return then(
        writeBack
            .content()
            .io()
            .transfer(
                ObjectRequest.Kind.READ,
                open.file(),
                target.xlocs(),
                truncateEpoch,
                offset,
                found,
                replies),
        _ ->
            then(
                replies.isCurrent() ? ok(false) : replies.replayMissing(),
                isNewer ->
                    isNewer
                        ? isStored(offset, truncateEpoch)
                        : ok(
                            found.mismatch(source) < 0
                                && replies.unwritten().offset() >= offset + source.byteSize())));
  }
}
