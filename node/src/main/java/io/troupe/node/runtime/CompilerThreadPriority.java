package io.troupe.node.runtime;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.troupe.actors.libc.LibcFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets requests run ahead of the JVM's optimizing compiler, which occupies a core during a
 * process's first minute. The JVM's own flag for this would also lower the fast compiler's
 * priority, and warns unless the user is root.
 */
public final class CompilerThreadPriority {
  private static final Logger LOG = LoggerFactory.getLogger(CompilerThreadPriority.class);

  /** The compiler must not starve, because TLS is slow without it and safepoints wait for it. */
  private static final int NICE_INCREMENT = 10;

  /**
   * With more, the compiler delays nothing, and starts further threads that inherit its priority.
   */
  private static final int MAX_PROCESSORS = 3;

  /** Enough for both compilers, with the thresholds of {@code bin/troupe}. */
  private static final int CIPHER_CALLS = 1_000;

  private static final int PRIO_PROCESS = 0;
  private static final int SCHED_BATCH = 3;

  private record NativeThread(int id, String name) {}

  private CompilerThreadPriority() {}

  /**
   * Lowers the priority and runs the {@link OptimizingCompilerDelay} in the background, if {@code
   * bin/troupe} has asked for it.
   */
  public static void lowerIfEnabled() {
    if (Boolean.getBoolean("io.troupe.defer-compiler")
        && Runtime.getRuntime().availableProcessors() <= MAX_PROCESSORS) {
      Thread.ofPlatform()
          .daemon()
          .name("compiler-priority")
          .start(CompilerThreadPriority::lowerAll);
    }
  }

  /** The first TLS threads wait for the cipher's compilation, so it must precede the changes. */
  private static void compileCipher() throws GeneralSecurityException {
    byte[] block = new byte[16];
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(block, "AES"));
    for (int i = 0; i < CIPHER_CALLS; i++) {
      byte[] unused = cipher.update(block);
    }
  }

  private static void lowerAll() {
    try {
      List<NativeThread> compilers = compilerThreads();
      disableWakeUpPreemption(compilers);
      compileCipher();
      lower(compilers.stream().filter(thread -> thread.name().startsWith("C2")).toList());
      OptimizingCompilerDelay.run();
    } catch (IOException | GeneralSecurityException | InterruptedException e) {
      LOG.debug("event=compiler-priority-unchanged", e);
    }
  }

  private static List<NativeThread> compilerThreads() throws IOException {
    try (Stream<Path> threads = Files.list(Path.of("/proc/self/task"))) {
      return threads
          .map(t -> new NativeThread(Integer.parseInt(String.valueOf(t.getFileName())), nameOf(t)))
          .filter(thread -> thread.name().matches("C[12] Compiler.*"))
          .toList();
    }
  }

  private static String nameOf(Path thread) {
    try {
      return Files.readString(thread.resolve("comm"), StandardCharsets.ISO_8859_1).strip();
    } catch (IOException e) {
      return ""; // the thread has ended
    }
  }

  /** A request that queues a method for compilation would otherwise lose its processor to it. */
  private static void disableWakeUpPreemption(List<NativeThread> threads) {
    LibcFunction set = LibcFunction.named("sched_setscheduler");
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment priority = arena.allocateFrom(JAVA_INT, 0);
      for (NativeThread thread : threads) {
        int unused = set.call(thread.id(), SCHED_BATCH, priority.address());
      }
    }
  }

  private static void lower(List<NativeThread> threads) {
    int callersNice = LibcFunction.named("getpriority").callUnchecked(PRIO_PROCESS, 0);
    LibcFunction set = LibcFunction.named("setpriority");
    for (NativeThread thread : threads) {
      int unused = set.call(PRIO_PROCESS, thread.id(), callersNice + NICE_INCREMENT);
    }
  }
}
