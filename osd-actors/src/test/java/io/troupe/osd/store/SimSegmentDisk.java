package io.troupe.osd.store;

import io.troupe.lsm.disk.NoSpaceException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An in-memory disk with worst-case crash behaviour. After a power loss, any subset of the 512-byte
 * sectors of unforced writes survives. A failed force drops the dirty data, as Linux does, and the
 * next one succeeds. Faults are scheduled by counting operations (changes and forces).
 * Deterministic for a given seed.
 */
public final class SimSegmentDisk implements SegmentDisk {
  private static final int SECTOR = 512;
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final long TOTAL_BYTES = 1L << 30;

  /** A fault to inject. */
  public enum Fault {
    NONE,
    POWER_LOSS,
    IO_ERROR,
    NO_SPACE
  }

  private record Write(int offset, byte[] bytes) {}

  private static final class FileImage {
    byte[] current = new byte[0];
    byte[] durable = new byte[0];
    List<Write> unforced = new ArrayList<>();

    /**
     * Whether a failed force has dropped writes, so that the cache has data that will never be
     * durable.
     */
    boolean hasFailed;

    /** Blocks that take space. */
    BitSet allocated = new BitSet();

    /** The blocks that were holes at the last sync. */
    final BitSet syncedHoles = new BitSet();

    /**
     * Allocates all durable blocks, except the holes that a sync of the original has made durable.
     */
    void allocateLike(FileImage original) {
      syncedHoles.or(original.syncedHoles);
      syncedHoles.andNot(original.allocated);
      allocated.set(0, Math.ceilDiv(current.length, BLOCK));
      allocated.andNot(syncedHoles);
    }

    void put(int offset, byte[] bytes) {
      if (offset + bytes.length > current.length) {
        current = Arrays.copyOf(current, offset + bytes.length);
      }
      System.arraycopy(bytes, 0, current, offset, bytes.length);
      unforced.add(new Write(offset, bytes));
    }
  }

  private final AtomicInteger punches = new AtomicInteger();
  private final Random random;
  private TreeMap<Integer, FileImage> files = new TreeMap<>();
  private final Map<String, byte[]> notes = new HashMap<>();
  private long freeBytes = TOTAL_BYTES;

  /** Nothing more can be written, not even a note. */
  private boolean isFull;

  /** Whether forces succeed without syncing. */
  private boolean skipsSyncs;

  /** Deleted segments, which a power loss may bring back. */
  private final TreeMap<Integer, FileImage> deleted = new TreeMap<>();

  private long operations;
  private int forces;
  private int listings;
  private long faultAt = -1;
  private Fault fault = Fault.NONE;
  private Optional<IOException> nextNoteRefusal = Optional.empty();
  private boolean refusesStartRecord;
  private volatile boolean failsReads;
  private boolean dead;
  private volatile Runnable duringForce = () -> {};

  public SimSegmentDisk(long seed) {
    random = new Random(seed);
  }

  /** Injects a fault after the given number of operations. */
  public synchronized void inject(Fault what, int after) {
    fault = what;
    faultAt = operations + after;
  }

  /** Fails the next write of a note as a set's log does: with the cause wrapped. */
  synchronized void refuseNextNote(Exception cause) {
    nextNoteRefusal = Optional.of(new IOException("no note", new CompletionException(cause)));
  }

  /** Whether the disk has no space for the note of {@link StoreStartCounter}. */
  synchronized void refuseStartRecord(boolean refuses) {
    refusesStartRecord = refuses;
  }

  /** Sets the free space that the disk reports. */
  public synchronized void setFreeBytes(long bytes) {
    freeBytes = bytes;
  }

  synchronized void setFull(boolean is) {
    isFull = is;
  }

  synchronized void skipSyncs() {
    skipsSyncs = true;
  }

  public void failReads(boolean fail) {
    failsReads = fail;
  }

  /** Runs while a force is in flight, as if the disk hung. */
  void duringForce(Runnable action) {
    duringForce = action;
  }

  synchronized boolean isDead() {
    return dead;
  }

  synchronized void losePower() {
    dead = true;
  }

  /** The number of holes that were punched so far. */
  public int punches() {
    return punches.get();
  }

  public synchronized long allocatedBlocks() {
    return files.values().stream().mapToLong(c -> c.allocated.cardinality()).sum();
  }

  /**
   * Returns a block as every power loss would leave it; empty if it has changes that are not
   * synced. Holes are zeros.
   */
  synchronized Optional<MemorySegment> stableBlock(int id, int block) {
    FileImage image = Objects.requireNonNullElseGet(files.get(id), FileImage::new);
    MemorySegment durable = blockOf(image.durable, block);
    return image.unforced.isEmpty() || durable.mismatch(blockOf(image.current, block)) < 0
        ? Optional.of(durable)
        : Optional.empty();
  }

  private static MemorySegment blockOf(byte[] bytes, int block) {
    int at = Math.min(block * BLOCK, bytes.length);
    return at + BLOCK <= bytes.length
        ? MemorySegment.ofArray(bytes).asSlice(at, BLOCK)
        : MemorySegment.ofArray(Arrays.copyOfRange(bytes, at, at + BLOCK));
  }

