package io.troupe.gateway.fs;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.content.FileContent;
import io.troupe.gateway.content.Flush;
import io.troupe.gateway.content.KnownContent;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.delegation.Holder;
import io.troupe.gateway.opens.Handles;
import io.troupe.gateway.ports.Mrc;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The attributes of inodes, as this client shows them: what the MRC says, and over it what is newer
 * here of the files that are open.
 */
record AttributeCalls(
    VolumeId volume, Mrc mrc, Holder holder, Handles files, FileContent content, Flush flush) {
  CompletionStage<Result<Attributes>> overlaid(CompletionStage<Result<Attributes>> s) {
    return s.thenApply(r -> r.map(files::overlay));
  }

  private CompletionStage<Result<Attributes>> known(Attributes held) {
    return CompletableFuture.completedFuture(Result.ok(files.overlay(held)));
  }

  CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    OptionalLong target = holder.target(parent, name);
    if (target.isPresent() && target.getAsLong() == 0) {
      return CompletableFuture.completedFuture(Result.failed(Errno.ENOENT));
    }
    Optional<Attributes> held =
        target.isPresent() ? holder.attributes(target.getAsLong()) : Optional.empty();
    return held.isPresent()
        ? known(held.get())
        : overlaid(
            mrc.read(
                PartitionId.ofInode(volume, parent),
                r -> new VolumeCommand.Lookup(parent, name, r)));
  }

  CompletionStage<Result<Attributes>> get(long inode) {
    Supplier<CompletionStage<Result<Attributes>>> ask =
        () ->
            holder
                .attributes(inode)
                .map(this::known)
                .orElseGet(
                    () ->
                        overlaid(
                            mrc.read(
                                PartitionId.ofInode(volume, inode),
                                r -> new VolumeCommand.GetAttributes(inode, r))));
    OpenInode open = files.ofInode(inode);
    return open == null ? ask.get() : content.attributes(open, ask);
  }

  CompletionStage<Result<Attributes>> set(long inode, AttributeChange change) {
    OpenInode open = files.ofInode(inode);
    if (open == null || (change.mtime().isEmpty() && change.mode().isEmpty())) {
      return overlaid(ask(inode, change));
    }
    // In turn with reports of the file: one that was begun before must not undo the time, or take a
    // privilege away that is set after the writes, behind our back.
    return flush.inTurn(open, () -> ask(open.content(), inode, change));
  }

  private CompletionStage<Result<Attributes>> ask(
      KnownContent known, long inode, AttributeChange change) {
    if (change.mode().isPresent()) {
      known.modeIsSet();
    }
    long writes = known.writesDone();
    return ask(inode, change)
        .thenApply(
            result ->
                result.map(
                    a -> {
                      if (change.mtime().isPresent()) {
                        known.timesSet(a, writes);
                      }
                      return known.overlay(a);
                    }));
  }

  private CompletionStage<Result<Attributes>> ask(long inode, AttributeChange change) {
    return mrc.once(
        PartitionId.ofInode(volume, inode), r -> new VolumeCommand.SetAttributes(inode, change, r));
  }

  CompletionStage<Result<Attributes>> clearPrivileges(long inode) {
    return set(inode, AttributeChange.NONE.withClearPrivileges());
  }
}
