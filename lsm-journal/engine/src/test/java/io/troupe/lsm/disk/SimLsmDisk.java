package io.troupe.lsm.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/**
 * An in-memory disk with worst-case crash behaviour. After power loss, each 512-byte sector of an
 * unsynced write, and each unsynced directory change, survives independently. Power loss and I/O
 * errors are injected by operation number. Deterministic for a given seed.
 */
public final class SimLsmDisk implements Disk {

  private static final int SECTOR = 512;
  private static final int PARTS = 8;

  /** Thrown by every operation after power loss. */
  public static final class PowerLoss extends IOException {
    PowerLoss() {
      super("the power is gone");
    }
  }

  /**
   * Selects syncs that are acknowledged but skipped. The crash test must detect each such mutation.
   */
  public enum SyncMode {
    HONEST,
    NOT_THE_LOG,
    NOT_THE_TABLES,
    NOT_THE_MANIFEST,
    NOT_CURRENT,
    NOT_THE_DIRECTORY;

    private boolean skips(String name) {
      return switch (this) {
        case HONEST, NOT_THE_DIRECTORY -> false;
        case NOT_THE_LOG -> name.startsWith("wal-");
        case NOT_THE_TABLES -> name.endsWith(".sst");
        case NOT_THE_MANIFEST -> name.startsWith("manifest-");
        case NOT_CURRENT -> name.startsWith("CURRENT");
      };
    }
  }

  private record Write(int offset, byte[] bytes) {}

  private static final class FileContent {
    byte[] current = new byte[0];
    int size;
    int reserved;
    long counted; // guarded by the machine's lock
    byte[] durable = new byte[0];
    final List<Write> unsynced = new ArrayList<>();
    boolean truncated;

    void put(int offset, byte[] bytes) {
      int end = offset + bytes.length;
      if (end > current.length) {
        current = Arrays.copyOf(current, Math.max(end, 2 * current.length));
      }
      unsynced.add(new Write(offset, bytes));
      System.arraycopy(bytes, 0, current, offset, bytes.length);
      size = Math.max(size, end);
    }

    int allocatedBytes() {
      return Math.max(size, reserved);
    }

    void sync() {
      if (truncated) {
        durable = Arrays.copyOf(current, size);
        truncated = false;
      } else {
        if (durable.length != size) {
          durable = Arrays.copyOf(durable, size);
        }
        unsynced.forEach(
            write ->
                System.arraycopy(write.bytes(), 0, durable, write.offset(), write.bytes().length));
      }
      unsynced.clear();
    }
  }

  private interface DirectoryChange {
    void to(Map<String, FileContent> names);
  }

  private final Random random;
  // Concurrent, because the machine's other directories read it to compute disk usage.
  private final Map<String, FileContent> names = new ConcurrentSkipListMap<>();
  private final Map<String, FileContent> durableNames = new TreeMap<>();
  private final List<DirectoryChange> unsyncedChanges = new ArrayList<>();
  private SyncMode sync = SyncMode.HONEST;
  private final Machine machine;
  private boolean locked;
  private boolean failLog;
  private boolean reserves = true;

  /** The state shared by the directories of one machine. */
  private static final class Machine {
    final List<SimLsmDisk> directories = new CopyOnWriteArrayList<>();
    volatile long totalBytes;
    long counts;
    long operations;
    long lossAt = Long.MAX_VALUE;
    long failAt = Long.MAX_VALUE;
    boolean gone;
  }

  public SimLsmDisk(long seed, long totalBytes) {
    this(seed, new Machine());
    machine.totalBytes = totalBytes;
  }

  private SimLsmDisk(long seed, Machine machine) {
    this.random = new Random(seed);
    this.machine = machine;
    machine.directories.add(this);
  }

  /** Creates another directory that shares this one's power supply and capacity. */
  public synchronized SimLsmDisk directory() {
    return new SimLsmDisk(random.nextLong(), machine).syncing(sync);
  }

  /** Changes the capacity. */
  public void resize(long totalBytes) {
    machine.totalBytes = totalBytes;
  }

  /** Injects power loss during the given operation (write, sync or directory change). */
  public synchronized SimLsmDisk losePowerAt(long operation) {
    machine.lossAt = operation;
    return this;
  }

  /**
   * Injects an I/O error into the given operation. As on Linux, a failed sync marks its pages
   * clean: the next sync succeeds, but the data may exist only in the page cache.
   */
  public synchronized SimLsmDisk failAt(long operation) {
    machine.failAt = operation;
    return this;
  }

  /** Fails the next sync of a log segment, regardless of concurrent operations on other files. */
  public synchronized SimLsmDisk failNextSyncOfTheLog() {
    failLog = true;
    return this;
  }

  /** Simulates a file system without fallocate. */
  public synchronized SimLsmDisk withoutPreallocation() {
    reserves = false;
    return this;
  }