  /** Silently changes a bit on the disk, if that part of the file is durable. */
  public synchronized void flipBit(int id, int offset) {
    FileImage image = files.get(id);
    if (image != null && offset < image.durable.length) {
      image.durable[offset] ^= 1;
      image.current[offset] ^= 1;
    }
  }

  /** Silently changes some bytes. Unlike a write, this allocates no space. */
  synchronized void corrupt(int id, long offset, byte[] bytes) {
    Objects.requireNonNull(files.get(id)).put((int) offset, bytes);
  }

  synchronized int forces() {
    return forces;
  }

  synchronized int listings() {
    return listings;
  }

  synchronized int segments() {
    return files.size();
  }

  /** The disk as the next start finds it. */
  synchronized SimSegmentDisk afterPowerLoss() {
    dead = true;
    SimSegmentDisk next = next();
    deleted.forEach(
        (id, c) -> {
          if (random.nextBoolean()) {
            files.putIfAbsent(id, c);
          }
        });
    files.forEach(
        (id, c) -> {
          FileImage survivor = new FileImage();
          survivor.current = survived(c);
          survivor.durable = survivor.current.clone();
          survivor.allocateLike(c);
          next.files.put(id, survivor);
        });
    return next;
  }

  /** The disk as the next start finds it when only the process ended. */
  synchronized SimSegmentDisk afterKill() {
    dead = true;
    SimSegmentDisk next = next();
    next.files = files;
    return next;
  }

  /** Returns an independent copy of the durable state. */
  synchronized SimSegmentDisk backup() {
    SimSegmentDisk backup = next();
    files.forEach(
        (id, c) -> {
          FileImage kept = new FileImage();
          kept.current = c.durable.clone();
          kept.durable = c.durable.clone();
          kept.allocateLike(c);
          backup.files.put(id, kept);
        });
    return backup;
  }

  private SimSegmentDisk next() {
    SimSegmentDisk next = new SimSegmentDisk(random.nextLong());
    next.notes.putAll(notes);
    next.skipsSyncs = skipsSyncs;
    return next;
  }

  /**
   * Returns the durable bytes plus the unforced writes, without those that a failed force dropped.
   *
   * @param keeps whether the durable bytes must stay unchanged
   */
  private static byte[] written(FileImage c, boolean keeps) {
    int length = Math.max(c.durable.length, c.current.length);
    byte[] bytes =
        keeps || length > c.durable.length ? Arrays.copyOf(c.durable, length) : c.durable;
    for (Write w : c.unforced) {
      System.arraycopy(w.bytes(), 0, bytes, w.offset(), w.bytes().length);
    }
    return bytes;
  }

  /** Returns the durable bytes plus random sectors of the unforced writes. */
  private byte[] survived(FileImage c) {
    byte[] bytes = c.durable.clone();
    for (Write w : c.unforced) {
      for (int at = 0; at < w.bytes().length; at += SECTOR) {
        int n = Math.min(SECTOR, w.bytes().length - at);
        if (random.nextInt(3) > 0) {
          int offset = w.offset() + at;
          bytes = offset + n > bytes.length ? Arrays.copyOf(bytes, offset + n) : bytes;
          System.arraycopy(w.bytes(), at, bytes, offset, n);
        }
      }
    }
    return bytes;
  }

  /** Counts an operation and returns its fault. */
  private Fault operation() throws IOException {
    requirePower();
    if (operations++ != faultAt) {
      return Fault.NONE;
    }
    dead = fault == Fault.POWER_LOSS;
    return fault;
  }

  /** As {@link #operation}, for an operation that needs space. */
  private Fault growth() throws IOException {
    Fault f = operation();
    return f == Fault.NONE && isFull ? Fault.NO_SPACE : f;
  }

  private void requirePower() throws IOException {
    if (dead) {
      throw new IOException("the power is gone");
    }
  }

  private static void fail(Fault f) throws IOException {
    switch (f) {
      case NONE -> {}
      case POWER_LOSS -> throw new IOException("the power is gone");
      case IO_ERROR -> throw new IOException("injected");
      case NO_SPACE -> throw new NoSpaceException("injected");
    }
  }

  @Override
  public String name() {
    return "simulated";
  }

  @Override
  public synchronized Optional<byte[]> readNote(String note) throws IOException {
    requirePower();
    return Optional.ofNullable(notes.get(note));
  }

  @Override
  public synchronized void writeNote(String note, byte[] bytes) throws IOException {
    if (refusesStartRecord && note.equals("starts")) {
      fail(Fault.NO_SPACE);
    }
    Optional<IOException> refusal = nextNoteRefusal;
    nextNoteRefusal = Optional.empty();
    if (refusal.isPresent()) {
      throw refusal.get();
    }
    Fault f = growth();
    if (f == Fault.NONE || random.nextBoolean()) {
      notes.put(note, bytes.clone());
    }
    fail(f);
  }

