package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.volume.RenameMode;
import io.troupe.fuse.protocol.RenameIn;
import io.troupe.fuse.transport.FuseRequest;

/** RENAME2: with the flags of renameat2(2). */
final class Rename2 implements FuseOperation {
  private final FuseSession session;

  Rename2(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    switch (RenameIn.flags(r.memory(), r.body())) {
      case 0 -> execute(r, RenameMode.REPLACE);
      case RenameIn.NO_REPLACE -> execute(r, RenameMode.NO_REPLACE);
      case RenameIn.EXCHANGE -> execute(r, RenameMode.EXCHANGE);
      case RenameIn.WHITEOUT -> execute(r, RenameMode.WHITEOUT);
      case RenameIn.NO_REPLACE | RenameIn.WHITEOUT -> execute(r, RenameMode.NO_REPLACE_WHITEOUT);
      default -> r.fail(Errno.EINVAL);
    }
  }

  private void execute(FuseRequest r, RenameMode mode) {
    Rename.execute(session, r, RenameIn.BYTES_WITH_FLAGS, mode);
  }
}
