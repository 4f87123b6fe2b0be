package io.troupe.backup.create;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.backup.Futures;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.CatalogInode;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.repository.BlobRef;
import io.troupe.gateway.snapshot.SnapshotReader;
import io.troupe.gateway.snapshot.SnapshotReader.ScannedInode;
import java.lang.foreign.MemorySegment;
import java.util.Iterator;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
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
  private final BackupBase base;
  private final Share share;
  private final boolean skipsOffline;
  private final CatalogKey start;
  private final ChangePipeline pipeline;
  private final Progress progress;
  private final SmallFileBatcher smallFiles;

  /** This share's lost chunks that have not been read yet. */
  private final NavigableSet<CatalogKey> lostChunks = new TreeSet<>();

  /**
   * Creates a scanner.
   *
   * @param start the position of the checkpoint to continue from
   */
  ChangeScanner(
      SnapshotReader reader,
      BackupBase base,
      BackupOptions options,
      CatalogKey start,
      ChangePipeline pipeline,
      Progress progress) {
    this.reader = reader;
    this.since = base.since();
    this.base = base;
    this.share = options.share();
    this.skipsOffline = options.skipsOffline();
    this.start = start;
    this.pipeline = pipeline;
    this.progress = progress;
    this.smallFiles = new SmallFileBatcher(reader);
    base.lostChunks().tailSet(start).stream()
        .filter(key -> share.owns(key.inode()))
        .forEach(lostChunks::add);
  }

  void scan() {
    Iterator<ScannedInode> inodes = reader.scanInodes(since, start.inode(), skipsOffline);
    Iterator<SnapshotEntryChange> entries = reader.entries(since, start.inode());
    Optional<ScannedInode> inode = next(inodes);
    Optional<SnapshotEntryChange> entry = next(entries);
    long deleted = -1;
    while (inode.isPresent() || entry.isPresent()) {
      if (inode.isPresent()
          && (entry.isEmpty() || inode.get().change().inode() <= entry.get().directory())) {
        long number = inode.get().change().inode();
        repairUnchangedFilesBefore(number);
        if (share.owns(number) && !scanInode(inode.get())) {
          deleted = number;
        }
        inode = next(inodes);
      } else {
        SnapshotEntryChange change = entry.orElseThrow();
        repairUnchangedFilesBefore(change.directory());
        if (share.owns(change.directory()) && change.directory() != deleted) {
          scanEntry(change);
        }
        entry = next(entries);
      }
    }
    repairUnchangedFilesBefore(Long.MAX_VALUE);
  }

  private void repairUnchangedFilesBefore(long end) {
    while (!lostChunks.isEmpty() && lostChunks.first().inode() < end) {
      long inode = lostChunks.first().inode();
      var unused =
          scanInode(
              new ScannedInode(new SnapshotInodeChange(inode, reader.inode(inode), false), false));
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
  private boolean scanInode(ScannedInode scanned) {
    SnapshotInodeChange change = scanned.change();
    Optional<SnapshotInode> found =
        (change.omitsXattrs() ? reader.inode(change.inode()) : change.value())
            .filter(inode -> inode.attributes().nlink() > 0);
    CatalogKey end = CatalogKey.ofInode(change.inode() + 1);
    if (found.isEmpty()) {
      pipeline.delete(CatalogKey.ofInode(change.inode()), end);
    } else {
      pipeline.put(CatalogInode.of(found.get()).toItem());
      if (found.get().attributes().isRegular()) {
        scanData(found.get(), scanned.mayBeWritten());
      }
      progress.addFile();
    }
    // The remaining ones belong to a deleted file, or lie beyond the file's new end.
    lostChunks.headSet(end).clear();
    return found.isPresent();
  }

  private void scanData(SnapshotInode file, boolean mayBeWritten) {
    Attributes now = file.attributes();
    Optional<Attributes> old =
        since == 0
            ? Optional.empty()
            : base.catalog().inode(now.inode()).map(CatalogInode::attributes);
    long chunks = Math.ceilDiv(now.sizeBytes(), CHUNK_BYTES);
    // A truncate that a store has not carried out yet shows only in the size or the change time.
    boolean mayHaveChanged =
        mayBeWritten
            || old.filter(a -> a.sizeBytes() == now.sizeBytes() && a.ctime().equals(now.ctime()))
                .isEmpty();
    if (skipsOffline && reader.isOffline(file)) {
      markUnreadable(now, chunks);
    } else if (mayHaveChanged) {
      readChangedChunks(file, chunks, old.map(Attributes::sizeBytes));
    }
    readLostChunksBefore(file, chunks);
    if (old.isPresent() && old.get().sizeBytes() > now.sizeBytes()) {
      pipeline.delete(CatalogKey.ofChunk(now.inode(), chunks), CatalogKey.ofEntry(now.inode(), 0));
    }
  }

  /** Marks holes and stored chunks too, because only the offline store knows what has changed. */
  private void markUnreadable(Attributes file, long chunks) {
    for (long chunk = 0; chunk < chunks; chunk++) {
      CatalogKey key = CatalogKey.ofChunk(file.inode(), chunk);
      int length = (int) Math.min(CHUNK_BYTES, file.sizeBytes() - chunk * CHUNK_BYTES);
      lostChunks.remove(key);
      pipeline.put(new CatalogItem(key, BlobRef.unreadable(length).toBytes()));
    }
  }

  private void readChangedChunks(SnapshotInode file, long chunks, Optional<Long> oldSize) {
    long size = file.attributes().sizeBytes();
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
  }

  private void readListedChunks(SnapshotInode file, int changedSince, long from, long to) {
    int objectsPerChunk =
        CHUNK_BYTES / file.layout().xlocs().orElseThrow().first().striping().objectSizeBytes();
    long next = from;
    Iterator<Long> objects = reader.objects(file, changedSince);
    while (true) {
      long chunk;
      try {
        chunk = objects.hasNext() ? objects.next() / objectsPerChunk : to;
      } catch (FsException e) {
        // Without the list, only a read can tell a hole from lost data.
        requireDamage(file, e);
        readChunks(file, next, to);
        return;
      }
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
    for (long chunk = from; chunk < to; chunk++) {
      readLostChunksBefore(file, chunk);
      readChunk(file, chunk);
    }
  }

  private void readLostChunksBefore(SnapshotInode file, long chunk) {
    CatalogKey end = CatalogKey.ofChunk(file.attributes().inode(), chunk);
    while (!lostChunks.isEmpty() && lostChunks.first().isBefore(end)) {
      readChunk(file, lostChunks.first().position());
    }
  }

  private void readChunk(SnapshotInode file, long chunk) {
    long inode = file.attributes().inode();
    long size = file.attributes().sizeBytes();
    CatalogKey key = CatalogKey.ofChunk(inode, chunk);
    if (key.isBefore(start)) {
      return;
    }
    lostChunks.remove(key);
    long offset = chunk * CHUNK_BYTES;
    int length = (int) Math.min(CHUNK_BYTES, size - offset);
    CompletableFuture<byte[]> content =
        size <= SmallFileBatcher.MAX_FILE_BYTES
            ? smallFiles.read(file)
            : read(file, offset, length);
    pipeline.putChunk(
        key,
        length,
        content.thenApply(
            bytes -> {
              requireLength(inode, bytes.length, length);
              return bytes;
            }),
        () -> smallFiles.request(content),
        failure -> readAgain(file, offset, length, failure),
        base.storedChunk(inode, chunk));
    progress.addBytes(length);
  }

  /**
   * Repeats a failed read by itself, because it may have failed with its batch or in a failover.
   */
  private Optional<byte[]> readAgain(
      SnapshotInode file, long offset, int length, FsException failure) {
    requireDamage(file, failure);
    try {
      return Optional.of(Futures.join(read(file, offset, length)));
    } catch (FsException e) {
      requireDamage(file, e);
      return Optional.empty();
    }
  }

  /** Damage costs one file. An outage ends the run, which can then be continued. */
  private void requireDamage(SnapshotInode file, FsException failure) {
    if (failure.errno() != Errno.EIO) {
      throw failure;
    }
    reader.requireOnline(file);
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
