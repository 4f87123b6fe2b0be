package io.troupe.osd.coding;

import io.troupe.actors.replica.ByteRange;
import io.troupe.osd.store.SegmentFileHandle;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A segment of a coded set: its replicated file until it is coded, and its stripe from then on.
 * Thread-safe.
 */
final class CodedSegmentFile implements SegmentFileHandle {
  private final int id;
  private final CodedDisk disk;

  /** Empty once the segment is known to be coded. */
  private volatile Optional<SegmentFileHandle> replicated;

  CodedSegmentFile(int id, CodedDisk disk, Optional<SegmentFileHandle> replicated) {
    this.id = id;
    this.disk = disk;
    this.replicated = replicated;
  }

  @Override
  public String name() {
    return replicated.map(SegmentFileHandle::name).orElseGet(() -> disk.name() + "/stripe-" + id);
  }

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    disk.changes().written(from.remaining());
    replicated
        .orElseThrow(() -> new IOException("segment " + id + " is coded, and cannot be written"))
        .write(offset, from);
  }

  /**
   * The index is asked after the local read, because this node deletes its copy as soon as the
   * stripe is committed.
   */
  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    MemorySegment memory = MemorySegment.ofBuffer(into);
    Optional<SegmentFileHandle> file = replicated;
    Optional<IOException> failure = Optional.empty();
    if (file.isPresent()) {
      try {
        file.get().read(offset, memory.asByteBuffer());
      } catch (IOException e) {
        failure = Optional.of(e);
      }
    }
    Optional<StripeIndex.Loaded> stripe = disk.loadStripe(id);
    if (stripe.isPresent()) {
      disk.reader().read(stripe.get(), offset, memory);
    } else if (failure.isPresent()) {
      throw failure.get();
    } else if (file.isEmpty()) {
      memory.fill((byte) 0); // all its blocks were freed
    }
    into.position(into.limit());
  }

  @Override
  public boolean isKnownToHold(long offset, long length) {
    return replicated.filter(file -> file.isKnownToHold(offset, length)).isPresent();
  }

  /**
   * The stripe comes last even if there is none yet: the members may delete their copies while they
   * are being asked.
   */
  @Override
  public List<RemoteReplica> copies() {
    List<RemoteReplica> copies =
        new ArrayList<>(replicated.map(SegmentFileHandle::copies).orElse(List.of()));
    copies.add(
        (offset, into) -> {
          disk.readVerified(id, offset, MemorySegment.ofBuffer(into));
          return true;
        });
    return copies;
  }

  /** A stripe needs nothing here: the verified read has reported the bad shard to the coder. */
  @Override
  public void repair(long offset, ByteBuffer good) throws IOException {
    Optional<SegmentFileHandle> file = replicated;
    if (file.isPresent() && disk.loadStripe(id).isEmpty()) {
      file.get().repair(offset, good);
    }
  }

  @Override
  public void force() throws IOException {
    Optional<SegmentFileHandle> file = replicated;
    if (file.isPresent()) {
      file.get().force();
    }
  }

  @Override
  public void beginWriteOut(long offset, long length) {
    replicated.ifPresent(file -> file.beginWriteOut(offset, length));
  }

  @Override
  public void punch(long offset, long length) throws IOException {
    punch(List.of(new ByteRange(offset, length)));
  }

  @Override
  public void punch(List<ByteRange> ranges) throws IOException {
    ranges.forEach(
        range ->
            disk.changes()
                .freed(
                    id,
                    (int) (range.offset() / Stripe.BLOCK),
                    (int) (range.length() / Stripe.BLOCK)));
    Optional<SegmentFileHandle> file = replicated;
    try {
      if (file.isPresent()) {
        file.get().punch(ranges);
      }
    } catch (ClosedChannelException e) {
      if (replicated.isPresent()) { // otherwise the segment was coded just now
        throw e;
      }
    }
  }

  /** Returns the size of the local copy. */
  @Override
  public long sizeBytes() throws IOException {
    Optional<SegmentFileHandle> file = replicated;
    return file.isPresent() ? file.get().sizeBytes() : 0;
  }

  /** Closes the local copy, so that its deletion frees the space. */
  void onCoded() throws IOException {
    Optional<SegmentFileHandle> file = replicated;
    replicated = Optional.empty();
    if (file.isPresent()) {
      file.get().close();
    }
  }

  @Override
  public void close() throws IOException {
    disk.closed(this);
    Optional<SegmentFileHandle> file = replicated;
    if (file.isPresent()) {
      file.get().close();
    }
  }

  int id() {
    return id;
  }
}
