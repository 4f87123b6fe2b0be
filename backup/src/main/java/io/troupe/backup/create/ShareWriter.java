package io.troupe.backup.create;

import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogEditor;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.backup.catalog.Checkpoint;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.repository.PackWriter;
import io.troupe.backup.repository.Repository;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes the packs, leaves and checkpoints of one share. Leaves get packs of their own, because
 * they are replaced much sooner than file data.
 */
final class ShareWriter implements AutoCloseable {
  private final Repository repository;
  private final BackupOptions options;
  private final InstantSource clock;
  private final Consumer<Checkpoint> save;
  private final LeafCache cache;
  private final PackWriter dataPacks;
  private final PackWriter leafPacks;
  private Instant lastCheckpoint;

  ShareWriter(
      Repository repository,
      LeafCache cache,
      BackupOptions options,
      InstantSource clock,
      Consumer<Checkpoint> save) {
    this.repository = repository;
    this.options = options;
    this.clock = clock;
    this.save = save;
    this.cache = cache;
    this.dataPacks = new PackWriter(repository, options.packBytes());
    this.leafPacks = new PackWriter(repository, options.packBytes());
    this.lastCheckpoint = clock.instant();
  }

  /**
   * Returns this share's part of an earlier backup. If the number of shares has changed, the leaves
   * are rewritten, but no file data is.
   */
  List<Leaf> leavesOfShare(Manifest previous) {
    Share share = options.share();
    if (previous.shares().size() == share.count()) {
      return previous.shares().get(share.number() - 1);
    }
    CatalogEditor editor = new CatalogEditor(List.of(), cache, leafPacks, options.leafBytes());
    new Catalog(previous.shares(), cache).forEachOwnedBy(share, editor::put);
    return editor.commit();
  }

  /**
   * Applies the changes that the scan produces, and returns the saved checkpoint of the complete
   * share.
   */
  Checkpoint write(Checkpoint start, Consumer<ChangePipeline> scan) {
    CatalogEditor editor = new CatalogEditor(start.leaves(), cache, leafPacks, options.leafBytes());
    Runnable afterChange =
        () -> {
          if (!clock.instant().isBefore(lastCheckpoint.plus(options.checkpointInterval()))) {
            var unused = checkpoint(start, editor, editor.position());
          }
        };
    try (ChangePipeline pipeline =
        new ChangePipeline(repository.codec(), dataPacks, editor, start.position(), afterChange)) {
      scan.accept(pipeline);
      pipeline.drain();
    }
    return checkpoint(start, editor, CatalogKey.END);
  }

  private Checkpoint checkpoint(Checkpoint start, CatalogEditor editor, CatalogKey position) {
    dataPacks.flush();
    List<Leaf> leaves = editor.commit();
    Checkpoint checkpoint =
        new Checkpoint(
            start.snapshotNumber(),
            start.since(),
            position,
            leaves,
            start.addedBytes() + dataPacks.writtenBytes() + leafPacks.writtenBytes());
    save.accept(checkpoint);
    lastCheckpoint = clock.instant();
    return checkpoint;
  }

  @Override
  public void close() {
    dataPacks.close();
    leafPacks.close();
  }
}
