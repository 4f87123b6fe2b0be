package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.CreateIn;
import io.troupe.fuse.transport.Request;

/**
 * TMPFILE: creates and opens an unnamed regular file, for O_TMPFILE. Its last close deletes it
 * unless LINK has given it a name.
 */
final class TmpFile implements Operation {
  private final Session session;
  private final Opening opening;

  TmpFile(Session session) {
    this.session = session;
    opening = new Opening(session);
  }

  @Override
  public void handle(Request r) {
    int flags = CreateIn.flags(r.memory(), r.body());
    int mode = CreateIn.mode(r.memory(), r.body());
    int umask = CreateIn.umask(r.memory(), r.body());
    r.answer(
        session
            .fs()
            .create(
                r.nodeId(),
                Name.NONE,
                Arguments.permissions(mode & ~umask),
                Arguments.maker(r, mode, umask),
                true,
                false),
        (request, file) -> {
          Attributes a = file.attributes();
          session.newFiles().made(a.inode());
          // Count it as removed locally, so that an open by inode number does not look stale.
          session.removed().removed(a, a.ctime());
          opening.reply(request, Name.NONE, file, flags);
        });
  }
}
