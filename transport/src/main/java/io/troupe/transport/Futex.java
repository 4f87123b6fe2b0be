package io.troupe.transport;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Waits and wakes on a word of memory that several processes can share.
 *
 * @see <a href="https://man7.org/linux/man-pages/man2/futex.2.html">futex(2)</a>
 */
final class Futex {
  private static final int WAIT = 0;
  private static final int WAKE = 1;

  /** The system call number, since libc has no wrapper. */
  private static final Optional<Long> SYSCALL_NUMBER =
      !System.getProperty("os.name", "").equals("Linux")
          ? Optional.empty()
          : switch (System.getProperty("os.arch", "")) {
            case "amd64" -> Optional.of(202L);
            case "aarch64" -> Optional.of(98L);
            default -> Optional.empty();
          };

  private static final long FUTEX = SYSCALL_NUMBER.orElse(0L);

  /**
   * Null without native access. Programs that use the client may lack it, and must get no warning
   * or error.
   */
  private static final @Nullable MethodHandle CALL =
      Futex.class.getModule().isNativeAccessEnabled() && SYSCALL_NUMBER.isPresent()
          ? handle()
          : null;

  /** A {@code struct timespec} for each sleeping thread. */
  private static final ThreadLocal<MemorySegment> TIMEOUT =
      ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(JAVA_LONG, 2));

  private Futex() {}

  @SuppressWarnings("restricted")
  private static MethodHandle handle() {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow("syscall"),
        FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, ADDRESS, JAVA_INT, JAVA_INT, ADDRESS),
        Linker.Option.firstVariadicArg(1));
  }

  static boolean isAvailable() {
    return CALL != null;
  }

  /**
   * Sleeps until a wake-up or the timeout. Returns at once if the word is not the expected value.
   */
  static void sleep(MemorySegment word, int expected, long nanos) {
    MemorySegment timeout = TIMEOUT.get();
    timeout.set(JAVA_LONG, 0, TimeUnit.NANOSECONDS.toSeconds(nanos));
    timeout.set(JAVA_LONG, JAVA_LONG.byteSize(), nanos % TimeUnit.SECONDS.toNanos(1));
    call(word, WAIT, expected, timeout);
  }

  static void wake(MemorySegment word) {
    call(word, WAKE, 1, MemorySegment.NULL);
  }

  /** Ignores the result: the sleeper rechecks anyway, and the waker can do nothing more. */
  private static void call(MemorySegment word, int operation, int value, MemorySegment timeout) {
    try {
      long unused =
          (long) Objects.requireNonNull(CALL).invokeExact(FUTEX, word, operation, value, timeout);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
  }
}
