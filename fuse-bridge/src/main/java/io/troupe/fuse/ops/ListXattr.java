package io.troupe.fuse.ops;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.XattrIn;
import io.troupe.fuse.transport.Request;
import java.util.List;

/** LISTXATTR: names of extended attributes, or the size of the list. */
final class ListXattr implements Operation {
  private final Session session;

  ListXattr(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    long inode = r.nodeId();
    int uid = r.uid();
    int room = XattrIn.size(r.memory(), r.body());
    r.answer(
        session
            .fs()
            .listXattrs(inode)
            .thenApply(
                found -> session.removed().answer(inode, found, kept -> Result.ok(List.of()))),
        (request, names) -> Replies.xattr(request, terminated(names, uid), room));
  }

  /** Concatenates the names that the user may see, each terminated by NUL. */
  private static byte[] terminated(List<Name> all, int uid) {
    List<Name> names = all.stream().filter(n -> XattrNames.isShownTo(uid, n)).toList();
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
