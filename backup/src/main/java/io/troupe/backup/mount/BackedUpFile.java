package io.troupe.backup.mount;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.backup.Futures;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.gateway.fs.InodeFileSystem;
import java.lang.foreign.MemorySegment;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The data of a regular file in a backup. Calls block. */
record BackedUpFile(Catalog catalog, long inode, long sizeBytes, ChunkCache cache) {
  private static final int CHUNK_BYTES = CatalogKey.CHUNK_BYTES;
  private static final int READ_AHEAD_CHUNKS = 4;

  /** Reads into the segment, and returns the number of bytes. */
  int read(long offset, MemorySegment destination) {
    int length = Math.clamp(sizeBytes - offset, 0, (int) destination.byteSize());
    for (int done = 0; done < length; ) {
      long chunk = (offset + done) / CHUNK_BYTES;
      int from = (int) ((offset + done) % CHUNK_BYTES);
      int count = Math.min(length - done, CHUNK_BYTES - from);
      Optional<CompletableFuture<byte[]>> content = catalog.chunk(inode, chunk).map(cache::read);
      if (from == 0) {
        readAhead(chunk + 1);
      }
      if (content.isPresent()) {
        destination
            .asSlice(done, count)
            .copyFrom(MemorySegment.ofArray(Futures.join(content.get())).asSlice(from, count));
      } else {
        destination.asSlice(done, count).fill((byte) 0);
      }
      done += count;
    }
    return length;
  }

  private void readAhead(long fromChunk) {
    Iterator<CatalogItem> chunks = catalog.chunks(inode, fromChunk);
    for (int i = 0; i < READ_AHEAD_CHUNKS && chunks.hasNext(); i++) {
      var unused = cache.read(chunks.next().asChunk());
    }
  }

  /** See {@link InodeFileSystem#seek}. Only whole chunks are reported as holes. */
  long seek(long offset, boolean hole) {
    Iterator<CatalogItem> chunks = catalog.chunks(inode, offset / CHUNK_BYTES);
    if (offset >= sizeBytes || (!hole && !chunks.hasNext())) {
      throw new FsException(Errno.ENXIO, "");
    }
    if (!hole) {
      return Math.max(offset, chunks.next().key().position() * CHUNK_BYTES);
    }
    long chunk = offset / CHUNK_BYTES;
    while (chunks.hasNext() && chunks.next().key().position() == chunk) {
      chunk++;
    }
    return Math.clamp(chunk * CHUNK_BYTES, offset, sizeBytes);
  }

  long allocatedBytes() {
    long bytes = 0;
    for (Iterator<CatalogItem> chunks = catalog.chunks(inode, 0); chunks.hasNext(); ) {
      bytes += chunks.next().asChunk().contentBytes();
    }
    return bytes;
  }
}
