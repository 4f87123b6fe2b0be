package io.troupe.fuse.libc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ProcessSpawnerTest {
  @Test
  void unsharingClosesOtherDescriptorsAndStillLoadsClasses() throws Exception {
    int kept = ProcessSpawner.createMemfd("kept");
    int other = ProcessSpawner.createMemfd("other");
    FutureTask<List<Boolean>> alone =
        new FutureTask<>(
            () -> {
              if (!ProcessSpawner.unshareDescriptor(kept)) {
                return List.of();
              }
              List<Boolean> open = List.of(isOpen(kept), isOpen(other));
              // Classes that nothing else loads: one from the JDK image, one from a jar.
              Class.forName("java.util.concurrent.Exchanger");
              Class.forName("org.assertj.core.api.AtomicStampedReferenceAssert");
              return open;
            });

    Thread.ofPlatform().start(alone);
    try {
      List<Boolean> open = alone.get(1, TimeUnit.MINUTES);

      assumeTrue(!open.isEmpty(), "unshare(2) is not allowed here");
      assertThat(open).containsExactly(true, false);
      assertThat(isOpen(other)).isTrue();
    } finally {
      FileDescriptorSyscalls.close(kept);
      FileDescriptorSyscalls.close(other);
    }
  }

  private static boolean isOpen(int fd) {
    return Files.isSymbolicLink(Path.of("/proc/thread-self/fd/" + fd));
  }
}
