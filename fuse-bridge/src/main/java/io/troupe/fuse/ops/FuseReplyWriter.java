package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseAttrReply;
import io.troupe.fuse.protocol.FuseEntryReply;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.FuseStatxReply;
import io.troupe.fuse.protocol.FuseXattrRequest;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.fuse.transport.FuseReplySender;
import io.troupe.fuse.transport.FuseRequest;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Writes the replies that several operations share. */
final class FuseReplyWriter {
  /** An empty success reply. */
  static final FuseReplySender<Done> DONE = (r, done) -> r.replyDone();

  // XATTR_SIZE_MAX and XATTR_LIST_MAX of limits.h.
  private static final int MAX_XATTR_BYTES = 1 << 16;

  private FuseReplyWriter() {}

  /** Returns a reply that maps the name, in the request's directory, to an inode. */
  static FuseReplySender<Attributes> entry(FuseSession session, Name name) {
    return (r, a) -> {
      session.names().reported(r.nodeId(), name, a);
      entry(session, r, FuseRequest.REPLY_BODY, name, a);
      r.reply(FuseEntryReply.BYTES);
    };
  }

  /** Writes an entry with its attributes and cache timeouts. */
  static void entry(FuseSession session, FuseRequest r, long at, Name name, Attributes found) {
    Attributes a = session.accessTimes().withPendingAtime(found);
    long size = session.kernel().sizes().entrySize(a);
    boolean isCurrent = size == a.sizeBytes();
    if (!isCurrent) {
      a = a.withSize(size, a.truncateEpoch());
    }
    session.attributes().reported(a);
    session.kernel().pages().reported(a);
    if (a.isDirectory() && !name.isDots()) {
      session.kernel().names().resolved(r.nodeId(), name, a.inode());
      session.kernel().directories().put(r.nodeId(), name, a.inode());
    }
    OptionalLong allocated = session.allocatedSizes().cached(a);
    FuseEntryReply.write(
        r.memory(),
        at,
        a,
        allocated.orElse(a.sizeBytes()),
        session.kernel().names().grant(r.nodeId(), name, a.inode()),
        isCurrent && allocated.isPresent()
            ? validity(session, r, found, true)
            : KernelCacheTimeout.NONE);
    FuseEntryReply.renumber(r.memory(), at, session.notifier().roots());
    // The kernel never revives a directory that it has removed, so a restored one must look new.
    long restores = a.isDirectory() ? a.truncateEpoch() : 0;
    FuseEntryReply.setGeneration(r.memory(), at, session.fs().generation(a.inode()) + restores);
  }

  /**
   * Returns the attribute timeout. On a coherent mount it is zero for replies that the kernel
   * applies even after an invalidation.
   */
  private static KernelCacheTimeout validity(
      FuseSession session, FuseRequest r, Attributes a, boolean isEntryReply) {
    boolean mayOverrideInvalidation =
        switch (r.opcode()) {
          case FuseOpcode.LINK -> true;
          case FuseOpcode.CREATE -> !a.btime().equals(Optional.of(a.ctime()));
          case FuseOpcode.SETATTR -> !session.init().ordersSetAttr();
          default -> false;
        };
    return mayOverrideInvalidation && session.kernel().isCoherent()
        ? KernelCacheTimeout.NONE
        : session.kernel().attributes().grant(a, isEntryReply);
  }

  interface AttributeEncoder {
    void write(
        MemorySegment s,
        long at,
        Attributes a,
        long allocatedBytes,
        KernelCacheTimeout kernelCacheTimeout);
  }

  /** The reply format in which the kernel requests attributes. */
  record AttributeFormat(AttributeEncoder attributeEncoder, int bytes) {
    static final AttributeFormat STAT =
        new AttributeFormat(FuseAttrReply::write, FuseAttrReply.BYTES);

    /** Includes the birth time. */
    static final AttributeFormat STATX =
        new AttributeFormat(FuseStatxReply::write, FuseStatxReply.BYTES);
  }

  static FuseReplySender<Attributes> attributes(FuseSession session, AttributeFormat form) {
    return (r, found) -> {
      write(
          session,
          form,
          r.memory(),
          FuseRequest.REPLY_BODY,
          found,
          () -> validity(session, r, found, false));
      r.reply(form.bytes());
    };
  }

  static void write(
      FuseSession session,
      AttributeFormat form,
      MemorySegment m,
      long at,
      Attributes found,
      Supplier<KernelCacheTimeout> validity) {
    Attributes a = session.accessTimes().withPendingAtime(found);
    session.attributes().reported(a);
    session.kernel().pages().reported(a);
    OptionalLong allocated = session.allocatedSizes().cached(a);
    form.attributeEncoder()
        .write(
            m,
            at,
            a,
            allocated.orElse(a.sizeBytes()),
            allocated.isPresent() ? validity.get() : KernelCacheTimeout.NONE);
  }

  static void bytes(FuseRequest r, byte[] bytes) {
    MemorySegment.copy(
        bytes, 0, r.memory(), ValueLayout.JAVA_BYTE, FuseRequest.REPLY_BODY, bytes.length);
    r.reply(bytes.length);
  }

  /**
   * Replies with the value for getxattr(2) or listxattr(2), or with its size if {@code capacity} is
   * 0.
   */
  static void xattr(FuseRequest r, byte[] value, int capacity) {
    if (value.length > MAX_XATTR_BYTES) {
      r.fail(Errno.ERANGE);
    } else if (capacity == 0) {
      FuseXattrRequest.writeSizeReply(r.memory(), FuseRequest.REPLY_BODY, value.length);
      r.reply(FuseXattrRequest.SIZE_REPLY_BYTES);
    } else if (value.length > capacity) {
      r.fail(Errno.ERANGE);
    } else {
      bytes(r, value);
    }
  }
}
