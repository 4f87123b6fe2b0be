package io.troupe.fuse.takeover;

import io.troupe.actors.fs.FileTime;
import io.troupe.gateway.succession.Succession;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The handles that the kernel has, and how far each has written. Thread-safe.
 *
 * <pre>
 *   | 1 | handle | inode | flags | request | truncate epoch + 1 | size | mtime, ns |
 * </pre>
 *
 * <p>Bit 0 of the flags means "for reading and writing". The other bits hold {@link
 * Succession.Written#gaplessFrom} + 1, or 0 if it is unknown.
 */
public final class HandoverHandleTable {
  private static final long KIND = 1;
  private static final int FLAGS = 2;
  private static final int REQUEST = 3;
  private static final int EPOCH = 4;
  private static final int SIZE = 5;
  private static final int MTIME = 6;

  private static final Comparator<Succession.Written> AGE =
      Comparator.comparingInt(Succession.Written::truncateEpoch)
          .thenComparingLong(Succession.Written::sizeBytes)
          .thenComparing(Succession.Written::mtime);

  /**
   * An open handle.
   *
   * @param request the id of the request that opened it, which the kernel may resend
   */
  public record Handle(Succession.Inherited file, boolean readWrite, long request) {}

  private final SharedMemorySlotTable sharedMemorySlotTable;
  private final Map<Long, Integer> byHandle = new HashMap<>();
  private final Map<Long, Set<Integer>> byInode = new HashMap<>();

  HandoverHandleTable(SharedMemorySlotTable sharedMemorySlotTable) {
    this.sharedMemorySlotTable = sharedMemorySlotTable;
    sharedMemorySlotTable.ofKind(KIND).forEach(this::index);
  }

  private void index(int slot) {
    byHandle.put(sharedMemorySlotTable.word(slot, 0), slot);
    byInode
        .computeIfAbsent(sharedMemorySlotTable.word(slot, 1), inode -> HashSet.newHashSet(1))
        .add(slot);
  }

  public synchronized void opened(long handle, long inode, boolean readWrite, long request) {
    index(sharedMemorySlotTable.add(KIND, handle, inode, readWrite ? 1 : 0, request));
  }

  /**
   * Records the size and mtime before a write is answered.
   *
   * @param current called under the lock, so that the newest value is recorded last
   */
  public synchronized void written(long handle, Supplier<Optional<Succession.Written>> current) {
    Integer slot = byHandle.get(handle);
    Optional<Succession.Written> written = current.get();
    if (slot != null && written.isPresent()) {
      Succession.Written w = written.get();
      if (sharedMemorySlotTable.word(slot, EPOCH) != w.truncateEpoch() + 1L) {
        sharedMemorySlotTable.set(
            slot, EPOCH, 0); // a crash must not pair a size with the wrong epoch
      }
      // Stored before the size, so that a crash cannot make a new gap count as written.
      long gapless = w.gaplessFrom().orElse(-1L) + 1;
      sharedMemorySlotTable.set(
          slot, FLAGS, (gapless << 1) | (sharedMemorySlotTable.word(slot, FLAGS) & 1));
      sharedMemorySlotTable.set(slot, MTIME, SharedMemorySlotTable.nanos(w.mtime()));
      sharedMemorySlotTable.set(slot, SIZE, w.sizeBytes());
      sharedMemorySlotTable.set(slot, EPOCH, w.truncateEpoch() + 1L);
    }
  }

  /**
   * Copies how far a handle has written to the other handles of its file. A takeover reports their
   * size as the file's, so they must not lag behind a handle whose close could not report it.
   */
  public synchronized void shareWritten(long handle) {
    Integer slot = byHandle.get(handle);
    if (slot == null) {
      return;
    }
    Succession.Inherited closing = handle(slot).file();
    for (int other : byInode.getOrDefault(closing.inode(), Set.of())) {
      if (isBehind(handle(other).file(), closing)) {
        written(sharedMemorySlotTable.word(other, 0), closing::written);
      }
    }
  }

  /** Limits what all handles of a file have recorded to its current size and time. */
  public synchronized void rollBack(long inode, Supplier<Succession.Written> current) {
    for (int slot : byInode.getOrDefault(inode, Set.of())) {
      Succession.Inherited file = handle(slot).file();
      written(file.handle(), () -> file.written().map(w -> w.atMost(current.get())));
    }
  }

  private static boolean isBehind(Succession.Inherited one, Succession.Inherited other) {
    return one.written().isPresent()
        && other.written().filter(w -> AGE.compare(one.written().get(), w) < 0).isPresent();
  }

  public synchronized void released(long handle) {
    Integer slot = byHandle.remove(handle);
    if (slot != null) {
      long inode = sharedMemorySlotTable.word(slot, 1);
      Set<Integer> ofFile = Objects.requireNonNull(byInode.get(inode));
      ofFile.remove(slot);
      if (ofFile.isEmpty()) {
        byInode.remove(inode);
      }
      sharedMemorySlotTable.remove(slot);
    }
  }

  public synchronized List<Handle> all() {
    return byHandle.values().stream().map(this::handle).toList();
  }

  private Handle handle(int slot) {
    long epoch = sharedMemorySlotTable.word(slot, EPOCH);
    FileTime mtime = sharedMemorySlotTable.time(slot, MTIME);
    long flags = sharedMemorySlotTable.word(slot, FLAGS);
    Optional<Long> gaplessFrom = Optional.of((flags >>> 1) - 1).filter(offset -> offset >= 0);
    Optional<Succession.Written> written =
        epoch == 0
            ? Optional.empty()
            : Optional.of(
                new Succession.Written(
                    (int) (epoch - 1), sharedMemorySlotTable.word(slot, SIZE), mtime, gaplessFrom));
    return new Handle(
        new Succession.Inherited(
            sharedMemorySlotTable.word(slot, 0), sharedMemorySlotTable.word(slot, 1), written),
        (flags & 1) != 0,
        sharedMemorySlotTable.word(slot, REQUEST));
  }
}
