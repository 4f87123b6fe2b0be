package io.troupe.osd.store;

import io.troupe.lsm.disk.NoSpaceException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
public final class SimBlockDisk implements BlockDisk {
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

  private static final class Content {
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
  private TreeMap<Integer, Content> files = new TreeMap<>();
  private final Map<String, byte[]> notes = new HashMap<>();
  private long freeBytes = TOTAL_BYTES;

  /** Nothing more can be written, not even a note. */
  private boolean isFull;

  /** Whether forces succeed without syncing. */
  private boolean lies;

  /** Deleted segments, which a power loss may bring back. */
  private final TreeMap<Integer, Content> deleted = new TreeMap<>();

  private long operations;
  private int forces;
  private int listings;
  private long faultAt = -1;
  private Fault fault = Fault.NONE;
  private Optional<IOException> nextNoteRefusal = Optional.empty();
  private volatile boolean failsReads;
  private boolean dead;
  private volatile Runnable duringForce = () -> {};

  public SimBlockDisk(long seed) {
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

  /** Sets the free space that the disk reports. */
  public synchronized void leave(long bytes) {
    freeBytes = bytes;
  }

  synchronized void full(boolean is) {
    isFull = is;
  }

  synchronized void lie() {
    lies = true;
  }

  void failReads(boolean fail) {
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
  synchronized SimBlockDisk afterPowerLoss() {
    dead = true;
    SimBlockDisk next = next();
    deleted.forEach(
        (id, c) -> {
          if (random.nextBoolean()) {
            files.putIfAbsent(id, c);
          }
        });
    files.forEach(
        (id, c) -> {
          Content survivor = new Content();
          survivor.current = survived(c);
          survivor.durable = survivor.current.clone();
          survivor.allocated.set(0, Math.ceilDiv(survivor.current.length, BLOCK));
          next.files.put(id, survivor);
        });
    return next;
  }

  /** The disk as the next start finds it when only the process ended. */
  synchronized SimBlockDisk afterKill() {
    dead = true;
    SimBlockDisk next = next();
    next.files = files;
    return next;
  }

  /** Returns an independent copy of the durable state. */
  synchronized SimBlockDisk backup() {
    SimBlockDisk backup = next();
    files.forEach(
        (id, c) -> {
          Content kept = new Content();
          kept.current = c.durable.clone();
          kept.durable = c.durable.clone();
          kept.allocated.set(0, Math.ceilDiv(kept.current.length, BLOCK));
          backup.files.put(id, kept);
        });
    return backup;
  }

  private SimBlockDisk next() {
    SimBlockDisk next = new SimBlockDisk(random.nextLong());
    next.notes.putAll(notes);
    next.lies = lies;
    return next;
  }

  /**
   * Returns the durable bytes plus the unforced writes, without those that a failed force dropped.
   *
   * @param keeps whether the durable bytes must stay unchanged
   */
  private static byte[] written(Content c, boolean keeps) {
    int length = Math.max(c.durable.length, c.current.length);
    byte[] bytes =
        keeps || length > c.durable.length ? Arrays.copyOf(c.durable, length) : c.durable;
    for (Write w : c.unforced) {
      System.arraycopy(w.bytes(), 0, bytes, w.offset(), w.bytes().length);
    }
    return bytes;
  }

  /** Returns the durable bytes plus random sectors of the unforced writes. */
  private byte[] survived(Content c) {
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
    alive();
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

  private void alive() throws IOException {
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
    alive();
    return Optional.ofNullable(notes.get(note));
  }

  @Override
  public synchronized void writeNote(String note, byte[] bytes) throws IOException {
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
    alive();
    notes.remove(note);
  }

  @Override
  public synchronized List<Integer> list() throws IOException {
    alive();
    listings++;
    return List.copyOf(files.keySet());
  }

  @Override
  public synchronized boolean has(int id) throws IOException {
    alive();
    return files.containsKey(id);
  }

  @Override
  public synchronized BlockFile create(int id) throws IOException {
    Fault f = operation();
    if (files.containsKey(id)) {
      throw new IOException("segment " + id + " exists");
    }
    if (f == Fault.NONE || random.nextBoolean()) {
      files.put(id, new Content());
    }
    fail(f);
    return open(id);
  }

  @Override
  public synchronized BlockFile open(int id) throws IOException {
    alive();
    Content c = files.get(id);
    if (c == null) {
      throw new IOException("no segment " + id);
    }
    return new SimFile(id, c);
  }

  @Override
  public synchronized void delete(int id) throws IOException {
    fail(operation());
    Content c = files.remove(id);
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

  private final class SimFile implements BlockFile {
    private final int id;
    private final Content content;

    SimFile(int id, Content content) {
      this.id = id;
      this.content = content;
    }

    @Override
    public String name() {
      return "segment " + id;
    }

    @Override
    public void write(long offset, ByteBuffer from) throws IOException {
      synchronized (SimBlockDisk.this) {
        boolean isOver =
            offset + from.remaining() <= content.current.length
                && content.allocated.nextClearBit((int) (offset / BLOCK)) * (long) BLOCK
                    >= offset + from.remaining();
        Fault f = isOver ? operation() : growth();
        byte[] bytes = new byte[from.remaining()];
        from.get(bytes);
        if (f != Fault.NONE) {
          bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length / SECTOR + 1) * SECTOR);
        }
        content.put((int) offset, bytes);
        int first = (int) (offset / BLOCK);
        content.allocated.set(first, first + Math.ceilDiv(bytes.length, BLOCK));
        fail(f);
      }
    }

    @Override
    public void read(long offset, ByteBuffer into) throws IOException {
      if (failsReads) {
        throw new IOException("the disk is offline");
      }
      synchronized (SimBlockDisk.this) {
        alive();
        int n = Math.clamp(content.current.length - offset, 0, into.remaining());
        into.put(content.current, (int) Math.min(offset, content.current.length), n);
        into.put(new byte[into.remaining()]);
      }
    }

    /** Evicts the cached data that a failed force has dropped. */
    @Override
    public void readFromDisk(long offset, ByteBuffer into) throws IOException {
      synchronized (SimBlockDisk.this) {
        int from = (int) Math.min(offset, content.current.length);
        int end = (int) Math.min(offset + into.remaining(), content.current.length);
        if (content.hasFailed) {
          System.arraycopy(written(content, true), from, content.current, from, end - from);
        }
        read(offset, into);
      }
    }

    @Override
    public void force() throws IOException {
      duringForce.run();
      synchronized (SimBlockDisk.this) {
        forces++;
        Fault f = operation();
        if (lies) {
          return;
        }
        content.durable = f == Fault.NONE ? written(content, false) : survived(content);
        content.hasFailed |= f != Fault.NONE;
        content.unforced = new ArrayList<>();
        fail(f);
      }
    }

    /** Does nothing, since unforced writes may become durable at any time. */
    @Override
    public void beginWriteOut(long offset, long length) {}

    @Override
    public void punch(long offset, long length) throws IOException {
      punches.incrementAndGet();
      synchronized (SimBlockDisk.this) {
        fail(operation());
        int end = (int) Math.min(offset + length, content.current.length);
        if (end > offset) {
          content.put((int) offset, new byte[end - (int) offset]);
        }
        content.allocated.clear((int) (offset / BLOCK), (int) ((offset + length) / BLOCK));
      }
    }

    @Override
    public long sizeBytes() throws IOException {
      synchronized (SimBlockDisk.this) {
        alive();
        return content.current.length;
      }
    }

    @Override
    public void close() {}
  }
}
