package io.troupe.fuse.memory;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The bytes of a file. Unwritten ranges are holes. Guarded by its own monitor. */
final class MemoryFileData {
  private final NativeChunkPool nativeChunkPool;
  private @Nullable MemorySegment[] parts = new @Nullable MemorySegment[0];
  private long size;

  MemoryFileData(NativeChunkPool nativeChunkPool) {
    this.nativeChunkPool = nativeChunkPool;
  }

  synchronized long size() {
    return size;
  }

  synchronized int read(long offset, MemorySegment to) {
    int length = (int) Math.clamp(size - offset, 0L, to.byteSize());
    int done = 0;
    while (done < length) {
      long at = offset + done;
      int within = (int) (at % NativeChunkPool.BYTES);
      int n = Math.min(NativeChunkPool.BYTES - within, length - done);
      MemorySegment part = part((int) (at / NativeChunkPool.BYTES));
      if (part == null) {
        to.asSlice(done, n).fill((byte) 0);
      } else {
        MemorySegment.copy(part, within, to, done, n);
      }
      done += n;
    }
    return length;
  }

  synchronized void write(long offset, MemorySegment from) {
    long length = from.byteSize();
    long done = 0;
    while (done < length) {
      long at = offset + done;
      int within = (int) (at % NativeChunkPool.BYTES);
      int n = (int) Math.min(NativeChunkPool.BYTES - within, length - done);
      MemorySegment.copy(from, done, partToWrite((int) (at / NativeChunkPool.BYTES)), within, n);
      done += n;
    }
    size = Math.max(size, offset + length);
  }

  synchronized void truncate(long newSize) {
    int keep = (int) ((newSize + NativeChunkPool.BYTES - 1) / NativeChunkPool.BYTES);
    for (int i = keep; i < parts.length; i++) {
      MemorySegment part = parts[i];
      if (part != null) {
        nativeChunkPool.release(part);
        parts[i] = null;
      }
    }
    int within = (int) (newSize % NativeChunkPool.BYTES);
    MemorySegment last = within == 0 ? null : part(keep - 1);
    if (last != null) {
      last.asSlice(within).fill((byte) 0);
    }
    size = newSize;
  }

  synchronized void punch(long offset, long length) {
    long end = Math.min(size, offset + length);
    for (long at = offset;
        at < end;
        at = (at / NativeChunkPool.BYTES + 1) * NativeChunkPool.BYTES) {
      int index = (int) (at / NativeChunkPool.BYTES);
      int within = (int) (at % NativeChunkPool.BYTES);
      long n = Math.min(NativeChunkPool.BYTES - within, end - at);
      MemorySegment part = part(index);
      if (part != null) {
        part.asSlice(within, n).fill((byte) 0);
        if (n == NativeChunkPool.BYTES) {
          nativeChunkPool.release(part);
          parts[index] = null;
        }
      }
    }
  }

  /** Finds the next data or hole, like SEEK_DATA and SEEK_HOLE of lseek(2). */
  synchronized Optional<Long> seek(long offset, boolean hole) {
    long at = offset;
    while (at < size && (part((int) (at / NativeChunkPool.BYTES)) == null) != hole) {
      at = (at / NativeChunkPool.BYTES + 1) * NativeChunkPool.BYTES;
    }
    boolean pastEnd = offset >= size || (at >= size && !hole);
    return pastEnd ? Optional.empty() : Optional.of(Math.min(at, size));
  }

  synchronized long allocatedBytes() {
    return Arrays.stream(parts).filter(Objects::nonNull).count() * NativeChunkPool.BYTES;
  }

  private @Nullable MemorySegment part(int index) {
    return index < parts.length ? parts[index] : null;
  }

  private MemorySegment partToWrite(int index) {
    if (index >= parts.length) {
      parts = Arrays.copyOf(parts, Math.max(index + 1, parts.length * 2));
    }
    MemorySegment part = parts[index];
    if (part == null) {
      part = nativeChunkPool.acquire();
      parts[index] = part;
    }
    return part;
  }
}
