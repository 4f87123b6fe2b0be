package io.troupe.transport;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A signal on which one thread sleeps. Other threads can check whether it is asleep, and wake it.
 */
interface WakeupSignal {
  /** Returns the state last set by the sleeper or by a waker. */
  int state();

  void setState(int state);

  /** Sleeps until a wake-up or the timeout. Returns at once if a wake-up is pending. */
  void sleep(int state, long nanos);

  /**
   * Wakes the sleeper. An implementation that sleeps on the state first sets it to {@code awake}.
   */
  void wake(int awake);

  /** A signal between threads of one process. */
  final class InProcessSignal implements WakeupSignal {
    private volatile int state;
    private volatile @Nullable Thread sleeper;

    @Override
    public int state() {
      return state;
    }

    @Override
    public void setState(int newState) {
      state = newState;
    }

    @Override
    public void sleep(int asLongAs, long nanos) {
      if (sleeper == null) {
        sleeper = Thread.currentThread();
        return; // an earlier wake-up had no thread to unpark
      }
      LockSupport.parkNanos(nanos);
    }

    @Override
    public void wake(int awake) {
      LockSupport.unpark(sleeper);
    }
  }

  /** A signal between processes that map the same file. */
  final class FutexSignal implements WakeupSignal {
    private static final VarHandle WORD = ValueLayout.JAVA_INT.varHandle();

    /** Unmapped by the garbage collector, since a waker may use it while it is reachable. */
    private final MemorySegment word;

    private FutexSignal(MemorySegment word) {
      this.word = word;
    }

    /** Creates and maps the file. */
    static FutexSignal create(Path file) throws IOException {
      // Write first: on a full file system, touching an unallocated mapped page throws an Error.
      Files.write(file, new byte[Integer.BYTES], StandardOpenOption.CREATE_NEW);
      return map(file);
    }

    /** Maps another process's signal; empty if it is not available to this process. */
    static Optional<FutexSignal> find(Path file) {
      if (!Futex.isAvailable()) {
        return Optional.empty();
      }
      try {
        return Optional.of(map(file));
      } catch (IOException e) {
        return Optional.empty();
      }
    }

    private static FutexSignal map(Path file) throws IOException {
      try (FileChannel c =
          FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
        return new FutexSignal(
            c.map(
                FileChannel.MapMode.READ_WRITE,
                0,
                ValueLayout.JAVA_INT.byteSize(),
                Arena.ofAuto()));
      }
    }

    @Override
    public int state() {
      return (int) WORD.getVolatile(word, 0L);
    }

    @Override
    public void setState(int state) {
      WORD.setVolatile(word, 0L, state);
    }

    @Override
    public void sleep(int state, long nanos) {
      Futex.sleep(word, state, nanos);
    }

    /** Sets the state first, so that a thread that is about to sleep returns at once. */
    @Override
    public void wake(int awake) {
      setState(awake);
      Futex.wake(word);
    }
  }
}
