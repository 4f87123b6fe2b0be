package io.troupe.gateway.fs;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.backlog.ChangeCalls;
import io.troupe.gateway.backlog.HeldReads;
import io.troupe.gateway.content.Drain;
import io.troupe.gateway.content.FileContent;
import io.troupe.gateway.content.Flush;
import io.troupe.gateway.content.KnownContent;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.content.WriteBack;
import io.troupe.gateway.opens.Handles;
import io.troupe.gateway.succession.Memo;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The attributes of inodes, as this client shows them: what the MRC says, and over it what is newer
 * here of the files that are open.
 */
record AttributeCalls(
    HeldReads reads,
    ChangeCalls changes,
    Handles files,
    FileContent content,
    Flush flush,
    WriteBack writeBack) {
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

  CompletionStage<Result<Attributes>> set(long inode, AttributeChange change, Memo memo) {
    OpenInode open = files.ofInode(inode);
    if (open == null || (change.mtime().isEmpty() && change.mode().isEmpty())) {
      return overlaid(() -> changes.setAttributes(inode, change, memo));
    }
    // In turn with reports of the file: one that was begun before must not undo the time, or take a
    // privilege away that is set after the writes, behind our back.
    Supplier<CompletionStage<Result<Attributes>>> set =
        () -> flush.inTurn(open, () -> ask(open, inode, change, memo));
    // After the loss of a term, a later time would be taken for a write by another client.
    return change.mtime().filter(open::hasBufferedWritesBefore).isPresent()
        ? open.afterDrain(Drain.CHANGE, set)
        : set.get();
  }

  private CompletionStage<Result<Attributes>> ask(
      OpenInode open, long inode, AttributeChange change, Memo memo) {
    KnownContent known = open.content();
    if (change.mode().isPresent()) {
      known.modeIsSet();
    }
    long writes = known.writesDone();
    return changes
        .setAttributes(inode, change, memo)
        .thenApply(
            result ->
                result.map(
                    a -> {
                      if (change.mtime().isPresent()) {
                        known.timesSet(a, writes);
                        writeBack.rolledBack(open);
                      }
                      return known.overlay(a);
                    }));
  }

  CompletionStage<Result<Attributes>> clearPrivileges(long inode) {
    return set(inode, AttributeChange.NONE.withClearPrivileges(), Memo.NONE);
  }
}
