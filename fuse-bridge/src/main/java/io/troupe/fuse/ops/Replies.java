package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.AttrOut;
import io.troupe.fuse.protocol.EntryOut;
import io.troupe.fuse.protocol.Opcode;
import io.troupe.fuse.protocol.StatxOut;
import io.troupe.fuse.protocol.Validity;
import io.troupe.fuse.protocol.XattrIn;
import io.troupe.fuse.transport.Answer;
import io.troupe.fuse.transport.Request;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Writes the replies that several operations share. */
final class Replies {
  /** An empty success reply. */
  static final Answer<Done> DONE = (r, done) -> r.replyDone();

  // XATTR_SIZE_MAX and XATTR_LIST_MAX of limits.h.
  private static final int MAX_XATTR_BYTES = 1 << 16;

  private Replies() {}

  /** Returns a reply that maps the name, in the request's directory, to an inode. */
  static Answer<Attributes> entry(Session session, Name name) {
    return (r, a) -> {
      session.names().given(r.nodeId(), name, a);
      entry(session, r, Request.REPLY_BODY, name, a);
      r.reply(EntryOut.BYTES);
    };
  }

  /** Writes an entry with its attributes and cache timeouts. */
  static void entry(Session session, Request r, long at, Name name, Attributes found) {
    Attributes a = session.accessTimes().toldOf(found);
    long size = session.kernel().sizes().entrySize(a);
    boolean isCurrent = size == a.sizeBytes();
    if (!isCurrent) {
      a = a.withSize(size, a.truncateEpoch());
    }
    session.attributes().given(a);
    if (a.isDirectory() && !name.isDots()) {
      session.kernel().names().resolved(r.nodeId(), name, a.inode());
      session.kernel().directories().put(r.nodeId(), name, a.inode());
    }
    OptionalLong taken = session.spaceTaken().known(a);
    EntryOut.write(
        r.memory(),
        at,
        a,
        taken.orElse(a.sizeBytes()),
        session.kernel().names().give(r.nodeId(), name, a.inode()),
        isCurrent && taken.isPresent() ? validity(session, r, found, true) : Validity.NONE);
    EntryOut.renumber(r.memory(), at, session.notifier().roots());
  }

  /**
   * Returns the attribute timeout. On a coherent mount it is zero for replies that the kernel
   * applies even after an invalidation.
   */
  private static Validity validity(Session session, Request r, Attributes a, boolean isNamed) {
    boolean mayPassRecall =
        switch (r.opcode()) {
          case Opcode.LINK -> true;
          case Opcode.CREATE -> !a.btime().equals(Optional.of(a.ctime()));
          case Opcode.SETATTR -> !session.init().ordersSetAttr();
          default -> false;
        };
    return mayPassRecall && session.kernel().isCoherent()
        ? Validity.NONE
        : session.kernel().attributes().give(a, isNamed);
  }

  interface Layout {
    void write(MemorySegment s, long at, Attributes a, long allocatedBytes, Validity validity);
  }

  /** The reply format in which the kernel requests attributes. */
  record Form(Layout layout, int bytes) {
    static final Form STAT = new Form(AttrOut::write, AttrOut.BYTES);

    /** Includes the birth time. */
    static final Form STATX = new Form(StatxOut::write, StatxOut.BYTES);
  }

  static Answer<Attributes> attributes(Session session, Form form) {
    return (r, found) -> {
      write(
          session,
          form,
          r.memory(),
          Request.REPLY_BODY,
          found,
          () -> validity(session, r, found, false));
      r.reply(form.bytes());
    };
  }

  static void write(
      Session session,
      Form form,
      MemorySegment m,
      long at,
      Attributes found,
      Supplier<Validity> validity) {
    Attributes a = session.accessTimes().toldOf(found);
    session.attributes().given(a);
    OptionalLong taken = session.spaceTaken().known(a);
    form.layout()
        .write(
            m,
            at,
            a,
            taken.orElse(a.sizeBytes()),
            taken.isPresent() ? validity.get() : Validity.NONE);
  }

  static void bytes(Request r, byte[] bytes) {
    MemorySegment.copy(
        bytes, 0, r.memory(), ValueLayout.JAVA_BYTE, Request.REPLY_BODY, bytes.length);
    r.reply(bytes.length);
  }

  /**
   * Replies with the value for getxattr(2) or listxattr(2), or with its size if {@code room} is 0.
   */
  static void xattr(Request r, byte[] value, int room) {
    if (value.length > MAX_XATTR_BYTES) {
      r.fail(Errno.ERANGE);
    } else if (room == 0) {
      XattrIn.writeSizeReply(r.memory(), Request.REPLY_BODY, value.length);
      r.reply(XattrIn.SIZE_REPLY_BYTES);
    } else if (value.length > room) {
      r.fail(Errno.ERANGE);
    } else {
      bytes(r, value);
    }
  }
}
