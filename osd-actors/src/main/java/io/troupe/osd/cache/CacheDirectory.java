package io.troupe.osd.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.osd.replica.ThreadLocalReadBuffer;
import io.troupe.transport.ObjectResponder;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores each cached object as a file in {@link CachedObjectFormat}, in one of 256 subdirectories.
 * A modification time in the future is the end of the file's pin. Nothing is synced: a file that a
 * power loss has torn fails its checksums, and is fetched again. Thread-safe.
 */
final class CacheDirectory implements CacheDisk {
  private static final Logger LOG = LoggerFactory.getLogger(CacheDirectory.class);
  private static final int SUBDIRECTORIES = 256;

  private record StoredFile(CachedObject entry, long modifiedMillis) {}

  private final Path root;
  private final Executor threads;
  private final Set<CacheSafetyRule> rules = EnumSet.allOf(CacheSafetyRule.class);
  private final AtomicLong usedBytes = new AtomicLong();

  /**
   * By subdirectory, its last change. Changes run in order, so that a deletion cannot overtake a
   * write of the same file.
   */
  private final Map<Path, CompletableFuture<Boolean>> lastChanges = new ConcurrentHashMap<>();

  private final AtomicBoolean isFailing = new AtomicBoolean();

  CacheDirectory(Path root, Executor threads) {
    this.root = root;
    this.threads = threads;
  }

  /** Returns the space that the files take, including those whose deletion is pending. */
  long usedBytes() {
    return usedBytes.get();
  }

  private Path path(CachedObject entry) {
    String name = CachedObjectFormat.name(entry);
    return subdirectory(Math.floorMod(name.hashCode(), SUBDIRECTORIES)).resolve(name);
  }

  private Path subdirectory(int number) {
    return root.resolve(Integer.toHexString(number));
  }

  /**
   * Lists the complete objects, oldest first, and deletes all other files in the subdirectories. It
   * continues after an error, because a file that it misses would take space for ever. Blocks.
   */
  List<CachedObject> scan() {
    List<StoredFile> found = new ArrayList<>();
    for (int i = 0; i < SUBDIRECTORIES; i++) {
      Path directory = subdirectory(i);
      if (Files.isDirectory(directory)) {
        try (Stream<Path> paths = Files.list(directory)) {
          paths.forEach(path -> adoptOrDelete(path).ifPresent(found::add));
        } catch (IOException | UncheckedIOException e) {
          logFailure(e);
        }
      }
    }
    return found.stream()
        .sorted(Comparator.comparingLong(StoredFile::modifiedMillis))
        .map(StoredFile::entry)
        .toList();
  }

  private Optional<StoredFile> adoptOrDelete(Path path) {
    try {
      BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
      Optional<CachedObject> entry =
          CachedObjectFormat.parse(path.getFileName().toString())
              .filter(
                  e ->
                      path(e).equals(path)
                          && attributes.size() == CachedObjectFormat.fileBytes(e.version()));
      if (entry.isPresent()) {
        long modified = attributes.lastModifiedTime().toMillis();
        usedBytes.addAndGet(entry.get().diskBytes());
        return Optional.of(
            new StoredFile(
                entry.get().pinnedUntil(modified > System.currentTimeMillis() ? modified : 0),
                modified));
      }
      if (attributes.isRegularFile()) {
        Files.delete(path);
      }
    } catch (IOException e) {
      logFailure(e);
    }
    return Optional.empty();
  }

  @Override
  public CompletionStage<Boolean> serve(
      CachedObject entry, int offset, int length, ObjectResponder responder) {
    return CompletableFuture.supplyAsync(
        () -> {
          MemorySegment bytes;
          try (FileChannel file = FileChannel.open(path(entry))) {
            bytes =
                CachedObjectFormat.read(
                    entry,
                    (position, into) -> readFully(file, position, into.asByteBuffer()),
                    offset,
                    length,
                    ThreadLocalReadBuffer.ofThisThread(),
                    rules);
          } catch (IOException e) {
            LOG.debug(
                "event=cached-object-unreadable path={} cause=\"{}\"", path(entry), e.toString());
            return false;
          }
          responder.ok(bytes, 0);
          return true;
        },
        threads);
  }

  private static void readFully(FileChannel file, long position, ByteBuffer into)
      throws IOException {
    while (into.hasRemaining()) {
      if (file.read(into, position + into.position()) < 0) {
        throw new EOFException("the file is too short");
      }
    }
  }

  @Override
  public CompletionStage<Boolean> write(CachedObject entry, MemorySegment bytes) {
    return change(
        entry,
        path -> {
          Files.createDirectories(path.getParent());
          try {
            try (FileChannel file =
                FileChannel.open(
                    path,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.TRUNCATE_EXISTING)) {
              ByteBuffer trailer = CachedObjectFormat.trailer(entry, bytes);
              for (ByteBuffer[] parts = {bytes.asByteBuffer(), trailer}; trailer.hasRemaining(); ) {
                file.write(parts);
              }
            }
            if (entry.isPinned()) {
              storePin(entry, path);
            }
          } catch (IOException e) {
            Files.deleteIfExists(path);
            throw e;
          }
          usedBytes.addAndGet(entry.diskBytes());
          isFailing.set(false);
        });
  }

  @Override
  public void writePin(CachedObject entry) {
    var unused = change(entry, path -> storePin(entry, path));
  }

  private static void storePin(CachedObject entry, Path path) throws IOException {
    Files.setLastModifiedTime(
        path,
        java.nio.file.attribute.FileTime.fromMillis(
            entry.isPinned() ? entry.pinnedUntilMillis() : System.currentTimeMillis()));
  }

  @Override
  public void delete(CachedObject entry) {
    var unused =
        change(
            entry,
            path -> {
              Files.deleteIfExists(path);
              usedBytes.addAndGet(-entry.diskBytes());
            });
  }

  private interface FileOperation {
    void run(Path path) throws IOException;
  }

  private CompletionStage<Boolean> change(CachedObject entry, FileOperation operation) {
    Path path = path(entry);
    return lastChanges.compute(
        Objects.requireNonNull(path.getParent()),
        (directory, last) ->
            (last == null ? completedFuture(true) : last)
                .handleAsync(
                    (result, failure) -> {
                      try {
                        operation.run(path);
                        return true;
                      } catch (IOException e) {
                        logFailure(e);
                        return false;
                      }
                    },
                    threads));
  }

  /** Logs the first of a series of failures. */
  private void logFailure(Exception cause) {
    if (isFailing.compareAndSet(false, true)) {
      LOG.warn(
          "event=cache-disk-failed path={} cause=\"{}\" effect=\"clients read from the masters\"",
          root,
          cause.toString());
    }
  }
}
