package io.troupe.gateway.data;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.gateway.data.WriteBuffer.Extent;
import io.troupe.gateway.io.ObjectRange;
import io.troupe.gateway.journal.WriteJournal;
import io.troupe.gateway.journal.WriteJournalEntry;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Turns the writes of one file into extents of its {@link WriteBuffer}: joins adjacent ones, keeps
 * their journal records current, and charges them to the windows of their OSDs. Not thread-safe.
 */
final class BufferedWriteCoalescer {
  /** An extent of a sequential writer has this many times the size of the previous one. */
  private static final int GROWTH = 4;

  /** A request costs an OSD about as much as this many bytes. */
  private static final long REQUEST_COST_BYTES = 4096;

  private final DataWriteBack writeBack;
  private final OpenInode open;
  private final WriteBuffer buffer;

  // State of the buffered writes.
  private int truncateEpoch;
  private FileTime lastWriteTime = FileTime.EPOCH;
  private long latestSizeBytes;

  private long previousEnd;
  private int previousLengthBytes;

  BufferedWriteCoalescer(DataWriteBack writeBack, OpenInode open, WriteBuffer buffer) {
    this.writeBack = writeBack;
    this.open = open;
    this.buffer = buffer;
  }

  int truncateEpoch() {
    return truncateEpoch;
  }

  boolean isAfterLastWrite(FileTime time) {
    return time.compareTo(lastWriteTime) > 0;
  }

  /**
   * Puts a write into the journal; returns false, with nothing changed, if it has to be
   * synchronous.
   *
   * @param leaseNumber the number of the delegation lease, read before the file was found to be
   *     exclusive
   */
  boolean add(
      long leaseNumber,
      WriteJournal journal,
      FileWriteState.Target target,
      long offset,
      List<ObjectRange> ranges,
      WritePayload source) {
    StripingPolicy striping = target.xlocs().first().striping();
    Optional<Extent> joined = buffer.tail().filter(t -> canJoin(t, offset, ranges.getFirst()));
    List<ObjectRange> rest = ranges.subList(joined.isPresent() ? 1 : 0, ranges.size());
    List<WriteMemoryBudget.Copy> copies = allocate(journal, striping, offset, rest, source);
    long sizeBefore = open.content().sizeBytes();
    Optional<FileTime> time =
        copies.size() < rest.size()
            ? Optional.empty()
            : open.content()
                .writeBuffered(target, offset + source.data().byteSize(), writeBack.time());
    if (time.isEmpty()) {
      copies.forEach(WriteMemoryBudget.Copy::close);
      return false;
    }
    open.content().filled(target.epoch(), offset, offset + source.data().byteSize());
    truncateEpoch = target.epoch();
    lastWriteTime = time.filter(this::isAfterLastWrite).orElse(lastWriteTime);
    latestSizeBytes = sizeBefore;
    joined.ifPresent(tail -> join(tail, source.part(ranges.getFirst())));
    for (int i = 0; i < rest.size(); i++) {
      ObjectRange range = rest.get(i);
      WriteJournalEntry entry = copies.get(i).entry();
      if (entry.lengthBytes() == 0) { // otherwise the copy was staged
        entry.append(source.part(range));
      }
      addExtent(copies.get(i), target.xlocs(), offset + range.offsetInRange(), leaseNumber);
    }
    previousEnd = offset + source.data().byteSize();
    // The small rest of an object stays the tail, so that it can carry a sync.
    boolean isSmallRest =
        previousLengthBytes < striping.objectSizeBytes()
            && previousLengthBytes <= BufferedWriteSender.MAX_SYNCED_WRITE_BYTES;
    if (striping.offsetInObject(previousEnd) == 0 && !isSmallRest) {
      buffer.sealTail();
    }
    return true;
  }

  private static boolean canJoin(Extent tail, long offset, ObjectRange range) {
    return tail.end() == offset
        && range.offsetInObject() > 0
        && tail.lengthBytes + range.length() <= tail.copy.entry().capacityBytes();
  }

  /**
   * Returns fewer copies than ranges if the journal is full. The last has spare capacity for later
   * writes.
   */
  private List<WriteMemoryBudget.Copy> allocate(
      WriteJournal journal,
      StripingPolicy striping,
      long offset,
      List<ObjectRange> ranges,
      WritePayload source) {
    int preferredBytes =
        offset == 0
            ? SmallFileUnsyncedWrites.MAX_FILE_BYTES
            : offset == previousEnd
                ? Math.max(BufferedWriteSender.MAX_SYNCED_WRITE_BYTES, GROWTH * previousLengthBytes)
                : 0;
    List<WriteMemoryBudget.Copy> copies = new ArrayList<>(ranges.size());
    for (ObjectRange range : ranges) {
      int maxBytes = striping.objectSizeBytes() - range.offsetInObject();
      source
          .take(range)
          .or(
              () ->
                  writeBack
                      .memory()
                      .allocate(journal, Math.clamp(preferredBytes, range.length(), maxBytes)))
          .or(() -> writeBack.memory().allocate(journal, range.length()))
          .ifPresent(copies::add);
    }
    return copies;
  }

  private void join(Extent tail, MemorySegment bytes) {
    tail.copy.entry().append(bytes);
    tail.lengthBytes += (int) bytes.byteSize();
    tail.window.add(bytes.byteSize());
    recordLatest(tail);
  }

