package io.troupe.backup.restore;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.backup.Futures;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.AffectedPath;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.TreeWalker;
import io.troupe.gateway.fs.InodeFileSystem;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Writes the files and hard links of a walk, and saves checkpoints. In a continued restore, it
 * keeps the files before the checkpoint and replaces those after it, because a file that was not
 * synced can have its size and times without its data. Only one thread may call it.
 */
final class FileRestoreQueue {
  /** The links that may wait for files in flight. */
  private static final int MAX_DEFERRED_LINKS = 16_384;

  private final InodeFileSystem fs;
  private final Catalog catalog;
  private final ChunkLoader loader;
  private final HardLinkTable linkedFiles;
  private final RestoreCheckpoint checkpoint;
  private final RestoreOptions options;
  private final Progress progress;
  private final Consumer<AffectedPath> onAffected;

  /** Where the earlier runs have stopped. */
  private final RestorePosition resumed;

  private final List<Runnable> deferredLinks = new ArrayList<>();
  private Instant nextCheckpoint;

  FileRestoreQueue(
      InodeFileSystem fs,
      Catalog catalog,
      ChunkLoader loader,
      WorkDirectory work,
      RestoreCheckpoint checkpoint,
      RestoreOptions options,
      Progress progress,
      Consumer<AffectedPath> onAffected) {
    this.fs = fs;
    this.catalog = catalog;
    this.loader = loader;
    this.linkedFiles = new HardLinkTable(fs, work.inode(), options.maxLinkedFiles());
    this.checkpoint = checkpoint;
    this.options = options;
    this.progress = progress;
    this.onAffected = onAffected;
    this.resumed = checkpoint.position();
    this.nextCheckpoint = options.clock().instant().plus(options.checkpointInterval());
  }

  /**
   * Restores a name in the background.
   *
   * @param existing what an earlier run has left under this name
   */
  void add(
      long parent,
      Name name,
      TreeWalker.Entry entry,
      RestorePosition position,
      Optional<Attributes> existing) {
    Attributes saved = entry.saved().attributes();
    if (resumed.isEnd()) {
      // Quotas could refuse a further file, or a link across their boundaries.
      existing.ifPresentOrElse(_ -> countKept(saved), () -> reportLost(entry));
      return;
    }
    if (position.entry() > checkpoint.position().entry() && isCheckpointDue()) {
      save(position);
    }
    Optional<CompletableFuture<OptionalLong>> first = linkedFiles.take(saved);
    boolean wasPassed = position.entry() < resumed.entry();
    if (existing.isPresent() && wasPassed) {
      if (first.isEmpty()) {
        countKept(saved);
        linkedFiles.add(
            saved, CompletableFuture.completedFuture(OptionalLong.of(existing.get().inode())));
      }
    } else if (existing.isPresent()
        && position.entry() == resumed.entry()
        && resumed.chunk() > 0
        && first.isEmpty()) {
      write(new RestoredFile(fs, parent, name, entry.saved(), true, progress), entry, resumed);
    } else {
      existing.ifPresent(_ -> Futures.await(fs.unlink(parent, name)));
      if (first.isPresent()) {
        link(first.get(), parent, name, entry);
      } else if (wasPassed && !loader.areIntact(catalog.chunks(entry.inode(), 0))) {
        reportLost(entry);
      } else {
        if (position.entry() <= checkpoint.position().entry()) {
          save(position); // A later run must not take the unfinished file for a complete one.
        }
        write(new RestoredFile(fs, parent, name, entry.saved(), false, progress), entry, position);
      }
    }
    linkedFiles.spillIfFull(loader);
  }

  private void countKept(Attributes saved) {
    progress.addFile();
    progress.addBytes(saved.isRegular() ? saved.sizeBytes() : 0);
  }

  private void write(RestoredFile file, TreeWalker.Entry entry, RestorePosition from) {
    var unused =
        file.inode()
            .thenAccept(
                inode -> {
                  if (inode.isEmpty()) {
                    reportLost(entry);
                  }
                });
    for (Iterator<CatalogItem> chunks = catalog.chunks(entry.inode(), from.chunk());
        chunks.hasNext() && !file.isLost(); ) {
      CatalogItem chunk = chunks.next();
      loader.add(file, chunk);
      if (chunks.hasNext() && isCheckpointDue()) {
        awaitAll();
        save(from.atChunk(file.isLost() ? 0 : chunk.key().position() + 1));
      }
    }
    loader.finish(file);
    linkedFiles.add(entry.saved().attributes(), file.inode());
  }

  private void link(
      CompletableFuture<OptionalLong> file, long parent, Name name, TreeWalker.Entry entry) {
    deferredLinks.add(
        () ->
            Futures.join(file)
                .ifPresentOrElse(
                    inode -> Futures.await(fs.link(inode, parent, name)), () -> reportLost(entry)));
    if (deferredLinks.size() >= MAX_DEFERRED_LINKS) {
      awaitAll();
    }
  }

  private void reportLost(TreeWalker.Entry entry) {
    onAffected.accept(new AffectedPath(entry.path(), AffectedPath.Loss.FILE));
  }

  private boolean isCheckpointDue() {
    return !options.clock().instant().isBefore(nextCheckpoint);
  }

  private void save(RestorePosition position) {
    awaitAll();
    checkpoint.save(position);
    nextCheckpoint = options.clock().instant().plus(options.checkpointInterval());
  }

  /** Waits until all added names exist. */
  void awaitAll() {
    loader.awaitAll();
    deferredLinks.forEach(loader::start);
    deferredLinks.clear();
    loader.awaitAll();
  }
}
