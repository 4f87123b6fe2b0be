package io.troupe.fuse.ops;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.fuse.transport.Answer;
import io.troupe.fuse.transport.Request;
import java.util.concurrent.CompletionStage;

/** GETATTR and STATX: attributes of an inode. */
final class GetAttr implements Operation {
  private final Session session;
  private final Answer<Attributes> attributes;

  /**
   * @param attributes the reply, in the form that is asked for
   */
  GetAttr(Session session, Answer<Attributes> attributes) {
    this.session = session;
    this.attributes = attributes;
  }

  @Override
  public void handle(Request r) {
    long inode = r.nodeId();
    r.answer(
        session
            .fs()
            .getAttributes(inode)
            .thenApply(found -> session.removed().answer(inode, found, Result::ok))
            .thenCompose(session.spaceTaken()::learn)
            .thenCompose(found -> withoutOldPages(inode, found)),
        attributes);
  }

  /** It may be asked before a read. */
  private CompletionStage<Result<Attributes>> withoutOldPages(
      long inode, Result<Attributes> found) {
    return session.pageDrops().dropped(inode).thenApply(none -> found);
  }
}