  private void addExtent(
      WriteMemoryBudget.Copy copy, ReplicaLocationList xlocs, long offset, long leaseNumber) {
    OsdId osd = osdOf(xlocs, offset);
    Extent extent =
        new Extent(copy, writeBack.window(osd), buffer.nextSequence(), offset, latestSizeBytes);
    extent.isUnpublished = writeBack.leases().isUnpublished(open.file().inode());
    WriteJournalEntry entry = copy.entry();
    entry.setRequest(osd, request(extent, xlocs));
    entry.setHolder(writeBack.leases().holderId());
    entry.setLeaseNumber(leaseNumber);
    entry.setOrder(extent.sequence, extent.sizeBeforeBytes);
    recordLatest(extent);
    entry.setState(
        extent.isUnpublished
            ? WriteJournalEntry.State.UNPUBLISHED
            : WriteJournalEntry.State.BUFFERED);
    charge(extent);
    buffer.add(extent);
  }

  private void recordLatest(Extent written) {
    latestSizeBytes = Math.max(latestSizeBytes, written.end());
    previousLengthBytes = written.lengthBytes;
    written.copy.entry().setLatest(latestSizeBytes, lastWriteTime);
  }

  /** Takes over the unacknowledged writes of a dead process, in their order. */
  void recover(List<WriteMemoryBudget.Copy> copies) {
    ReplicaLocationList xlocs = open.content().target().xlocs();
    for (WriteMemoryBudget.Copy copy : copies) {
      WriteJournalEntry entry = copy.entry();
      ObjectRequest request = entry.request(open.file().volume());
      long offset = open.offsetOf(request);
      open.recovered(request);
      OsdDirtyDataLimit window = writeBack.window(osdOf(xlocs, offset));
      Extent extent = new Extent(copy, window, entry.sequence(), offset, entry.sizeBeforeBytes());
      truncateEpoch = request.truncateEpoch();
      lastWriteTime = isAfterLastWrite(entry.mtime()) ? entry.mtime() : lastWriteTime;
      latestSizeBytes = Math.max(latestSizeBytes, entry.sizeAfterBytes());
      charge(extent);
      buffer.add(extent);
    }
    buffer.sealTail();
    open.content().writesRecovered(truncateEpoch, latestSizeBytes, lastWriteTime);
  }

  /** Applies a truncate that cuts at most the tail. */
  void truncate(long sizeBytes, FileTime time) {
    lastWriteTime = isAfterLastWrite(time) ? time : lastWriteTime;
    latestSizeBytes = sizeBytes;
    buffer.setLatest(sizeBytes, lastWriteTime);
    buffer.tail().filter(tail -> tail.end() > sizeBytes).ifPresent(tail -> cut(tail, sizeBytes));
  }

  private void cut(Extent tail, long end) {
    if (end <= tail.offset) {
      buffer.removeTail();
      release(tail);
      tail.copy.close();
    } else {
      tail.window.release(tail.end() - end);
      tail.lengthBytes = (int) (end - tail.offset);
      tail.copy.entry().truncate(tail.lengthBytes);
    }
  }

  /** Halves a queued extent. */
  void split(Extent extent) {
    WriteMemoryBudget.Copy copy = extent.copy.split();
    extent.lengthBytes = extent.copy.entry().lengthBytes();
    Extent rest =
        new Extent(copy, extent.window, extent.sequence, extent.end(), extent.sizeBeforeBytes);
    rest.isUnpublished = extent.isUnpublished;
    rest.acceptedNanos = extent.acceptedNanos;
    rest.aheadBytes = extent.aheadBytes;
    extent.window.add(REQUEST_COST_BYTES);
    buffer.requeue(rest);
  }

  /** Removes an extent that its OSD has acknowledged; the caller takes over its copy. */
  void acknowledged(Extent extent) {
    buffer.remove(extent);
    extent.window.acknowledged(cost(extent));
    extent.window.measured(
        extent.aheadBytes + cost(extent), writeBack.nanos() - extent.acceptedNanos);
    // The next process must know of this write, too, when it looks for changes by other clients.
    buffer.oldest().ifPresent(e -> e.copy.entry().setLatest(latestSizeBytes, lastWriteTime));
  }

  private void charge(Extent extent) {
    extent.acceptedNanos = writeBack.nanos();
    extent.aheadBytes = extent.window.usedBytes();
    extent.window.add(cost(extent));
  }

  /** Frees the extent's share of its window. */
  void release(Extent extent) {
    extent.window.release(cost(extent));
  }

  private static long cost(Extent extent) {
    return REQUEST_COST_BYTES + extent.lengthBytes;
  }

  static OsdId osdOf(ReplicaLocationList xlocs, long offset) {
    return xlocs.osdOf(xlocs.first().striping().objectOf(offset));
  }

  ObjectRequest request(Extent extent, ReplicaLocationList xlocs) {
    StripingPolicy striping = xlocs.first().striping();
    return new ObjectRequest.Write(
        ObjectTarget.live(open.file(), truncateEpoch, xlocs.version()),
        new ObjectExtent(
            striping.objectOf(extent.offset),
            striping.offsetInObject(extent.offset),
            extent.lengthBytes));
  }
}
