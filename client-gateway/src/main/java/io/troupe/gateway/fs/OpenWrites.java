package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.backlog.Backlogs;
import io.troupe.gateway.content.Flush;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.delegation.Writes;
import io.troupe.gateway.opens.Handles;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Exposes a client's open files and backlogs to its delegation holder.
 *
 * @param flush supplied lazily, because the flusher depends on the holder
 * @param backlogs supplied lazily for the same reason
 */
record OpenWrites(Handles handles, Supplier<Flush> flush, Supplier<Backlogs> backlogs)
    implements Writes {
  @Override
  public CompletionStage<Result<Done>> handOver(int partition) {
    return backlogs.get().handOver(partition);
  }

  @Override
  public List<Integer> behind() {
    return backlogs.get().behind();
  }

  @Override
  public CompletionStage<?> handBack(long inode) {
    OpenInode open = handles.ofInode(inode);
    return open == null ? CompletableFuture.completedFuture(Done.DONE) : flush.get().handBack(open);
  }

  @Override
  public List<Long> files() {
    return handles.all().stream().map(open -> open.file().inode()).toList();
  }

  @Override
  public boolean hasFiles() {
    return !handles.isEmpty();
  }

  @Override
  public Attributes overlay(Attributes attributes) {
    return handles.overlay(attributes);
  }
}
