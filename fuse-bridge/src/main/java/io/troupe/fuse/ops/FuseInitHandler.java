package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.libc.MmapAllocator;
import io.troupe.fuse.protocol.FuseInitFlags;
import io.troupe.fuse.protocol.FuseInitReply;
import io.troupe.fuse.protocol.FuseInitRequest;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.fuse.transport.FuseRequestPool;
import java.util.Optional;

/** INIT: the first request of a mount; kernel and server agree on version, flags and sizes. */
final class FuseInitHandler implements FuseOpcodeHandler {
  private static final int MAJOR = 7;

  /** The version whose layouts we write. */
  private static final int MINOR = 38;

  /** Linux 5.4; everything before it lacks layouts that we rely on. */
  private static final int OLDEST_MINOR = 31;

  // Asynchronous requests (read-ahead, direct I/O). At this limit the kernel holds back those
  // of all files, so it has to exceed what waits for an offline OSD. It is half of the request
  // pool's reserve, which leaves buffers for other operations.
  private static final int MAX_BACKGROUND = Math.max(64, FuseRequestPool.RESERVE / 2);

  // From here on the kernel skips read-ahead that no program waits for.
  private static final int CONGESTION = 48;

  // PARALLEL_DIROPS doubles parallel lookups in one directory; without HANDLE_KILLPRIV_V2 every
  // WRITE
  // costs a GETXATTR of security.capability.
  private static final long REQUESTED_FLAGS =
      FuseInitFlags.ASYNC_READ
          | FuseInitFlags.POSIX_LOCKS
          | FuseInitFlags.ATOMIC_O_TRUNC
          | FuseInitFlags.EXPORT_SUPPORT
          | FuseInitFlags.BIG_WRITES
          | FuseInitFlags.DONT_MASK
          | FuseInitFlags.FLOCK_LOCKS
          | FuseInitFlags.DO_READDIRPLUS
          | FuseInitFlags.READDIRPLUS_AUTO
          | FuseInitFlags.ASYNC_DIO
          | FuseInitFlags.PARALLEL_DIROPS
          | FuseInitFlags.POSIX_ACL
          | FuseInitFlags.ABORT_ERROR
          | FuseInitFlags.MAX_PAGES
          | FuseInitFlags.CACHE_SYMLINKS
          | FuseInitFlags.HANDLE_KILLPRIV_V2
          | FuseInitFlags.SETXATTR_EXT
          | FuseInitFlags.INIT_EXT
          | FuseInitFlags.DIRECT_IO_ALLOW_MMAP
          | FuseInitFlags.HAS_SYNCFS;

  /** Marks a recorded offer whose DIRECT_IO_ALLOW_MMAP was accepted; release 0.2 declined it. */
  private static final long ACCEPTED_MMAP = 1L << 63;

  private final long requestedFlags;
  private volatile Optional<FuseInitRequest> offer = Optional.empty();
  private volatile long agreed;
  private volatile boolean done;

  FuseInitHandler(KernelCachePolicy kernelCachePolicy) {
    requestedFlags =
        REQUESTED_FLAGS
            | (kernelCachePolicy.dropChangedPages() ? FuseInitFlags.AUTO_INVAL_DATA : 0);
  }

  @Override
  public void handle(FuseRequest r) {
    FuseInitRequest in = FuseInitRequest.read(r.memory(), r.body(), (int) (r.end() - r.body()));
    offer = Optional.of(in);
    if (in.major() < MAJOR || (in.major() == MAJOR && in.minor() < OLDEST_MINOR)) {
      r.fail(Errno.EIO);
      return;
    }
    // A kernel with a higher major version gets ours in the reply, and repeats INIT with it.
    done = in.major() == MAJOR;
    agreed = requestedFlags & in.flags();
    new FuseInitReply(
            MAJOR,
            Math.min(MINOR, done ? in.minor() : MINOR),
            Math.max(in.maxReadAheadBytes(), FuseRequest.MAX_PAYLOAD_BYTES),
            agreed,
            MAX_BACKGROUND,
            CONGESTION,
            FuseRequest.MAX_PAYLOAD_BYTES,
            Math.max(1, FuseRequest.MAX_PAYLOAD_BYTES / MmapAllocator.kernelPageBytes()))
        .write(r.memory(), FuseRequest.REPLY_BODY);
    r.reply(FuseInitReply.BYTES);
  }

  /** Returns the kernel's offer, for {@link #restore}. Valid only after INIT. */
  FuseInitRequest offer() {
    FuseInitRequest in = offer.orElseThrow();
    long mark = hasNegotiated(FuseInitFlags.DIRECT_IO_ALLOW_MMAP) ? ACCEPTED_MMAP : 0;
    return new FuseInitRequest(
        in.major(), in.minor(), in.maxReadAheadBytes(), (in.flags() & ~ACCEPTED_MMAP) | mark);
  }

  /** Restores the negotiation from the {@link #offer} that an earlier process has recorded. */
  void restore(int minor, long flags) {
    offer = Optional.of(new FuseInitRequest(MAJOR, minor, 0, flags));
    long declined = (flags & ACCEPTED_MMAP) == 0 ? FuseInitFlags.DIRECT_IO_ALLOW_MMAP : 0;
    agreed = requestedFlags & flags & ~declined;
    done = true;
  }

  /** True once the kernel may send other requests. */
  boolean isDone() {
    return done;
  }

  boolean hasNegotiated(long flag) {
    return (agreed & flag) != 0;
  }

  /** Whether the kernel can expire a name without dropping it: from Linux 6.2. */
  boolean expiresNames() {
    return offer.filter(in -> in.minor() >= 38).isPresent();
  }

  /**
   * Whether the kernel ignores a SETATTR reply that an invalidation has overtaken: from Linux 6.16.
   */
  boolean ordersSetAttr() {
    return offer.filter(in -> in.minor() >= 44).isPresent();
  }

  /**
   * Whether the kernel zeroes the rest of the last page that a notification stores: from Linux
   * 6.12. Before, a mapping could show uninitialized memory there (CVE-2024-44947).
   */
  boolean storesPagesSafely() {
    return offer.filter(in -> in.minor() >= 41).isPresent();
  }

  /** Describes the negotiated protocol for logs and errors. */
  String describe() {
    return offer
        .map(
            in ->
                "kernel speaks FUSE "
                    + in.major()
                    + "."
                    + in.minor()
                    + ", agreed flags 0x"
                    + Long.toHexString(agreed))
        .orElse("the kernel has not sent FUSE_INIT");
  }
}
