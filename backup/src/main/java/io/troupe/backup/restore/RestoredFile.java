package io.troupe.backup.restore;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.backup.Futures;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.CatalogInode;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A file other than a directory, while it is restored. Its chunks arrive in any order, on any
 * thread. The first chunk creates the file, and the last one completes it. If a chunk is damaged,
 * the file is removed instead, so that no file has wrong content.
 */
final class RestoredFile {
  private static final int BLOCK_BYTES = 4096;
  private static final int MAX_BUFFERED_BYTES = 128 << 10;
  private static final byte[] ZERO_BLOCK = new byte[BLOCK_BYTES];
  private final InodeFileSystem fs;
  private final long parent;
  private final Name name;
  private final CatalogInode saved;
  private final Progress progress;
  private final boolean exists;
  private final CompletableFuture<OptionalLong> inode = new CompletableFuture<>();

  /** The chunks that are not written yet, plus one until all chunks are known. */
  private final AtomicLong pending = new AtomicLong(1);

  private final AtomicLong writtenEnd = new AtomicLong();
  private final AtomicLong chunkBytes = new AtomicLong();
  private @Nullable OpenedFile opened;
  private volatile boolean isLost;

  /**
   * Prepares the file, without creating it yet.
   *
   * @param exists whether an interrupted restore has created the file and written some chunks
   */
  RestoredFile(
      InodeFileSystem fs,
      long parent,
      Name name,
      CatalogInode saved,
      boolean exists,
      Progress progress) {
    this.exists = exists;
    this.fs = fs;
    this.parent = parent;
    this.name = name;
    this.saved = saved;
    this.progress = progress;
  }

  /** Completes with the new inode number when the file is complete; empty if it is lost. */
  CompletableFuture<OptionalLong> inode() {
    return inode;
  }

  boolean isLost() {
    return isLost;
  }

  /** Whether write-back can buffer all changes of this file, so that none waits for a server. */
  boolean isBufferable() {
    return saved.attributes().sizeBytes() <= MAX_BUFFERED_BYTES && saved.xattrs().isEmpty();
  }

  void expectChunk() {
    pending.incrementAndGet();
  }

  /**
   * Declares that no further chunks are expected, and returns whether the caller must call {@link
   * #complete}.
   */
  boolean endOfChunks() {
    return pending.decrementAndGet() == 0;
  }

  /** Receives an expected chunk, whose content is empty if it is damaged. */
  void accept(long chunk, Optional<byte[]> content) {
    if (content.isEmpty()) {
      isLost = true;
    } else if (!isLost) {
      write(chunk, content.get());
    }
    if (pending.decrementAndGet() == 0) {
      complete();
    }
  }

  /** Writes a chunk, and leaves its blocks of zeros as holes. */
  private void write(long chunk, byte[] content) {
    long handle = open().handle();
    long offset = chunk * CatalogKey.CHUNK_BYTES;
    List<CompletionStage<Result<Integer>>> writes = new ArrayList<>();
    for (int from = skip(content, 0, true); from < content.length; ) {
      int to = skip(content, from, false);
      writes.add(
          fs.write(
              handle,
              offset + from,
              MemorySegment.ofArray(content).asSlice(from, to - from),
              false));
      writtenEnd.accumulateAndGet(offset + to, Math::max);
      from = skip(content, to, true);
    }
    writes.forEach(Futures::await);
    chunkBytes.addAndGet(content.length);
    progress.addBytes(content.length);
  }

  /** Returns the end of the run of zero blocks, or of other blocks, that starts at an offset. */
  private static int skip(byte[] content, int from, boolean zeros) {
    int at = from;
    while (at < content.length) {
      int length = Math.min(BLOCK_BYTES, content.length - at);
      if (Arrays.equals(content, at, at + length, ZERO_BLOCK, 0, length) != zeros) {
        break;
      }
      at += length;
    }
    return at;
  }

  private synchronized OpenedFile open() {
    if (opened == null) {
      opened =
          Futures.await(fs.create(parent, name, 0600, InodeMetadata.owner(saved), !exists, false));
    }
    return opened;
  }

  private synchronized void discard() {
    if (opened != null) {
      Futures.await(fs.release(opened.handle()));
    }
    if (opened != null || exists) {
      Futures.await(fs.unlink(parent, name));
    }
    progress.addBytes(saved.attributes().sizeBytes() - chunkBytes.get());
    inode.complete(OptionalLong.empty());
  }

  void complete() {
    if (isLost) {
      discard();
      return;
    }
    Attributes attributes = saved.attributes();
    long created;
    if (attributes.isRegular()) {
      OpenedFile file = open();
      created = file.attributes().inode();
      if (writtenEnd.get() < attributes.sizeBytes()) {
        Futures.await(fs.truncate(created, attributes.sizeBytes()));
      }
      InodeMetadata.apply(fs, created, saved);
      Futures.await(fs.release(file.handle()));
      progress.addBytes(attributes.sizeBytes() - chunkBytes.get());
    } else {
      created =
          Futures.await(
                  attributes.type() == FileType.SYMLINK
                      ? fs.makeSymlink(parent, name, saved.target(), InodeMetadata.owner(saved))
                      : fs.makeNode(
                          parent,
                          name,
                          attributes.mode(),
                          attributes.rdev(),
                          InodeMetadata.owner(saved)))
              .inode();
      InodeMetadata.apply(fs, created, saved);
    }
    progress.addFile();
    inode.complete(OptionalLong.of(created));
  }
}
