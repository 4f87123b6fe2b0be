package io.troupe.fuse.transport;

/** Turns the value of a request that succeeded into its reply. */
@FunctionalInterface
public interface FuseReplySender<T> {
  /** Replies. May run on any thread. */
  void send(FuseRequest request, T value);
}
