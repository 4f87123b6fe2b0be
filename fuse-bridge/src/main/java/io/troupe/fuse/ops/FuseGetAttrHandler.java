package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.fuse.protocol.FuseGetAttrRequest;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.fuse.transport.DeferredFuseReply;
import io.troupe.fuse.transport.FuseReplySender;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** GETATTR and STATX: attributes of an inode. */
final class FuseGetAttrHandler implements FuseOpcodeHandler {
  private final FuseSession session;
  private final FuseReplyWriter.AttributeFormat form;
  private final FuseReplySender<Attributes> attributes;
  private final SnapshotParentCheck parents;

  FuseGetAttrHandler(FuseSession session, FuseReplyWriter.AttributeFormat form) {
    this.session = session;
    this.form = form;
    this.parents = new SnapshotParentCheck(session.fs());
    this.attributes = FuseReplyWriter.attributes(session, form);
  }

  @Override
  public void handle(FuseRequest r) {
    long inode = r.nodeId();
    if (SnapshotInodeNumbers.isSnapshotsDirectory(inode)) {
      CallerCredentials caller = CallerCredentials.of(r);
      r.replyWhenDone(
          AsyncResultCombinators.then(find(inode), a -> parents.checkLive(caller, a)),
          this::answer);
    } else if (session.pageInvalidator().isDropping(inode)) {
      replyAfterPageDrop(r);
    } else {
      r.replyWhenDone(find(inode), this::answer);
    }
  }

  private void answer(FuseRequest r, Attributes found) {
    if (session.pageInvalidator().isDropping(found.inode())) {
      replyAfterPageDrop(r);
      return;
    }
    Optional<CompletionStage<Void>> raised =
        session.kernel().sizes().raise(found, r.pid(), isStat(r));
    if (raised.isEmpty()) {
      attributes.send(r, found);
      return;
    }
    DeferredFuseReply deferredFuseReply = r.deferReply();
    r.noReply();
    replyAfter(raised, deferredFuseReply, Result.ok(found));
  }

  private static boolean isStat(FuseRequest r) {
    return !FuseGetAttrRequest.hasHandle(r.memory(), r.body());
  }

  private void replyAfter(
      Optional<CompletionStage<Void>> raised,
      DeferredFuseReply deferredFuseReply,
      Result<Attributes> found) {
    if (raised.isPresent()) {
      var unused = raised.get().whenComplete((none, failure) -> reply(deferredFuseReply, found));
    } else {
      reply(deferredFuseReply, found);
    }
  }

  private void replyAfterPageDrop(FuseRequest r) {
    long inode = r.nodeId();
    int thread = r.pid();
    boolean isStat = isStat(r);
    // A following read must not see stale pages. Free the buffer, because the drop may depend on
    // other requests.
    DeferredFuseReply deferredFuseReply = r.deferReply();
    r.noReply();
    var unused =
        session
            .pageInvalidator()
            .whenDropped(inode)
            .thenCompose(none -> find(inode))
            .exceptionally(failure -> Result.failed(Errno.EIO))
            .thenAccept(
                found ->
                    replyAfter(
                        found instanceof Result.Ok<Attributes>(Attributes a)
                            ? session.kernel().sizes().raise(a, thread, isStat)
                            : Optional.empty(),
                        deferredFuseReply,
                        found));
  }

  private CompletionStage<Result<Attributes>> find(long inode) {
    return session
        .fs()
        .getAttributes(inode)
        .thenApply(found -> session.removed().withFallback(inode, found, Result::ok))
        .thenCompose(session.allocatedSizes()::load);
  }

  private void reply(DeferredFuseReply deferredFuseReply, Result<Attributes> found) {
    switch (found) {
      case Result.Ok<Attributes>(Attributes a) ->
          deferredFuseReply.reply(
              form.bytes(),
              (m, at) ->
                  FuseReplyWriter.write(session, form, m, at, a, () -> KernelCacheTimeout.NONE));
      case Result.Failed<Attributes> f ->
          deferredFuseReply.fail(f.errno() == Errno.ENOENT ? Errno.ESTALE : f.errno());
    }
  }
}
