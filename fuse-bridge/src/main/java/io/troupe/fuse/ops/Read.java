package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.ReadIn;
import io.troupe.fuse.transport.Request;
import java.lang.foreign.MemorySegment;
import java.util.Objects;

/** READ: reads directly into the reply buffer. */
final class Read implements Operation {
  private final Session session;

  Read(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    long handle = ReadIn.handle(r.memory(), r.body());
    long offset = ReadIn.offset(r.memory(), r.body());
    int size = ReadIn.size(r.memory(), r.body());
    if (size < 0 || size > Request.MAX_PAYLOAD_BYTES) {
      r.fail(Errno.EIO); // the kernel would treat a short read as end of file
      return;
    }
    MemorySegment destination = r.memory().asSlice(Request.REPLY_BODY, size);
    r.answer(
        session
            .kernel()
            .pages()
            .reading(r.nodeId(), () -> session.fs().read(handle, offset, destination)),
        (request, read) -> request.reply(Objects.checkIndex(read, size + 1)));
  }
}
