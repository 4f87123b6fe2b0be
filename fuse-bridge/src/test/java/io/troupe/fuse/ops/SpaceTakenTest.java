package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.Intercepted;
import io.troupe.fuse.memory.MemoryFileSystem;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SpaceTakenTest {
  private static final long SIZE = 1 << 26;

  private final MemoryFileSystem memory = MemoryFileSystem.inline();
  private boolean silent;
  private final Intercepted cluster =
      new Intercepted(
          memory,
          (method, arguments) ->
              silent && method.equals("allocatedBytes")
                  ? Optional.of(CompletableFuture.completedFuture(Result.failed(Errno.ETIMEDOUT)))
                  : Optional.empty());
  private Instant now = Instant.EPOCH;
  private final SpaceTaken taken = new SpaceTaken(cluster.fs(), () -> now);

  /** Creates a file that is one large hole. */
  private Attributes thin(String name) {
    long inode =
        memory
            .makeNode(1, Name.of(name), 0100644, 0, new Caller(5, 6))
            .toCompletableFuture()
            .join()
            .orThrow()
            .inode();
    return memory.truncate(inode, SIZE).toCompletableFuture().join().orThrow();
  }

  private OptionalLong learnt(Attributes a) {
    assertThat(taken.learn(Result.ok(a)).toCompletableFuture().join()).isEqualTo(Result.ok(a));
    return taken.known(a);
  }

  @Test
  void aSilentOsdIsWaitedForOnceAndAskedAgainLater() {
    Attributes a = thin("a");
    Attributes b = thin("b");
    silent = true;

    assertThat(learnt(a)).hasValue(SIZE);
    assertThat(learnt(b)).hasValue(SIZE);
    assertThat(cluster.calls("allocatedBytes")).isEqualTo(1);

    silent = false;
    now = now.plusMillis(SpaceTaken.SILENCE_MILLIS);
    assertThat(learnt(a)).hasValue(0);
    assertThat(learnt(b)).hasValue(0);
  }
}
