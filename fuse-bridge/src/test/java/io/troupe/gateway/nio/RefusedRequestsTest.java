package io.troupe.gateway.nio;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.Intercepted;
import io.troupe.fuse.memory.MemoryFileSystem;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** How the provider handles failures that a single local directory cannot produce. */
final class RefusedRequestsTest {
  private final MemoryFileSystem memory = MemoryFileSystem.inline();

  /** The root of a volume on which the matching calls of a method fail. */
  private Path refusing(String method, Errno errno, Predicate<Object[]> matches) {
    Object failure = CompletableFuture.completedFuture(Result.failed(errno));
    Intercepted.Interception refusal =
        (called, arguments) ->
            Optional.of(failure).filter(f -> called.equals(method) && matches.test(arguments));
    return InMemory.open(new Intercepted(memory, refusal).fs(), 022).getPath("/");
  }

  private Path refusing(String method, Errno errno) {
    return refusing(method, errno, arguments -> true);
  }

  @Test
  void forcingADirectoryReportsAFailedSync() throws IOException {
    try (FileChannel channel = FileChannel.open(refusing("fsyncDirectory", Errno.EIO))) {
      assertThatThrownBy(() -> channel.force(true)).hasMessageContaining("Input/output error");
    }
  }
}
