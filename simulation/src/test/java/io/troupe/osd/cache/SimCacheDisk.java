package io.troupe.osd.cache;

import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.testkit.SimEventLoop;
import io.troupe.transport.ObjectResponder;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The files of a simulated cache, in their real format. Operations take a while, and files can be
 * lost or damaged.
 */
final class SimCacheDisk {
  private record StoredFile(CachedObject entry, byte[] content) {}

  private final SimEventLoop events;
  private final Set<CacheSafetyRule> rules;
  private final Map<String, StoredFile> files = new LinkedHashMap<>();

  SimCacheDisk(SimEventLoop events, Set<CacheSafetyRule> rules) {
    this.events = events;
    this.rules = rules;
  }

  List<CachedObject> entries() {
    return files.values().stream().map(StoredFile::entry).toList();
  }

  /** Deletes some files, and flips a byte in or zeroes others. */
  void damage() {
    files.values().removeIf(file -> events.oneIn(6));
    for (StoredFile file : files.values()) {
      if (events.oneIn(3)) {
        file.content()[events.random.nextInt(file.content().length)] ^= (byte) 0x55;
      } else if (events.oneIn(4)) {
        Arrays.fill(file.content(), (byte) 0);
      }
    }
  }

  /** Returns the disk as one process sees it. */
  CacheDisk open(Executor process) {
    return new CacheDisk() {
      @Override
      public CompletionStage<Boolean> serve(
          CachedObject entry, int offset, int length, ObjectResponder responder) {
        return CompletableFuture.supplyAsync(
            () -> {
              try {
                responder.ok(
                    CachedObjectFormat.read(
                        entry,
                        (position, into) -> read(entry, position, into),
                        offset,
                        length,
                        MemorySegment.ofArray(new byte[entry.version().lengthBytes()]),
                        rules),
                    0);
                return true;
              } catch (IOException e) {
                return false;
              }
            },
            process);
      }

      @Override
      public CompletionStage<Boolean> write(CachedObject entry, MemorySegment bytes) {
        byte[] content =
            ByteBuffer.allocate(CachedObjectFormat.fileBytes(entry.version()))
                .put(bytes.asByteBuffer())
                .put(CachedObjectFormat.trailer(entry, bytes))
                .array();
        files.put(CachedObjectFormat.name(entry), new StoredFile(entry, content));
        return CompletableFuture.supplyAsync(() -> true, process);
      }

      @Override
      public void writePin(CachedObject entry) {
        files.computeIfPresent(
            CachedObjectFormat.name(entry), (name, file) -> new StoredFile(entry, file.content()));
      }

      @Override
      public void delete(CachedObject entry) {
        files.remove(CachedObjectFormat.name(entry));
      }
    };
  }

  private void read(CachedObject entry, long position, MemorySegment into) throws IOException {
    StoredFile file = files.get(CachedObjectFormat.name(entry));
    if (file == null) {
      throw new IOException("no such file");
    }
    into.copyFrom(MemorySegment.ofArray(file.content()).asSlice(position, into.byteSize()));
  }
}
