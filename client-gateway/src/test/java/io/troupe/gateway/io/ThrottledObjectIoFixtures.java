package io.troupe.gateway.io;

/** Creates {@link ThrottledObjectIo} instances with defaults for tests. */
public final class ThrottledObjectIoFixtures {
  private ThrottledObjectIoFixtures() {}

  public static ThrottledObjectIo create(ObjectIo delegate, RetryExecutor retry) {
    return new ThrottledObjectIo(delegate, retry, FileDataLocator.UNKNOWN);
  }
}
