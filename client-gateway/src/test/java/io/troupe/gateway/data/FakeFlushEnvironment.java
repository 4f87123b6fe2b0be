package io.troupe.gateway.data;

import io.troupe.actors.fs.Attributes;
import java.util.Optional;

/** A flush environment whose values a test sets. */
final class FakeFlushEnvironment implements FlushStateMachine.Environment {
  boolean syncsLater;
  long soleWriterSince;

  @Override
  public boolean syncsLater() {
    return syncsLater;
  }

  @Override
  public long soleWriterSince() {
    return soleWriterSince;
  }

  @Override
  public long changes() {
    return 0;
  }

  @Override
  public Optional<Attributes> heldForSizeMark() {
    return Optional.empty();
  }
}
