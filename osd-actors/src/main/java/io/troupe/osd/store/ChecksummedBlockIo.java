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
record ChecksummedBlockIo(ObjectStore store, FileId file) {
  private static final Logger LOG = LoggerFactory.getLogger(ChecksummedBlockIo.class);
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
   * @throws ObjectStoreException EIO if a block cannot be read or does not verify
   */
  void read(long object, BlockMap map, int first, int blocks, MemorySegment into)
      throws ObjectStoreException {
    store.recordActivity();
    for (int i = 0; i < blocks; ) {
      int block = first + i;
      if (map.isHole(block)) {
        map.requireNoPossibleLoss();
        into.asSlice((long) i * BLOCK, BLOCK).fill((byte) 0);
        i++;
        continue;
      }
      if (map.isLost(block)) {
        map.requireNoPossibleLoss();
        throw new ObjectStoreException(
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
        throw damage.get().otherReplicaState() == OtherReplicaState.ALL_BAD
            ? damaged(object, map.location(block), damage.get())
            : replicaUnreachable(object, damage.get());
      }
      i += n;
    }
  }

  /** The state of the other replicas of a locally bad block. Later constants take precedence. */
  enum OtherReplicaState {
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
  record Damage(int block, String cause, OtherReplicaState otherReplicaState) {}

  /** Returns EBUSY, because a retry may reach a good replica. */
  private ObjectStoreException replicaUnreachable(long object, Damage damage) {
    return new ObjectStoreException(
        Errno.EBUSY,
        "object "
            + object
            + " of file "
            + file
            + " "
            + damage.cause()
            + " here, and another replica is unreachable");
  }

  /**
   * Reads contiguous blocks of a segment. Damage on all replicas is returned, not logged.
   *
   * @param into its size determines the number of blocks
   */
  private Optional<Damage> readStored(long object, BlockMap map, int first, MemorySegment into)
      throws ObjectStoreException {
    long location = map.location(first);
    DataSegment segment = store.segments().of(BlockMap.segmentOf(location));
    int bad = 0;
    String cause = "fails its checksum";
    Optional<ReplicaBlockAssembler> local = Optional.empty();
    try {
      segment.read(BlockMap.blockOf(location), into);
      bad = firstBad(map, first, into);
      if (bad * (long) BLOCK == into.byteSize()) {
        return Optional.empty();
      }
      local = Optional.of(beginRecovery(map, first, segment, into));
    } catch (IOException e) {
      cause = "cannot be read: " + e.getMessage();
    }
    ReplicaBlockAssembler recovery =
        local.orElseGet(() -> new ReplicaBlockAssembler(map, first, into));
    OtherReplicaState otherReplicaState =
        readFromReplicas(recovery, segment, BlockMap.blockOf(location), into.byteSize());
    if (!recovery.isDone()) {
      return Optional.of(new Damage(bad, cause, otherReplicaState));
    }
    if (!recovery.needsRepair()) {
      return Optional.empty();
    }
    try {
      segment.repair(BlockMap.blockOf(location), into);
      reportRepair(object, location + bad, cause);
    } catch (IOException e) {
      LOG.debug("segment={} event=not-mended cause={}", segment.name(), e.getMessage());
    }
    return Optional.empty();
  }

  /** Reports a repair, unless this node may simply not have received the block yet. */
  private void reportRepair(long object, long location, String cause) throws ObjectStoreException {
    if (store.isComplete()) {
      store.repaired(1);
      store.faults().reportRepair(name(object), describeLocation(location), cause);
    }
  }

  /** The index of the first block that does not verify, or the number of blocks if all do. */
  private int firstBad(BlockMap map, int first, MemorySegment blocks) {
    int n = (int) (blocks.byteSize() / BLOCK);
    for (int k = 0; k < n; k++) {
      BlockMap.Match match = map.verify(first + k, blocks.asSlice((long) k * BLOCK, BLOCK));
      // A store without copies forces each block before its index refers to the block.
      if (match == BlockMap.Match.NO
          || (match == BlockMap.Match.UNPROVEN && store.isReplicated())) {
        return k;
      }
    }
    return n;
  }

  /** Starts a recovery with the local copy, which has been read into the given memory. */
  private static ReplicaBlockAssembler beginRecovery(
      BlockMap map, int first, DataSegment segment, MemorySegment into) throws IOException {
    int at = BlockMap.blockOf(map.location(first));
    boolean isComplete = segment.isKnownToHold(at, into.byteSize());
    if (isComplete) {
      segment.read(at, into); // the backfill may have completed since the first read
    }
    ReplicaBlockAssembler recovery = new ReplicaBlockAssembler(map, first, into);
    recovery.addLocal(isComplete);
    return recovery;
  }

  /**
   * Reads a range from the other members until the recovery has all its blocks.
   *
   * @return the state of the other copies, which matters if blocks are still missing
   */
  private static OtherReplicaState readFromReplicas(
      ReplicaBlockAssembler recovery, DataSegment segment, int at, long bytes) {
    OtherReplicaState otherReplicaState = OtherReplicaState.ALL_BAD;
    List<SegmentFileHandle.RemoteReplica> copies =
        segment.copies(); // once: members may change meanwhile
    if (!copies.isEmpty()) {
      try (PeerReadBuffer buffer = PeerReadBuffer.take()) {
        MemorySegment other = buffer.zeros(bytes);
        for (int i = 0; i < copies.size() && !recovery.isDone(); i++) {
          try {
            boolean isComplete = DataSegment.readCopy(copies.get(i), at, other);
            recovery.addRemote(other, isComplete);
          } catch (ReplicaUnreachableException e) {
            OtherReplicaState now =
                e.isDeclaredLost() ? OtherReplicaState.GIVEN_UP : OtherReplicaState.AWAY;
            otherReplicaState = now.compareTo(otherReplicaState) > 0 ? now : otherReplicaState;
          } catch (IOException e) {
            LOG.debug("segment={} event=copy-bad cause={}", segment.name(), e.getMessage());
          }
        }
      }
    }
    recovery.settleZeros(copies.size());
    return otherReplicaState;
  }

  private void readInline(long object, BlockMap map, int block, MemorySegment into)
      throws ObjectStoreException {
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

  private ObjectStoreException damagedInline(long object, int block, String cause) {
    return damaged(object, "inline-block=" + block, cause);
  }

  private ObjectStoreException damaged(long object, long first, Damage damage)
      throws ObjectStoreException {
    return damaged(object, describeLocation(first + damage.block()), damage.cause());
  }

  /** Describes an object for the log. */
  String name(long object) {
    return "file=" + file + " object=" + object + " osd=" + store.osd();
  }

  /** Describes a disk location for the log. */
  String describeLocation(long location) throws ObjectStoreException {
    return "segment="
        + store.segments().of(BlockMap.segmentOf(location)).name()
        + " offset="
        + (long) BlockMap.blockOf(location) * BLOCK;
  }

  private ObjectStoreException damaged(long object, String part, String cause) {
    store.faults().reportDamage(file, name(object), part, cause);
    return ObjectStoreException.damage(
        "object " + object + " of file " + file + " on OSD " + store.osd() + " " + cause);
  }

  /**
   * Writes data to newly allocated blocks.
   *
   * @return the extent, which covers only a prefix if the data does not fit contiguously
   * @throws ObjectStoreException ENOSPC or EIO; nothing is allocated then
   */
  SegmentBlockAllocator.Extent append(MemorySegment data, boolean mayUseReserve)
      throws ObjectStoreException {
    store.recordActivity();
    store.space().claim(data.byteSize(), mayUseReserve);
    SegmentBlockAllocator.Extent e = store.segments().allocate((int) (data.byteSize() / BLOCK));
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
   * @throws ObjectStoreException EIO, which leaves their data undefined
   */
  void overwrite(long location, MemorySegment data) throws ObjectStoreException {
    DataSegment segment = store.segments().of(BlockMap.segmentOf(location));
    try {
      segment.write(BlockMap.blockOf(location), data);
    } catch (IOException failure) {
      throw failed(segment, failure);
    }
  }

  private ObjectStoreException failed(DataSegment segment, IOException e) {
    String what = "write to " + segment.name() + " failed: " + e.getMessage();
    Errno errno = ObjectStoreException.errnoOf(e);
    if (errno == Errno.EIO) {
      store.faults().reportFault(segment.name(), what);
    }
    return new ObjectStoreException(errno, what, e);
  }
}
