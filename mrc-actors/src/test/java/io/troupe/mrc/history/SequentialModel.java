package io.troupe.mrc.history;

/** The sequential specification of a service. States are immutable and compared by value. */
public interface SequentialModel<S, O, A> {
  S initial();

  Step<S, A> apply(S state, O operation);

  /** The state after an operation, and the operation's reply. */
  record Step<S, A>(S state, A answer) {}
}
