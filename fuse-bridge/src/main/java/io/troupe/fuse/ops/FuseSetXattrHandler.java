package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.XattrMode;
import io.troupe.fuse.protocol.FuseInitFlags;
import io.troupe.fuse.protocol.FuseXattrRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** SETXATTR: sets an extended attribute. */
final class FuseSetXattrHandler implements FuseOpcodeHandler {
  private final FuseSession session;
  private final FuseInitHandler init;

  FuseSetXattrHandler(FuseSession session, FuseInitHandler init) {
    this.session = session;
    this.init = init;
  }

  @Override
  public void handle(FuseRequest r) {
    int nameAt =
        init.hasNegotiated(FuseInitFlags.SETXATTR_EXT)
            ? FuseXattrRequest.SET_BYTES
            : FuseXattrRequest.SET_BYTES_OLD;
    Name name = XattrNames.readForChange(r, nameAt);
    int size = FuseXattrRequest.size(r.memory(), r.body());
    long valueAt = r.body() + nameAt + name.length() + 1;
    if (size < 0 || valueAt + size > r.end()) {
      r.fail(Errno.EINVAL);
      return;
    }
    byte[] value = r.memory().asSlice(valueAt, size).toArray(ValueLayout.JAVA_BYTE);
    switch (FuseXattrRequest.flags(r.memory(), r.body())) {
      case 0 -> set(r, name, value, XattrMode.SET);
      case FuseXattrRequest.CREATE -> set(r, name, value, XattrMode.CREATE);
      case FuseXattrRequest.REPLACE -> set(r, name, value, XattrMode.REPLACE);
      default -> r.fail(Errno.EINVAL);
    }
  }

  private void set(FuseRequest r, Name name, byte[] value, XattrMode mode) {
    long inode = r.nodeId();
    session.attributes().repeatCapabilityCheck(r.nodeId());
    session.createdFiles().invalidate(inode);
    CompletionStage<Result<Done>> set = session.fs().setXattr(inode, name, value, mode);
    boolean kills = // the kernel also sets this flag for default ACLs
        name.equals(NegativeAclCache.ACL)
            && init.hasNegotiated(FuseInitFlags.SETXATTR_EXT)
            && FuseXattrRequest.killsSetGid(r.memory(), r.body());
    r.replyWhenDone(
        kills ? set.thenCompose(done -> withoutSetGid(r.uid(), inode, done)) : set,
        FuseReplyWriter.DONE);
  }

  /** Clears setgid after a caller outside the file's group has set its ACL. */
  private CompletionStage<Result<Done>> withoutSetGid(int uid, long inode, Result<Done> set) {
    return set instanceof Result.Failed<Done>
        ? CompletableFuture.completedFuture(set)
        : session
            .fs()
            .getAttributes(inode)
            .thenCompose(
                found ->
                    found instanceof Result.Ok<Attributes>(Attributes a)
                            && FuseRequestArguments.hasSetGid(a)
                        ? session.setAttributesAs(uid, inode, FuseRequestArguments.withoutSetGid(a))
                        : CompletableFuture.completedFuture(found))
            .thenApply(changed -> changed.map(a -> Done.DONE));
  }
}
