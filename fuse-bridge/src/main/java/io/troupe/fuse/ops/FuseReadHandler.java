package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.cache.FileAccess;
import io.troupe.fuse.protocol.FuseReadRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.lang.foreign.MemorySegment;
import java.util.Objects;

/** READ: reads directly into the reply buffer. */
final class FuseReadHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseReadHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    long handle = FuseReadRequest.handle(r.memory(), r.body());
    long offset = FuseReadRequest.offset(r.memory(), r.body());
    int size = FuseReadRequest.size(r.memory(), r.body());
    if (size < 0 || size > FuseRequest.MAX_PAYLOAD_BYTES) {
      r.fail(Errno.EIO); // the kernel would treat a short read as end of file
      return;
    }
    MemorySegment destination = r.memory().asSlice(FuseRequest.REPLY_BODY, size);
    FileAccess access = new FileAccess(r.pid(), offset, offset + size);
    r.replyWhenDone(
        session
            .kernel()
            .pages()
            .trackRead(r.nodeId(), access, () -> session.fs().read(handle, offset, destination)),
        (request, read) -> request.reply(Objects.checkIndex(read, size + 1)));
  }
}
