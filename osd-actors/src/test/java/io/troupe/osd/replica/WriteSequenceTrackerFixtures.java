package io.troupe.osd.replica;

import io.troupe.osd.store.WriteSequenceNumberGenerator;
import java.util.EnumSet;
import java.util.Optional;

/** Creates {@link WriteSequenceTracker} instances with defaults for tests. */
final class WriteSequenceTrackerFixtures {
  private WriteSequenceTrackerFixtures() {}

  static WriteSequenceTracker create(
      Optional<byte[]> note,
      long incarnation,
      boolean isLast,
      WriteSequenceNumberGenerator writeSequencer) {
    return new WriteSequenceTracker(
        note,
        incarnation,
        isLast,
        writeSequencer,
        EnumSet.allOf(WriteSequenceTracker.ReplaySafetyRule.class));
  }
}
