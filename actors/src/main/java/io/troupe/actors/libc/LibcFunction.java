package io.troupe.actors.libc;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;

/**
 * A function of libc with up to six integer or pointer arguments. Pass a pointer as its address,
 * and keep its memory alive until the call returns. Calls may block. Thread-safe.
 *
 * <p>All functions share one downcall handle, because the JVM generates about 20 classes for each
 * signature while a process starts. That relies on the calling conventions of 64-bit Linux: every
 * such argument takes one register, also in a variadic call, and a function ignores those that it
 * does not declare.
 */
public final class LibcFunction {
  private static final int MAX_ARGUMENTS = 6;

  @SuppressWarnings("restricted")
  private static final MethodHandle CALL =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
              Linker.Option.captureCallState("errno"),
              Linker.Option.firstVariadicArg(1));

  private final MemorySegment symbol;

  private LibcFunction(MemorySegment symbol) {
    this.symbol = symbol;
  }

  /**
   * Looks a function up.
   *
   * @throws java.util.NoSuchElementException if libc lacks it
   */
  public static LibcFunction named(String name) {
    return new LibcFunction(Linker.nativeLinker().defaultLookup().findOrThrow(name));
  }

  /** Calls a function that returns an {@code int}; returns {@code -errno} instead of -1. */
  public int call(long... arguments) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      int result = (int) invoke(state, arguments); // the upper half of the register is undefined
      return result == -1 ? -state.errno() : result;
    }
  }

  /** Like {@link #call}, for a function that returns a {@code long}, a size or an address. */
  public long callForLong(long... arguments) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      long result = invoke(state, arguments);
      return result == -1 ? -state.errno() : result;
    }
  }

  /** Like {@link #callForLong(long...)}, but allocates nothing. */
  public long callForLong(ErrnoBuffer state, long a, long b, long c) {
    long result = invoke(state, a, b, c, 0, 0, 0);
    return result == -1 ? -state.errno() : result;
  }

  /** Calls a function that returns an {@code int} of which -1 is a valid value. */
  public int callUnchecked(long... arguments) {
    try (Arena arena = Arena.ofConfined()) {
      return (int) invoke(ErrnoBuffer.allocate(arena), arguments);
    }
  }

  private long invoke(ErrnoBuffer state, long[] arguments) {
    if (arguments.length > MAX_ARGUMENTS) {
      throw new IllegalArgumentException(arguments.length + " arguments are too many");
    }
    long[] all = Arrays.copyOf(arguments, MAX_ARGUMENTS);
    return invoke(state, all[0], all[1], all[2], all[3], all[4], all[5]);
  }

  private long invoke(ErrnoBuffer state, long a, long b, long c, long d, long e, long f) {
    try {
      return (long) CALL.invokeExact(symbol, state.memory(), a, b, c, d, e, f);
    } catch (RuntimeException | Error unchecked) {
      throw unchecked;
    } catch (Throwable t) {
      throw new AssertionError("a downcall threw a checked exception", t);
    }
  }
}
