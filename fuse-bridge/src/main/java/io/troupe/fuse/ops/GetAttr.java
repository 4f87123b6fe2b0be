package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.fuse.protocol.Validity;
import io.troupe.fuse.transport.Answer;
import io.troupe.fuse.transport.Later;
import io.troupe.fuse.transport.Request;
import java.util.concurrent.CompletionStage;

/** GETATTR and STATX: attributes of an inode. */
final class GetAttr implements Operation {
  private final Session session;
  private final Replies.Form form;
  private final Answer<Attributes> attributes;

  GetAttr(Session session, Replies.Form form) {
    this.session = session;
    this.form = form;
    this.attributes = Replies.attributes(session, form);
  }

  @Override
  public void handle(Request r) {
    long inode = r.nodeId();
    if (session.pageDrops().isDropping(inode)) {
      behindDrop(r);
    } else {
      r.answer(find(inode), this::answer);
    }
  }

  private void answer(Request r, Attributes found) {
    if (session.pageDrops().isDropping(found.inode())) {
      behindDrop(r);
    } else {
      attributes.send(r, found);
    }
  }

  private void behindDrop(Request r) {
    long inode = r.nodeId();
    // A read may follow, which is to find no old pages. To drop them may take requests.
    Later later = r.later();
    r.noReply();
    var unused =
        session
            .pageDrops()
            .dropped(inode)
            .thenCompose(none -> find(inode))
            .exceptionally(failure -> Result.failed(Errno.EIO))
            .thenAccept(found -> reply(later, found));
  }

  private CompletionStage<Result<Attributes>> find(long inode) {
    return session
        .fs()
        .getAttributes(inode)
        .thenApply(found -> session.removed().answer(inode, found, Result::ok))
        .thenCompose(session.spaceTaken()::learn);
  }

  private void reply(Later later, Result<Attributes> found) {
    switch (found) {
      case Result.Ok<Attributes>(Attributes a) ->
          later.reply(
              form.bytes(), (m, at) -> Replies.write(session, form, m, at, a, () -> Validity.NONE));
      case Result.Failed<Attributes> f ->
          later.fail(f.errno() == Errno.ENOENT ? Errno.ESTALE : f.errno());
    }
  }
}