  public synchronized SimLsmDisk syncing(SyncMode how) {
    sync = how;
    return this;
  }

  public synchronized long operations() {
    return machine.operations;
  }

  /** Whether the power failed. */
  public synchronized boolean isDead() {
    return machine.gone;
  }

  /** Whether the injected I/O error has occurred. */
  public synchronized boolean hasFailed() {
    return machine.operations > machine.failAt;
  }

  /** Cuts the power and returns the disk's state after the reboot. */
  public synchronized SimLsmDisk afterPowerLoss() {
    machine.gone = true;
    var next = new SimLsmDisk(random.nextLong(), machine.totalBytes);
    Map<String, FileContent> found = new TreeMap<>(durableNames);
    // Vary the survival probability: a fair coin would almost never keep or drop nearly all
    // changes.
    int parts = 1 + random.nextInt(PARTS);
    int kept = random.nextInt(parts + 1);
    for (DirectoryChange change : unsyncedChanges) {
      if (random.nextInt(parts) < kept) {
        change.to(found);
      }
    }
    Map<FileContent, FileContent> survived = new HashMap<>();
    found.forEach(
        (name, content) -> next.names.put(name, survived.computeIfAbsent(content, this::survivor)));
    next.durableNames.putAll(next.names);
    return next;
  }

  /** Returns the disk's state after a process crash, with the page cache intact. */
  public synchronized SimLsmDisk afterKill() {
    machine.gone = true;
    var next = new SimLsmDisk(random.nextLong(), machine.totalBytes);
    next.names.putAll(names);
    next.durableNames.putAll(durableNames);
    next.unsyncedChanges.addAll(unsyncedChanges);
    return next;
  }

  /** Silently flips a bit of a file. */
  public synchronized void corrupt(String name, int offset) {
    FileContent content = content(name);
    content.current[offset] ^= 0x10;
    content.durable[offset] ^= 0x10;
  }

  /** Whether a file with the given name prefix has unsynced writes. */
  public synchronized boolean hasUnsynced(String prefix) {
    return names.entrySet().stream()
        .anyMatch(e -> e.getKey().startsWith(prefix) && !e.getValue().unsynced.isEmpty());
  }

  /** The bytes of a file. */
  public synchronized byte[] bytes(String name) {
    FileContent content = content(name);
    return Arrays.copyOf(content.current, content.size);
  }

  @Override
  public synchronized DiskFile create(String name) throws IOException {
    beginOperation();
    if (names.containsKey(name)) {
      throw new IOException(name + " exists");
    }
    var content = new FileContent();
    change(all -> all.put(name, content));
    return new SimFile(content);
  }

  @Override
  public synchronized DiskFile open(String name) throws IOException {
    checkPowered();
    if (!names.containsKey(name)) {
      throw new IOException("no file " + name);
    }
    return new SimFile(content(name));
  }

  @Override
  public synchronized void rename(String from, String to) throws IOException {
    beginOperation();
    FileContent content = content(from);
    change(
        all -> {
          // drop the file's only name, whichever survived
          all.values().removeIf(moved -> moved == content);
          all.put(to, content);
        });
  }

  @Override
  public synchronized void delete(String name) throws IOException {
    beginOperation();
    change(all -> all.remove(name));
  }

  @Override
  public synchronized List<String> list() throws IOException {
    checkPowered();
    return List.copyOf(names.keySet());
  }

  @Override
  public synchronized void sync() throws IOException {
    beginOperation();
    if (sync == SyncMode.NOT_THE_DIRECTORY) {
      return;
    }
    unsyncedChanges.forEach(change -> change.to(durableNames));
    unsyncedChanges.clear();
  }

  @Override
  public synchronized boolean link(String name, Disk target) throws IOException {
    if (!(target instanceof SimLsmDisk other) || other.machine != machine) {
      return false;
    }
    beginOperation();
    FileContent content = content(name);
    if (other.names.containsKey(name)) {
      throw new IOException(name + " exists");
    }
    other.change(all -> all.put(name, content));
    return true;
  }

  @Override
  public synchronized long freeBytes() throws IOException {
    checkPowered();
    return machine.totalBytes - used();
  }

  @Override
  public synchronized long totalBytes() throws IOException {
    checkPowered();
    return machine.totalBytes;
  }

  @Override
  public synchronized Closeable lock() throws IOException {
    checkPowered();
    if (locked) {
      throw new IOException("open already");
    }
    locked = true;
    return () -> locked = false;
  }

  private long used() {
    synchronized (machine) {
      long count = ++machine.counts;
      long sum = 0;
      for (SimLsmDisk directory : machine.directories) {
        for (FileContent content : directory.names.values()) {
          if (content.counted != count) { // count hard links once
            content.counted = count;
            sum += content.allocatedBytes();
          }
        }
      }
      return sum;
    }
  }

