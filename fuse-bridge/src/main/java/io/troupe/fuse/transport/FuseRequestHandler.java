package io.troupe.fuse.transport;

/** Serves requests. */
@FunctionalInterface
public interface FuseRequestHandler {
  /**
   * Replies to a request, marks it as needing no reply, or passes it to {@link
   * FuseRequest#replyWhenDone} as the last step. Runs on reader threads and must not block.
   */
  void handle(FuseRequest request);
}
