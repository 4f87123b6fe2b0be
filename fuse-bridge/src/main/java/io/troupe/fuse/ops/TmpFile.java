package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.CreateIn;
import io.troupe.fuse.transport.Request;

/**
 * TMPFILE: a regular file without a name, made and opened, as open(2) does with O_TMPFILE. It may
 * get one by LINK, and goes with its last close before.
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
          // Nobody else has removed it: who opens it by its number means this one.
          session.removed().removed(a, a.ctime());
          opening.reply(request, Name.NONE, file, flags);
        });
  }
}