  private FileContent content(String name) {
    FileContent content = names.get(name);
    if (content == null) {
      throw new IllegalArgumentException("no file " + name);
    }
    return content;
  }

  private void change(DirectoryChange change) {
    change.to(names);
    unsyncedChanges.add(change);
  }

  private void checkPowered() throws IOException {
    if (machine.gone) {
      throw new PowerLoss();
    }
  }

  /**
   * Counts an operation and injects its fault, if any. Returns true on power loss; the caller
   * decides whether the operation still reaches the page cache.
   */
  private boolean beginOperation() throws IOException {
    checkPowered();
    long number = machine.operations++;
    if (number == machine.lossAt) {
      machine.gone = true;
      return true;
    }
    if (number == machine.failAt) {
      throw new IOException("injected failure of operation " + number);
    }
    return false;
  }

  /**
   * Returns a file's contents after power loss: the durable bytes plus random sectors of unsynced
   * writes.
   */
  private FileContent survivor(FileContent content) {
    var survivor = new FileContent();
    byte[] bytes = content.durable.clone();
    for (Write write : content.unsynced) {
      for (int at = write.offset(); at < write.offset() + write.bytes().length; ) {
        int end = Math.min((at / SECTOR + 1) * SECTOR, write.offset() + write.bytes().length);
        if (random.nextInt(3) > 0) {
          if (end > bytes.length) {
            bytes = Arrays.copyOf(bytes, end);
          }
          System.arraycopy(write.bytes(), at - write.offset(), bytes, at, end - at);
        }
        at = end;
      }
    }
    survivor.current = bytes;
    survivor.size = bytes.length;
    survivor.durable = bytes.clone();
    return survivor;
  }

  private final class SimFile implements DiskFile {
    private final FileContent content;

    SimFile(FileContent content) {
      this.content = content;
    }

    @Override
    public void write(long offset, ByteBuffer source) throws IOException {
      synchronized (SimLsmDisk.this) {
        boolean last = beginOperation();
        byte[] bytes = new byte[source.remaining()];
        source.get(bytes);
        long grows = Math.max(0, offset + bytes.length - content.allocatedBytes());
        if (grows > 0 && used() + grows > machine.totalBytes) {
          content.put((int) offset, Arrays.copyOf(bytes, bytes.length / 2));
          throw new NoSpaceException("the simulated disk is full");
        }
        content.put((int) offset, bytes);
        if (last) {
          throw new PowerLoss();
        }
      }
    }

    @Override
    public boolean reserve(long bytes) throws IOException {
      synchronized (SimLsmDisk.this) {
        boolean last = beginOperation();
        if (!reserves) {
          return false;
        }
        if (used() + bytes - content.allocatedBytes() > machine.totalBytes) {
          throw new NoSpaceException("the simulated disk is full");
        }
        content.reserved = Math.max(content.reserved, (int) bytes);
        if (last) {
          throw new PowerLoss();
        }
        return true;
      }
    }

    @Override
    public int read(long offset, ByteBuffer target) throws IOException {
      synchronized (SimLsmDisk.this) {
        checkPowered();
        int length = Math.max(0, Math.min(target.remaining(), content.size - (int) offset));
        target.put(content.current, (int) offset, length);
        return length;
      }
    }

    @Override
    public void force() throws IOException {
      synchronized (SimLsmDisk.this) {
        checkPowered();
        boolean last;
        try {
          last = beginOperation();
        } catch (IOException e) {
          markCleanAfterFailedSync();
          throw e;
        }
        if (last) {
          throw new PowerLoss();
        }
        if (failLog && isNamed(name -> name.startsWith("wal-"))) {
          failLog = false;
          markCleanAfterFailedSync();
          throw new IOException("injected failure of a sync of the log");
        }
        if (sync == SyncMode.HONEST || !isNamed(sync::skips)) {
          content.sync();
        }
      }
    }

    /**
     * Marks the unsynced writes clean. They stay readable until power loss, but no later sync
     * writes them.
     */
    private void markCleanAfterFailedSync() {
      content.durable = survivor(content).durable;
      content.unsynced.clear();
    }

    private boolean isNamed(Predicate<String> test) {
      return names.entrySet().stream()
          .anyMatch(e -> e.getValue() == content && test.test(e.getKey()));
    }

    @Override
    public long size() throws IOException {
      synchronized (SimLsmDisk.this) {
        checkPowered();
        return content.size;
      }
    }

    @Override
    public void truncate(long size) throws IOException {
      synchronized (SimLsmDisk.this) {
        if (beginOperation()) {
          throw new PowerLoss();
        }
        Arrays.fill(content.current, (int) size, content.size, (byte) 0);
        content.truncated = true;
        content.reserved = Math.min(content.reserved, (int) size);
        content.size = (int) size;
      }
    }

    @Override
    public void close() {}
  }
}
