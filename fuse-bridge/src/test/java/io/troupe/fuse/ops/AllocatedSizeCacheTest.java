package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.FileSystemInterceptor;
import io.troupe.fuse.memory.MemoryFileSystem;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class AllocatedSizeCacheTest {
  private static final long SIZE = 1 << 26;

  private final MemoryFileSystem memory = MemoryFileSystem.inline();
  private boolean timesOut;
  private final FileSystemInterceptor cluster =
      new FileSystemInterceptor(
          memory,
          (method, arguments) ->
              timesOut && method.equals("allocatedBytes")
                  ? Optional.of(CompletableFuture.completedFuture(Result.failed(Errno.ETIMEDOUT)))
                  : Optional.empty());
  private Instant now = Instant.EPOCH;
  private final AllocatedSizeCache cache = new AllocatedSizeCache(cluster.fs(), () -> now);

  /** Creates a file that is one large hole. */
  private Attributes sparseFile(String name) {
    long inode =
        memory
            .makeNode(1, Name.of(name), 0100644, 0, new Caller(5, 6))
            .toCompletableFuture()
            .join()
            .orThrow()
            .inode();
    return memory.truncate(inode, SIZE).toCompletableFuture().join().orThrow();
  }

  private OptionalLong loaded(Attributes a) {
    assertThat(cache.load(Result.ok(a)).toCompletableFuture().join()).isEqualTo(Result.ok(a));
    return cache.cached(a);
  }

  @Test
  void backsOffAfterAnOsdTimeout() {
    Attributes a = sparseFile("a");
    Attributes b = sparseFile("b");
    timesOut = true;

    assertThat(loaded(a)).hasValue(SIZE);
    assertThat(loaded(b)).hasValue(SIZE);
    assertThat(cluster.calls("allocatedBytes")).isEqualTo(1);

    timesOut = false;
    now = now.plusMillis(AllocatedSizeCache.BACKOFF_MILLIS);
    assertThat(loaded(a)).hasValue(0);
    assertThat(loaded(b)).hasValue(0);
  }
}
