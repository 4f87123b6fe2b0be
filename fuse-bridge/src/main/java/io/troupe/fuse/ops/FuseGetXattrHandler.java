package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.libc.MountSyscalls;
import io.troupe.fuse.mount.UnmountFlush;
import io.troupe.fuse.protocol.FuseXattrRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** GETXATTR: an extended attribute, or its size. */
final class FuseGetXattrHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseGetXattrHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = XattrNames.read(r, FuseXattrRequest.GET_BYTES);
    long inode = r.nodeId();
    int capacity = FuseXattrRequest.size(r.memory(), r.body());
    if (name.equals(XattrNames.INFO)) {
      r.replyWhenDone(
          session.fs().describe(r.nodeId()),
          (request, text) ->
              FuseReplyWriter.xattr(request, text.getBytes(StandardCharsets.UTF_8), capacity));
    } else if ((name.equals(XattrNames.ACTIVITY) || XattrNames.isRemount(name))
        && r.nodeId() != session.fs().root()) {
      r.fail(Errno.ENODATA); // a container that has only a subdirectory has no say in the mount
    } else if (name.equals(XattrNames.ACTIVITY)) {
      activity(r, capacity);
    } else if (name.equals(XattrNames.FLUSH)) {
      r.replyWhenDone(
          session.syncer().syncForUnmount().thenApply(Result::ok),
          (request, flushed) ->
              FuseReplyWriter.xattr(request, UnmountFlush.answer(flushed), capacity));
    } else if (name.equals(XattrNames.MOUNT)) {
      mountProperties(r, capacity);
    } else if (name.equals(XattrNames.SERVER) || XattrNames.isRemount(name)) {
      session
          .handover()
          .attribute(name, r.uid())
          .ifPresentOrElse(
              text -> FuseReplyWriter.xattr(r, text.getBytes(StandardCharsets.UTF_8), capacity),
              () -> r.fail(Errno.ENODATA));
    } else if (name.equals(NegativeCapabilityXattrCache.CAPABILITIES)
        && !session.kernel().isCoherent()
        && session.createdFiles().hasNoCapabilities(r.nodeId())) {
      r.fail(Errno.ENODATA);
    } else if (name.equals(NegativeAclCache.ACL)) {
      acl(r, capacity);
    } else {
      r.replyWhenDone(
          session
              .fs()
              .getXattr(inode, name)
              .thenApply(
                  found ->
                      session
                          .removed()
                          .withFallback(
                              inode, found, removedInode -> Result.failed(Errno.ENODATA))),
          (request, value) -> FuseReplyWriter.xattr(request, value, capacity));
    }
  }

  private void mountProperties(FuseRequest r, int capacity) {
    MountProperties properties =
        new MountProperties(session.kernel().isCoherent(), session.fs().isRestricted());
    r.replyWhenDone(
        session
            .fs()
            .getXattr(r.nodeId(), XattrNames.MOUNT)
            .thenApply(
                stored ->
                    stored instanceof Result.Failed<byte[]> f && f.errno() == Errno.ENODATA
                        ? Result.ok(properties.encode())
                        : stored),
        (request, value) -> FuseReplyWriter.xattr(request, value, capacity));
  }

  private void acl(FuseRequest r, int capacity) {
    long inode = r.nodeId();
    Optional<Attributes> now = session.attributes().last(inode);
    if (session.kernel().isCoherent()) {
      session.kernel().attributes().markAclCached(inode);
    } else if (session.negativeAcls().hasNoAcl(now)) {
      r.fail(Errno.ENODATA);
      return;
    }
    r.replyWhenDone(
        session
            .fs()
            .getXattr(inode, NegativeAclCache.ACL)
            .thenApply(
                found -> {
                  if (found instanceof Result.Failed<byte[]> f && f.errno() == Errno.ENODATA) {
                    session.negativeAcls().recordNoAcl(now);
                  }
                  return session
                      .removed()
                      .withFallback(inode, found, removedInode -> Result.failed(Errno.ENODATA));
                }),
        (request, value) -> FuseReplyWriter.xattr(request, value, capacity));
  }

  /** Other users must not learn what each process does. */
  private static void activity(FuseRequest r, int capacity) {
    if (r.uid() == 0 || r.uid() == MountSyscalls.effectiveUser()) {
      FuseReplyWriter.xattr(
          r, r.mountActivity().encode().getBytes(StandardCharsets.UTF_8), capacity);
    } else {
      r.fail(Errno.EACCES);
    }
  }
}
