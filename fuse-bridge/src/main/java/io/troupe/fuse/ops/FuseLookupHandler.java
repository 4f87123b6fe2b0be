package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseEntryReply;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** LOOKUP: resolves a name in a directory. */
final class FuseLookupHandler implements FuseOpcodeHandler {
  private static final Name SELF = Name.of(".");

  private final FuseSession session;
  private final SnapshotParentCheck parents;

  FuseLookupHandler(FuseSession session) {
    this.session = session;
    this.parents = new SnapshotParentCheck(session.fs());
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, 0);
    // To resolve a saved inode number, as for an NFS server, the kernel looks up "." in an inode of
    // any type.
    CompletionStage<Result<Attributes>> found =
        name.equals(SELF)
            ? session.fs().getAttributes(r.nodeId())
            : session.preopener().lookup(r.pid(), r.nodeId(), name);
    if (SnapshotInodeNumbers.isSnapshotsDirectory(r.nodeId())) {
      CallerCredentials caller = CallerCredentials.of(r);
      found = AsyncResultCombinators.then(found, a -> parents.checkRecorded(caller, a));
    }
    r.replyWhenDone(
        found.thenApply(FuseLookupHandler::presence),
        (request, presence) -> replyPresence(request, name, presence));
  }

  /** Turns ENOENT into a value, so that the reply can carry a negative entry timeout. */
  private static Result<Optional<Attributes>> presence(Result<Attributes> found) {
    return switch (found) {
      case Result.Ok<Attributes>(Attributes a) -> Result.ok(Optional.of(a));
      case Result.Failed<Attributes>(Errno errno, String detail) ->
          errno == Errno.ENOENT ? Result.ok(Optional.empty()) : Result.failed(errno, detail);
    };
  }

  private void replyPresence(FuseRequest r, Name name, Optional<Attributes> found) {
    if (found.isPresent()) {
      FuseReplyWriter.entry(session, name).send(r, found.get());
    } else {
      session.kernel().names().resolved(r.nodeId(), name, 0);
      KernelCacheTimeout valid =
          session.kernel().isCoherent()
              ? session.kernel().names().grant(r.nodeId(), name, 0)
              : session.cachePolicy().absentEntries();
      // A new snapshot must be visible at once.
      if (valid.isNone() || SnapshotInodeNumbers.isSnapshotsDirectory(r.nodeId())) {
        r.fail(Errno.ENOENT);
        return;
      }
      FuseEntryReply.writeNegative(r.memory(), FuseRequest.REPLY_BODY, valid);
      r.reply(FuseEntryReply.BYTES);
    }
  }
}
