package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.delegation.ClientDirtyState;
import io.troupe.gateway.opens.OpenFileTable;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Exposes a client's open files and write-back queues to its delegation holder.
 *
 * @param flusher supplied lazily, because the flusher depends on the holder
 * @param backlogs supplied lazily for the same reason
 */
record ClientDirtyStateAdapter(
    OpenFileTable openFileTable,
    Supplier<FileFlusher> flusher,
    Supplier<MetadataWriteBack> backlogs)
    implements ClientDirtyState {
  @Override
  public CompletionStage<Result<Done>> handOver(int partition) {
    return backlogs.get().flush(partition);
  }

  @Override
  public List<Integer> behind() {
    return backlogs.get().dirtyPartitions();
  }

  @Override
  public CompletionStage<?> handBack(long inode) {
    OpenInode open = openFileTable.ofInode(inode);
    return open == null
        ? CompletableFuture.completedFuture(Done.DONE)
        : flusher.get().flushForRecall(open);
  }

  @Override
  public List<Long> files() {
    return openFileTable.all().stream().map(open -> open.file().inode()).toList();
  }

  @Override
  public boolean hasFiles() {
    return !openFileTable.isEmpty();
  }

  @Override
  public Attributes overlay(Attributes attributes) {
    OpenInode open = openFileTable.ofInode(attributes.inode());
    return open == null ? attributes : open.content().published().overlay(attributes);
  }
}
