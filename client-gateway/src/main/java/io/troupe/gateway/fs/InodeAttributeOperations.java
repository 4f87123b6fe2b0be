package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.backlog.CachingMetadataReader;
import io.troupe.gateway.backlog.MetadataChangeRouter;
import io.troupe.gateway.data.DataWriteBack;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FileWriteState;
import io.troupe.gateway.data.OpenFileIo;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.data.WriteDrainReason;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Reads and changes inode attributes. The MRC's values are overlaid with the newer local state of
 * open files.
 */
record InodeAttributeOperations(
    CachingMetadataReader reads,
    MetadataChangeRouter changes,
    OpenFileTable files,
    OpenFileIo content,
    FileFlusher flusher,
    DataWriteBack writeBack) {
  CompletionStage<Result<Attributes>> overlaid(Supplier<CompletionStage<Result<Attributes>>> ask) {
    return files.overlaid(ask, (attributes, overlay) -> overlay.apply(attributes));
  }

  CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    return overlaid(() -> reads.lookup(parent, name));
  }

  CompletionStage<Result<Attributes>> get(long inode) {
    Supplier<CompletionStage<Result<Attributes>>> ask =
        () -> overlaid(() -> reads.attributes(inode));
    OpenInode open = files.ofInode(inode);
    return open == null ? ask.get() : content.attributes(open, ask);
  }

  CompletionStage<Result<Attributes>> set(
      long inode, AttributeChange change, IdempotencyRecord idempotency) {
    OpenInode open = files.ofInode(inode);
    if (open == null || (change.mtime().isEmpty() && change.mode().isEmpty())) {
      return overlaid(() -> changes.setAttributes(inode, change, idempotency));
    }
    // Serialized with the file's size reports: an earlier report must not undo the new time, or
    // clear a privilege that was set after the writes.
    Supplier<CompletionStage<Result<Attributes>>> set =
        () -> flusher.runExclusively(open, () -> setOnOpenFile(open, inode, change, idempotency));
    // After the loss of a delegation lease, a later time would be mistaken for another client's
    // write.
    return change.mtime().filter(open::hasBufferedWritesBefore).isPresent()
        ? open.afterDrain(WriteDrainReason.CHANGE, set)
        : set.get();
  }

  private CompletionStage<Result<Attributes>> setOnOpenFile(
      OpenInode open, long inode, AttributeChange change, IdempotencyRecord idempotency) {
    FileWriteState writeState = open.content();
    if (change.mode().isPresent()) {
      writeState.onModeSet();
    }
    long writes = writeState.writesDone();
    // The recovery of a marked file would restore the time of its last write.
    CompletionStage<Result<Done>> unmarked =
        change.mtime().isPresent() ? flusher.removeSizeMark(open) : done();
    return map(
        then(unmarked, _ -> changes.setAttributes(inode, change, idempotency)),
        a -> {
          if (change.mtime().isPresent()) {
            writeState.onTimesSet(a, writes);
            writeBack.rolledBack(open);
          }
          return writeState.overlay(a);
        });
  }

  CompletionStage<Result<Attributes>> clearPrivileges(long inode) {
    return set(inode, AttributeChange.NONE.withClearPrivileges(), IdempotencyRecord.NONE);
  }
}
