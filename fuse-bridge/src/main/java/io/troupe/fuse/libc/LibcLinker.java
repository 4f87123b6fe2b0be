package io.troupe.fuse.libc;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;

/** Finds functions of libc. */
@SuppressWarnings("restricted") // the function descriptors match the prototypes in the man pages
final class LibcLinker {
  private static final Linker LINKER = Linker.nativeLinker();
  private static final SymbolLookup LIBC = LINKER.defaultLookup();

  private LibcLinker() {}

  static MethodHandle plain(String name, FunctionDescriptor descriptor) {
    return LINKER.downcallHandle(LIBC.findOrThrow(name), descriptor);
  }

  static MethodHandle withErrno(String name, FunctionDescriptor descriptor) {
    return LINKER.downcallHandle(
        LIBC.findOrThrow(name), descriptor, Linker.Option.captureCallState("errno"));
  }

  /** For {@code name(a, b, ...)}: {@code fixed} arguments come before the dots. */
  static MethodHandle variadic(String name, int fixed, FunctionDescriptor descriptor) {
    return LINKER.downcallHandle(
        LIBC.findOrThrow(name),
        descriptor,
        Linker.Option.captureCallState("errno"),
        Linker.Option.firstVariadicArg(fixed));
  }

  /** Wraps a throwable from a downcall, which can only mean a JVM fault or a wrong handle. */
  static AssertionError unexpected(Throwable t) {
    return new AssertionError("a native call to libc threw an unexpected exception", t);
  }
}
