package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.fuse.protocol.GetAttrIn;
import io.troupe.fuse.protocol.Validity;
import io.troupe.fuse.transport.Answer;
import io.troupe.fuse.transport.Later;
import io.troupe.fuse.transport.Request;
import java.util.Optional;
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
      return;
    }
    Optional<CompletionStage<Void>> raised =
        session.kernel().sizes().raise(found, r.pid(), isStat(r));
    if (raised.isEmpty()) {
      attributes.send(r, found);
      return;
    }
    Later later = r.later();
    r.noReply();
    replyAfter(raised, later, Result.ok(found));
  }

  private static boolean isStat(Request r) {
    return !GetAttrIn.hasHandle(r.memory(), r.body());
  }

  private void replyAfter(
      Optional<CompletionStage<Void>> raised, Later later, Result<Attributes> found) {
    if (raised.isPresent()) {
      var unused = raised.get().whenComplete((none, failure) -> reply(later, found));
    } else {
      reply(later, found);
    }
  }

  private void behindDrop(Request r) {
    long inode = r.nodeId();
    int thread = r.pid();
    boolean isStat = isStat(r);
    // A following read must not see stale pages. Free the buffer, because the drop may depend on
    // other requests.
    Later later = r.later();
    r.noReply();
    var unused =
        session
            .pageDrops()
            .dropped(inode)
            .thenCompose(none -> find(inode))
            .exceptionally(failure -> Result.failed(Errno.EIO))
            .thenAccept(
                found ->
                    replyAfter(
                        found instanceof Result.Ok<Attributes>(Attributes a)
                            ? session.kernel().sizes().raise(a, thread, isStat)
                            : Optional.empty(),
                        later,
                        found));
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