  @Override
  public synchronized void removeNote(String note) throws IOException {
    requirePower();
    notes.remove(note);
  }

  @Override
  public synchronized List<Integer> list() throws IOException {
    requirePower();
    listings++;
    return List.copyOf(files.keySet());
  }

  @Override
  public synchronized boolean has(int id) throws IOException {
    requirePower();
    return files.containsKey(id);
  }

  @Override
  public synchronized SegmentFileHandle create(int id) throws IOException {
    Fault f = operation();
    if (files.containsKey(id)) {
      throw new IOException("segment " + id + " exists");
    }
    if (f == Fault.NONE || random.nextBoolean()) {
      files.put(id, new FileImage());
    }
    fail(f);
    return open(id);
  }

  @Override
  public synchronized SegmentFileHandle open(int id) throws IOException {
    requirePower();
    FileImage c = files.get(id);
    if (c == null) {
      throw new IOException("no segment " + id);
    }
    return new SimSegmentFile(id, c);
  }

  @Override
  public synchronized Optional<SegmentFileHandle> find(int id) throws IOException {
    return has(id) ? Optional.of(open(id)) : Optional.empty();
  }

  @Override
  public synchronized void delete(int id) throws IOException {
    fail(operation());
    FileImage c = files.remove(id);
    if (c != null) {
      deleted.put(id, c);
    }
  }

  @Override
  public synchronized long freeBytes() {
    return freeBytes;
  }

  @Override
  public long totalBytes() {
    return TOTAL_BYTES;
  }

  private final class SimSegmentFile implements SegmentFileHandle {
    private final int id;
    private final FileImage fileImage;

    SimSegmentFile(int id, FileImage fileImage) {
      this.id = id;
      this.fileImage = fileImage;
    }

    @Override
    public String name() {
      return "segment " + id;
    }

    @Override
    public void write(long offset, ByteBuffer from) throws IOException {
      synchronized (SimSegmentDisk.this) {
        boolean isOverwrite =
            offset + from.remaining() <= fileImage.current.length
                && fileImage.allocated.nextClearBit((int) (offset / BLOCK)) * (long) BLOCK
                    >= offset + from.remaining();
        Fault f = isOverwrite ? operation() : growth();
        byte[] bytes = new byte[from.remaining()];
        from.get(bytes);
        if (f != Fault.NONE) {
          bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length / SECTOR + 1) * SECTOR);
        }
        fileImage.put((int) offset, bytes);
        int first = (int) (offset / BLOCK);
        fileImage.allocated.set(first, first + Math.ceilDiv(bytes.length, BLOCK));
        fail(f);
      }
    }

    @Override
    public void read(long offset, ByteBuffer into) throws IOException {
      if (failsReads) {
        throw new IOException("the disk is offline");
      }
      synchronized (SimSegmentDisk.this) {
        requirePower();
        int n = Math.clamp(fileImage.current.length - offset, 0, into.remaining());
        into.put(fileImage.current, (int) Math.min(offset, fileImage.current.length), n);
        into.put(new byte[into.remaining()]);
      }
    }

    /** Evicts the cached data that a failed force has dropped. */
    @Override
    public void readFromDisk(long offset, ByteBuffer into) throws IOException {
      synchronized (SimSegmentDisk.this) {
        int from = (int) Math.min(offset, fileImage.current.length);
        int end = (int) Math.min(offset + into.remaining(), fileImage.current.length);
        if (fileImage.hasFailed) {
          System.arraycopy(written(fileImage, true), from, fileImage.current, from, end - from);
        }
        read(offset, into);
      }
    }

    @Override
    public void force() throws IOException {
      duringForce.run();
      synchronized (SimSegmentDisk.this) {
        forces++;
        Fault f = operation();
        if (skipsSyncs) {
          return;
        }
        fileImage.durable = f == Fault.NONE ? written(fileImage, false) : survived(fileImage);
        fileImage.hasFailed |= f != Fault.NONE;
        fileImage.unforced = new ArrayList<>();
        fail(f);
        fileImage.syncedHoles.set(0, Math.ceilDiv(fileImage.current.length, BLOCK));
        fileImage.syncedHoles.andNot(fileImage.allocated);
      }
    }

    /** Does nothing, since unforced writes may become durable at any time. */
    @Override
    public void beginWriteOut(long offset, long length) {}

    @Override
    public void punch(long offset, long length) throws IOException {
      punches.incrementAndGet();
      synchronized (SimSegmentDisk.this) {
        fail(operation());
        int end = (int) Math.min(offset + length, fileImage.current.length);
        if (end > offset) {
          fileImage.put((int) offset, new byte[end - (int) offset]);
        }
        fileImage.allocated.clear((int) (offset / BLOCK), (int) ((offset + length) / BLOCK));
      }
    }

    @Override
    public long sizeBytes() throws IOException {
      synchronized (SimSegmentDisk.this) {
        requirePower();
        return fileImage.current.length;
      }
    }

    @Override
    public void close() {}
  }
}
