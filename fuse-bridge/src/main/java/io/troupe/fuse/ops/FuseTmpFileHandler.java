package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseCreateRequest;
import io.troupe.fuse.transport.FuseRequest;

/**
 * TMPFILE: creates and opens an unnamed regular file, for O_TMPFILE. Its last close deletes it
 * unless LINK has given it a name.
 */
final class FuseTmpFileHandler implements FuseOpcodeHandler {
  private final FuseSession session;
  private final FuseOpenCreateSteps fileOpenSupport;

  FuseTmpFileHandler(FuseSession session) {
    this.session = session;
    fileOpenSupport = new FuseOpenCreateSteps(session);
  }

  @Override
  public void handle(FuseRequest r) {
    int flags = FuseCreateRequest.flags(r.memory(), r.body());
    int mode = FuseCreateRequest.mode(r.memory(), r.body());
    int umask = FuseCreateRequest.umask(r.memory(), r.body());
    r.replyWhenDone(
        session
            .fs()
            .create(
                r.nodeId(),
                Name.NONE,
                FuseRequestArguments.permissions(mode & ~umask),
                FuseRequestArguments.creator(r, mode, umask),
                true,
                false),
        (request, file) -> {
          Attributes a = file.attributes();
          session.createdFiles().created(a.inode());
          // Count it as removed locally, so that an open by inode number does not look stale.
          session.removed().removed(a, a.ctime());
          fileOpenSupport.reply(request, Name.NONE, file, flags);
        });
  }
}
