package io.troupe.backup.repository;

import io.troupe.backup.TaskGroup;
import java.util.Arrays;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Appends blobs to packs, and uploads each full pack in the background. A blob is durable only
 * after {@link #flush}. Not thread-safe.
 */
public final class PackWriter implements AutoCloseable {
  public static final int PACK_BYTES = 32 << 20;
  private static final int MAX_UPLOADS = 2;
  private static final int INITIAL_BYTES = 1 << 20;
  private final Repository repository;
  private final int packBytes;
  private final TaskGroup uploads = new TaskGroup(MAX_UPLOADS);
  private final Queue<byte[]> idleBuffers = new ConcurrentLinkedQueue<>();
  private PackId pack = PackId.random();
  private byte[] buffer = new byte[0];
  private int size;
  private long writtenBytes;

  public PackWriter(Repository repository, int packBytes) {
    this.repository = repository;
    this.packBytes = packBytes;
  }

  /** Encodes and appends a blob. */
  public BlobRef add(byte[] content) {
    return addStored(repository.codec().encode(content), content.length, ContentHash.of(content));
  }

  /** Appends a blob that {@link BlobCodec} has encoded. */
  public BlobRef addStored(byte[] stored, int contentBytes, ContentHash hash) {
    if (size + stored.length > packBytes) {
      upload();
    }
    if (size + stored.length > buffer.length) {
      buffer =
          Arrays.copyOf(
              buffer,
              Math.max(
                  size + stored.length,
                  Math.min(packBytes, writtenBytes < INITIAL_BYTES ? INITIAL_BYTES : packBytes)));
    }
    System.arraycopy(stored, 0, buffer, size, stored.length);
    BlobRef blob = new BlobRef(pack, size, stored.length, contentBytes, hash);
    size += stored.length;
    writtenBytes += stored.length;
    return blob;
  }

  private void upload() {
    if (size == 0) {
      return;
    }
    String file = pack.file();
    byte[] content = buffer;
    int length = size;
    // The name is random, so the pack exists only if a retried request has stored it.
    uploads.start(
        1,
        () -> {
          var unused = repository.destination().create(file, content, length);
          idleBuffers.add(content);
        });
    pack = PackId.random();
    buffer = Objects.requireNonNullElse(idleBuffers.poll(), new byte[0]);
    size = 0;
  }

  /** Makes all appended blobs durable. */
  public void flush() {
    upload();
    uploads.awaitAll();
  }

  public long writtenBytes() {
    return writtenBytes;
  }

  /** Waits for running uploads, and discards the blobs that were not flushed. */
  @Override
  public void close() {
    uploads.close();
  }
}
