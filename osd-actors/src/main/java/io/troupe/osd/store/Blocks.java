package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads, verifies and writes whole blocks of one file in the segments. Thread-safe. */
record Blocks(ObjectStore store, FileId file) {
  private static final Logger LOG = LoggerFactory.getLogger(Blocks.class);
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  static int checksum(MemorySegment block) {
    CRC32C crc = new CRC32C();
    crc.update(block.asByteBuffer());
    return (int) crc.getValue();
  }

  static int checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, bytes.length);
    return (int) crc.getValue();
  }

  /**
   * Reads and checks; holes are zeros.
   *
   * @throws StoreFailure EIO if a block cannot be read or does not verify
   */
  void read(long object, BlockMap map, int first, int blocks, MemorySegment into)
      throws StoreFailure {
    store.used();
    for (int i = 0; i < blocks; ) {
      int block = first + i;
      if (map.isHole(block)) {
        map.requireNoDoubt();
        into.asSlice((long) i * BLOCK, BLOCK).fill((byte) 0);
        i++;
        continue;
      }
      if (map.isLost(block)) {
        map.requireNoDoubt();
        throw new StoreFailure(
            Errno.EIO,
            "block " + block + " of object " + object + " of file " + file + " was lost");
      }
      if (map.isInline(block)) {
        readInline(object, map, block, into.asSlice((long) i * BLOCK, BLOCK));
        i++;
        continue;
      }
      int n = map.run(block, blocks - i);
      Optional<Damage> damage =
          readStored(object, map, block, into.asSlice((long) i * BLOCK, (long) n * BLOCK));
      if (damage.isPresent()) {
        throw damage.get().others() == Others.ALL_BAD
            ? damaged(object, map.location(block), damage.get())
            : away(object, damage.get());
      }
      i += n;
    }
  }

  /** The state of the other replicas of a locally bad block. Later constants take precedence. */
  enum Others {
    ALL_BAD,
    /** A replica that is declared lost is unreachable. */
    GIVEN_UP,
    /** A replica that may be good is temporarily unreachable. */
    AWAY
  }

  /**
   * Describes a corrupt or unreadable block.
   *
   * @param block its index among the blocks that were read
   */
  record Damage(int block, String how, Others others) {}

  /** Returns EBUSY, because a retry may reach a good replica. */
  private StoreFailure away(long object, Damage damage) {
    return new StoreFailure(
        Errno.EBUSY,
        "object "
            + object
            + " of file "
            + file
            + " "
            + damage.how()
            + " here, and another replica is unreachable");
  }

  /**
   * Reads contiguous blocks of a segment. Damage on all replicas is returned, not logged.
   *
   * @param into its size determines the number of blocks
   */
  private Optional<Damage> readStored(long object, BlockMap map, int first, MemorySegment into)
      throws StoreFailure {
    long location = map.location(first);
    Segment segment = store.segments().of(BlockMap.segmentOf(location));
    int bad = 0;
    String how = "fails its checksum";
    Optional<BlockRecovery> local = Optional.empty();
    try {
      segment.read(BlockMap.blockOf(location), into);
      bad = firstBad(map, first, into);
      if (bad * (long) BLOCK == into.byteSize()) {
        return Optional.empty();
      }
      local = Optional.of(beginRecovery(map, first, segment, into));
    } catch (IOException e) {
      how = "cannot be read: " + e.getMessage();
    }
    BlockRecovery recovery = local.orElseGet(() -> new BlockRecovery(map, first, into));
    Others others = askCopies(recovery, segment, BlockMap.blockOf(location), into.byteSize());
    if (!recovery.isDone()) {
      return Optional.of(new Damage(bad, how, others));
    }
    if (!recovery.needsRepair()) {
      return Optional.empty();
    }
    try {
      segment.mend(BlockMap.blockOf(location), into);
      tellOfMending(object, location + bad, how);
    } catch (IOException e) {
      LOG.debug("segment={} event=not-mended cause={}", segment.name(), e.getMessage());
    }
    return Optional.empty();
  }

  /** Reports a repair, unless this node may simply not have received the block yet. */
  private void tellOfMending(long object, long location, String how) throws StoreFailure {
    if (store.hasAll()) {
      store.mended(1);
      store.faults().tellOfMending(name(object), place(location), how);
    }
  }

  /** The index of the first block that does not verify, or the number of blocks if all do. */
  private int firstBad(BlockMap map, int first, MemorySegment blocks) {
    int n = (int) (blocks.byteSize() / BLOCK);
    for (int k = 0; k < n; k++) {
      BlockMap.Match match = map.verify(first + k, blocks.asSlice((long) k * BLOCK, BLOCK));
      // A store without copies forces each block before its index refers to the block.
      if (match == BlockMap.Match.NO || (match == BlockMap.Match.UNPROVEN && store.hasCopies())) {
        return k;
      }
    }
    return n;
  }

  /** Starts a recovery with the local copy, which has been read into the given memory. */
  private static BlockRecovery beginRecovery(
      BlockMap map, int first, Segment segment, MemorySegment into) throws IOException {
    int at = BlockMap.blockOf(map.location(first));
    boolean isComplete = segment.isKnownToHold(at, into.byteSize());
    if (isComplete) {
      segment.read(at, into); // the backfill may have completed since the first read
    }
    BlockRecovery recovery = new BlockRecovery(map, first, into);
    recovery.addLocal(isComplete);
    return recovery;
  }

  /**
   * Reads a range from the other members until the recovery has all its blocks.
   *
   * @return the state of the other copies, which matters if blocks are still missing
   */
  private static Others askCopies(BlockRecovery recovery, Segment segment, int at, long bytes) {
    Others others = Others.ALL_BAD;
    List<BlockFile.Copy> copies = segment.copies(); // once: members may change meanwhile
    if (!copies.isEmpty()) {
      try (FetchBuffer buffer = FetchBuffer.take()) {
        MemorySegment other = buffer.zeros(bytes);
        for (int i = 0; i < copies.size() && !recovery.isDone(); i++) {
          try {
            boolean isComplete = Segment.readCopy(copies.get(i), at, other);
            recovery.addRemote(other, isComplete);
          } catch (CopyAwayException e) {
            Others now = e.isGivenUp() ? Others.GIVEN_UP : Others.AWAY;
            others = now.compareTo(others) > 0 ? now : others;
          } catch (IOException e) {
            LOG.debug("segment={} event=copy-bad cause={}", segment.name(), e.getMessage());
          }
        }
      }
    }
    recovery.settleZeros(copies.size());
    return others;
  }

  private void readInline(long object, BlockMap map, int block, MemorySegment into)
      throws StoreFailure {
    Optional<byte[]> bytes = map.inlineBytes(block);
    if (bytes.isEmpty()) {
      throw damagedInline(object, block, "is missing in the index");
    }
    if (checksum(bytes.get()) != map.checksum(block)) {
      throw damagedInline(object, block, "fails its checksum");
    }
    int length = bytes.get().length;
    MemorySegment.copy(bytes.get(), 0, into, ValueLayout.JAVA_BYTE, 0, length);
    into.asSlice(length).fill((byte) 0);
  }

  private StoreFailure damagedInline(long object, int block, String how) {
    return damaged(object, "inline-block=" + block, how);
  }

  private StoreFailure damaged(long object, long first, Damage damage) throws StoreFailure {
    return damaged(object, place(first + damage.block()), damage.how());
  }

  /** Describes an object for the log. */
  String name(long object) {
    return "file=" + file + " object=" + object + " osd=" + store.osd();
  }

  /** Describes a disk location for the log. */
  String place(long location) throws StoreFailure {
    return "segment="
        + store.segments().of(BlockMap.segmentOf(location)).name()
        + " offset="
        + (long) BlockMap.blockOf(location) * BLOCK;
  }

  private StoreFailure damaged(long object, String part, String how) {
    store.faults().tellOfDamage(file, name(object), part, how);
    return StoreFailure.damage(
        "object " + object + " of file " + file + " on OSD " + store.osd() + " " + how);
  }

  /**
   * Writes data to newly allocated blocks.
   *
   * @return the extent, which covers only a prefix if the data does not fit contiguously
   * @throws StoreFailure ENOSPC or EIO; nothing is allocated then
   */
  Segments.Extent append(MemorySegment data) throws StoreFailure {
    store.used();
    Segments.Extent e = store.segments().allocate((int) (data.byteSize() / BLOCK));
    try {
      e.segment().write(e.firstBlock(), data.asSlice(0, (long) e.blocks() * BLOCK));
      return e;
    } catch (IOException failure) {
      store.segments().free(e.run());
      throw failed(e.segment(), failure);
    }
  }

  /**
   * Overwrites blocks in place.
   *
   * @throws StoreFailure EIO, which leaves their data undefined
   */
  void overwrite(long location, MemorySegment data) throws StoreFailure {
    Segment segment = store.segments().of(BlockMap.segmentOf(location));
    try {
      segment.write(BlockMap.blockOf(location), data);
    } catch (IOException failure) {
      throw failed(segment, failure);
    }
  }

  private StoreFailure failed(Segment segment, IOException e) {
    String what = "write to " + segment.name() + " failed: " + e.getMessage();
    Errno errno = StoreFailure.errnoOf(e);
    if (errno == Errno.EIO) {
      store.faults().tell(segment.name(), what);
    }
    return new StoreFailure(errno, what, e);
  }
}
