package io.troupe.actors.metrics;

/** Counts operations of one kind. Thread-safe. */
@FunctionalInterface
public interface OperationRecorder {
  void record(OperationOutcomeCategory outcome, long nanos);
}
