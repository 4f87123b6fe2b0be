package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests that a file can be opened even if its name is replaced between any two kernel requests. */
class EstaleRetryPreopenerTest {
  private static final int THREAD = 7;
  private static final long ROOT = 1;
  private static final Name NAME = Name.of("f");

  private final MemoryFileSystem fs = MemoryFileSystem.inline();
  private final Queue<Runnable> later = new ArrayDeque<>();
  private final EstaleRetryPreopener opens = new EstaleRetryPreopener(fs, later::add);

  private static <T> T value(CompletionStage<Result<T>> answer) {
    return answer.toCompletableFuture().join().orThrow();
  }

  private void replace() {
    fs.unlink(ROOT, NAME).toCompletableFuture().join();
    OpenedFile made = value(fs.create(ROOT, NAME, 0644, Caller.ROOT, true, false));
    value(fs.release(made.handle()));
  }

  private Attributes lookup() {
    return value(opens.lookup(THREAD, ROOT, NAME));
  }

  @Test
  void preopensOnTheSecondLookupToo() {
    replace();
    opens.onStaleReply(THREAD);
    lookup();
    replace();
    Attributes second = lookup();
    replace();

    assertThat(opens.take(THREAD, second.inode())).isPresent();
  }

  @Test
  void releasesUnusedHandles() {
    replace();
    opens.onStaleReply(THREAD);
    for (int i = 0; i < 5; i++) {
      lookup();
    }
    assertThat(fs.openHandles()).isEqualTo(1);

    later.forEach(Runnable::run);

    assertThat(fs.openHandles()).isZero();
  }

  @Test
  void preopensNothingWithoutEstale() {
    replace();

    lookup();

    assertThat(fs.openHandles()).isZero();
  }
}
