package io.troupe.fuse.ops;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseXattrRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.util.List;

/** LISTXATTR: names of extended attributes, or the size of the list. */
final class FuseListXattrHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseListXattrHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    long inode = r.nodeId();
    int uid = r.uid();
    int capacity = FuseXattrRequest.size(r.memory(), r.body());
    r.replyWhenDone(
        session
            .fs()
            .listXattrs(inode)
            .thenApply(
                found ->
                    session
                        .removed()
                        .withFallback(inode, found, removedInode -> Result.ok(List.of()))),
        (request, names) -> FuseReplyWriter.xattr(request, encodeNames(names, uid), capacity));
  }

  /** Concatenates the names that the user may see, each terminated by NUL. */
  private static byte[] encodeNames(List<Name> all, int uid) {
    List<Name> names = all.stream().filter(n -> XattrNames.isVisibleTo(uid, n)).toList();
    int length = 0;
    for (Name name : names) {
      length += name.length() + 1;
    }
    byte[] list = new byte[length];
    int at = 0;
    for (Name name : names) {
      System.arraycopy(name.bytes(), 0, list, at, name.length());
      at += name.length() + 1;
    }
    return list;
  }
}
