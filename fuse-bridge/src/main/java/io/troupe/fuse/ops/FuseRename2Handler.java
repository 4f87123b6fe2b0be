package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.volume.RenameMode;
import io.troupe.fuse.protocol.FuseRenameRequest;
import io.troupe.fuse.transport.FuseRequest;

/** RENAME2: with the flags of renameat2(2). */
final class FuseRename2Handler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseRename2Handler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    switch (FuseRenameRequest.flags(r.memory(), r.body())) {
      case 0 -> execute(r, RenameMode.REPLACE);
      case FuseRenameRequest.NO_REPLACE -> execute(r, RenameMode.NO_REPLACE);
      case FuseRenameRequest.EXCHANGE -> execute(r, RenameMode.EXCHANGE);
      case FuseRenameRequest.WHITEOUT -> execute(r, RenameMode.WHITEOUT);
      case FuseRenameRequest.NO_REPLACE | FuseRenameRequest.WHITEOUT ->
          execute(r, RenameMode.NO_REPLACE_WHITEOUT);
      default -> r.fail(Errno.EINVAL);
    }
  }

  private void execute(FuseRequest r, RenameMode mode) {
    FuseRenameHandler.execute(session, r, FuseRenameRequest.BYTES_WITH_FLAGS, mode);
  }
}
