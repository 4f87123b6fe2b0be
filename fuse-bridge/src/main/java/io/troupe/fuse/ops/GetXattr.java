package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.XattrIn;
import io.troupe.fuse.transport.Request;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** GETXATTR: an extended attribute, or its size. */
final class GetXattr implements Operation {
  private final Session session;

  GetXattr(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    Name name = XattrNames.read(r, XattrIn.GET_BYTES);
    long inode = r.nodeId();
    int room = XattrIn.size(r.memory(), r.body());
    if (name.equals(XattrNames.INFO)) {
      r.answer(
          session.fs().describe(r.nodeId()),
          (request, text) -> Replies.xattr(request, text.getBytes(StandardCharsets.UTF_8), room));
    } else if (name.equals(XattrNames.SERVER) || XattrNames.isRemount(name)) {
      session
          .bequest()
          .attribute(name, r.uid())
          .ifPresentOrElse(
              text -> Replies.xattr(r, text.getBytes(StandardCharsets.UTF_8), room),
              () -> r.fail(Errno.ENODATA));
    } else if (name.equals(NewFiles.CAPABILITIES)
        && !session.kernel().isCoherent()
        && session.newFiles().hasNoCapabilities(r.nodeId())) {
      r.fail(Errno.ENODATA);
    } else if (name.equals(PlainInodes.ACL)) {
      acl(r, room);
    } else {
      r.answer(
          session
              .fs()
              .getXattr(inode, name)
              .thenApply(
                  found ->
                      session.removed().answer(inode, found, kept -> Result.failed(Errno.ENODATA))),
          (request, value) -> Replies.xattr(request, value, room));
    }
  }

  private void acl(Request r, int room) {
    long inode = r.nodeId();
    Optional<Attributes> now = session.attributes().last(inode);
    if (session.kernel().isCoherent()) {
      session.kernel().attributes().givesAcl(inode);
    } else if (session.plainInodes().isOne(now)) {
      r.fail(Errno.ENODATA);
      return;
    }
    r.answer(
        session
            .fs()
            .getXattr(inode, PlainInodes.ACL)
            .thenApply(
                found -> {
                  if (found instanceof Result.Failed<byte[]> f && f.errno() == Errno.ENODATA) {
                    session.plainInodes().found(now);
                  }
                  return session
                      .removed()
                      .answer(inode, found, kept -> Result.failed(Errno.ENODATA));
                }),
        (request, value) -> Replies.xattr(request, value, room));
  }
}
