package io.troupe.fuse.transport;

/** Serves requests. */
@FunctionalInterface
public interface Handler {
  /**
   * Replies to a request, marks it as needing no reply, or passes it to {@link Request#answer} as
   * the last step. Runs on reader threads and must not block.
   */
  void handle(Request request);
}
