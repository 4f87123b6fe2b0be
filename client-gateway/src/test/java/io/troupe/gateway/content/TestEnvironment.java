package io.troupe.gateway.content;

import io.troupe.actors.fs.Attributes;
import java.util.Optional;

/** A flush environment whose values a test sets. */
final class TestEnvironment implements FlushCore.Environment {
  boolean syncsLater;
  long aloneSince;

  @Override
  public boolean syncsLater() {
    return syncsLater;
  }

  @Override
  public long aloneSince() {
    return aloneSince;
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
