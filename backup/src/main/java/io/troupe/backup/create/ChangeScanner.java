package io.troupe.backup.create;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogInode;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.backup.catalog.Share;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.lang.foreign.MemorySegment;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Turns the differences between two snapshots into changes of one share's catalog, in the order of
 * their keys. Without an older snapshot, the scan produces the whole catalog.
 */
final class ChangeScanner {
  private static final int CHUNK_BYTES = CatalogKey.CHUNK_BYTES;

  /**
   * Reading this many chunks, even of holes, is cheaper than waiting for a list of the file's
   * objects.
   */
  private static final int MAX_UNLISTED_CHUNKS = 4;

  /** A file that has grown by more chunks may be sparse, so its objects are listed. */
  private static final int MAX_UNLISTED_GROWTH = 256;

  private final SnapshotReader reader;
  private final int since;
  private final Catalog previous;
  private final Share share;
  private final CatalogKey start;
  private final ChangePipeline pipeline;
  private final Progress progress;
  private final SmallFileBatcher smallFiles;

  /**
   * Creates a scanner.
   *
   * @param since the snapshot that {@code previous} describes, or 0 to use {@code previous} only
   *     for its chunks' hashes
   * @param start the position of the checkpoint to continue from
   */
  ChangeScanner(
      SnapshotReader reader,
      int since,
      Catalog previous,
      Share share,
      CatalogKey start,
      ChangePipeline pipeline,
      Progress progress) {
    this.reader = reader;
    this.since = since;
    this.previous = previous;
    this.share = share;
    this.start = start;
    this.pipeline = pipeline;
    this.progress = progress;
    this.smallFiles = new SmallFileBatcher(reader);
  }

  void scan() {
    Iterator<SnapshotInodeChange> inodes = reader.inodes(since, start.inode());
    Iterator<SnapshotEntryChange> entries = reader.entries(since, start.inode());
    Optional<SnapshotInodeChange> inode = next(inodes);
    Optional<SnapshotEntryChange> entry = next(entries);
    long deleted = -1;
    while (inode.isPresent() || entry.isPresent()) {
      if (inode.isPresent()
          && (entry.isEmpty() || inode.get().inode() <= entry.get().directory())) {
        if (share.owns(inode.get().inode()) && !scanInode(inode.get())) {
          deleted = inode.get().inode();
        }
        inode = next(inodes);
      } else {
        SnapshotEntryChange change = entry.orElseThrow();
        if (share.owns(change.directory()) && change.directory() != deleted) {
          scanEntry(change);
        }
        entry = next(entries);
      }
    }
  }

  private static <T> Optional<T> next(Iterator<T> iterator) {
    return iterator.hasNext() ? Optional.of(iterator.next()) : Optional.empty();
  }

  private void scanEntry(SnapshotEntryChange change) {
    CatalogKey key = CatalogKey.ofEntry(change.directory(), change.cookie());
    change
        .value()
        .ifPresentOrElse(
            link -> pipeline.put(CatalogItem.ofEntry(change.directory(), change.cookie(), link)),
            () -> pipeline.delete(key, key.next()));
  }

  /** Returns whether the inode exists. A file that is open but has no name counts as deleted. */
  private boolean scanInode(SnapshotInodeChange change) {
    Optional<SnapshotInode> found =
        (change.omitsXattrs() ? reader.inode(change.inode()) : change.value())
            .filter(inode -> inode.attributes().nlink() > 0);
    if (found.isEmpty()) {
      pipeline.delete(CatalogKey.ofInode(change.inode()), CatalogKey.ofInode(change.inode() + 1));
      return false;
    }
    pipeline.put(CatalogInode.of(found.get()).toItem());
    if (found.get().attributes().isRegular()) {
      scanData(found.get());
    }
    progress.addFile();
    return true;
  }

  private void scanData(SnapshotInode file) {
    long inode = file.attributes().inode();
    long size = file.attributes().sizeBytes();
    long chunks = Math.ceilDiv(size, CHUNK_BYTES);
    Optional<Long> oldSize =
        since == 0
            ? Optional.empty()
            : previous.inode(inode).map(old -> old.attributes().sizeBytes());
    if (chunks <= (oldSize.isEmpty() ? MAX_UNLISTED_CHUNKS : 1)) {
      readChunks(file, 0, chunks);
    } else if (oldSize.isEmpty()) {
      readListedChunks(file, 0, 0, chunks);
    } else { // The list of changed objects covers only what lies within both sizes.
      long common = size == oldSize.get() ? chunks : Math.min(size, oldSize.get()) / CHUNK_BYTES;
      readListedChunks(file, since, 0, common);
      if (chunks - common <= MAX_UNLISTED_GROWTH) {
        readChunks(file, common, chunks);
      } else {
        readChunks(file, common, common + 1);
        readListedChunks(file, 0, common + 1, chunks);
      }
    }
    if (oldSize.isPresent() && oldSize.get() > size) {
      pipeline.delete(CatalogKey.ofChunk(inode, chunks), CatalogKey.ofEntry(inode, 0));
    }
  }

  private void readListedChunks(SnapshotInode file, int changedSince, long from, long to) {
    int objectsPerChunk =
        CHUNK_BYTES / file.layout().xlocs().orElseThrow().first().striping().objectSizeBytes();
    long next = from;
    for (Iterator<Long> objects = reader.objects(file, changedSince); objects.hasNext(); ) {
      long chunk = objects.next() / objectsPerChunk;
      if (chunk >= to) {
        return;
      }
      if (chunk >= next) {
        readChunks(file, chunk, chunk + 1);
        next = chunk + 1;
      }
    }
  }

  private void readChunks(SnapshotInode file, long from, long to) {
    long inode = file.attributes().inode();
    long size = file.attributes().sizeBytes();
    for (long chunk = from; chunk < to; chunk++) {
      CatalogKey key = CatalogKey.ofChunk(inode, chunk);
      if (key.isBefore(start)) {
        continue;
      }
      int length = (int) Math.min(CHUNK_BYTES, size - chunk * CHUNK_BYTES);
      CompletableFuture<byte[]> content =
          size <= SmallFileBatcher.MAX_FILE_BYTES
              ? smallFiles.read(file)
              : read(file, chunk * CHUNK_BYTES, length);
      pipeline.putChunk(
          key,
          length,
          content.thenApply(
              bytes -> {
                requireLength(inode, bytes.length, length);
                return bytes;
              }),
          () -> smallFiles.request(content),
          previous.chunk(inode, chunk));
      progress.addBytes(length);
    }
  }

  private CompletableFuture<byte[]> read(SnapshotInode file, long offset, int length) {
    byte[] bytes = new byte[length];
    return reader
        .read(file, offset, MemorySegment.ofArray(bytes))
        .thenApply(
            count -> {
              requireLength(file.attributes().inode(), count.orThrow(), length);
              return bytes;
            })
        .toCompletableFuture();
  }

  private static void requireLength(long inode, int actual, int expected) {
    if (actual != expected) {
      throw new FsException(
          Errno.EIO,
          "a read of inode %d returned %d bytes instead of %d".formatted(inode, actual, expected));
    }
  }
}
