package io.troupe.osd.store;

import io.troupe.lsm.Cursor;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Goes through the blocks in segments that the index refers to. Each is read and checked, and put
 * right here where only another copy is good. Others may go on reading, writing and deleting.
 */
public final class StoredBlocks {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  static final long LARGEST_OBJECT = 1 << 20;

  /** Where more cannot be read a disk is gone, and nobody gets far without it. */
  private static final int MOST_MISSED = 1000;

  /** Takes blocks that lie behind each other. */
  @FunctionalInterface
  public interface Target {
    /** The bytes are valid until it returns, and for this thread only. */
    void take(int segment, long offset, MemorySegment blocks) throws IOException;
  }

  /**
   * How far somebody has come with the blocks in a range of locations. Objects are visited in the
   * order of the index: what is written meanwhile lies behind the range.
   *
   * @param next the first object that has not been visited; absent when all have
   * @param missed objects with blocks that are bad here, while a copy that may be good was away;
   *     they are visited again in the end
   * @param damaged the first object with blocks that are damaged in all copies that can be asked;
   *     they were left out
   * @param before what an earlier walk has visited, which is left out, too
   */
  public record Walk(
      long from,
      long below,
      Optional<byte[]> next,
      List<byte[]> missed,
      Optional<byte[]> damaged,
      Optional<Visited> before) {
    /** One that begins. */
    public static Walk of(long from, long below, Optional<Visited> before) {
      return new Walk(from, below, Optional.of(new byte[0]), List.of(), Optional.empty(), before);
    }

    /** Visits what was left out, since somebody may have it after all. */
    public Walk again() {
      return new Walk(from, below, damaged, List.of(), Optional.empty(), Optional.empty());
    }

    private Walk at(Optional<byte[]> object, List<byte[]> nowMissed, Optional<byte[]> nowDamaged) {
      return new Walk(from, below, object, nowMissed, nowDamaged, before);
    }

    /** From where on blocks of an object are visited. */
    private long from(byte[] object) {
      return before
          .filter(v -> Arrays.compareUnsigned(object, v.next()) < 0)
          .map(v -> Math.max(from, v.below()))
          .orElse(from);
    }

    /**
     * What another walk from the same location on may leave out.
     *
     * @param end all that lies before was in the index when this walk began
     */
    public Optional<Visited> visited(long end) {
      boolean isLess =
          before.isPresent()
              && next.isPresent()
              && Arrays.compareUnsigned(next.get(), before.get().next()) < 0;
      return missed.isEmpty() && damaged.isEmpty() && !isLess
          ? next.map(n -> new Visited(n, Math.min(end, below)))
          : before;
    }

    public boolean isDone() {
      return next.isEmpty() && missed.isEmpty();
    }
  }

  /**
   * Some objects, and their blocks up to some location.
   *
   * @param next the first object that does not belong to it
   */
  public record Visited(byte[] next, long below) {}

  private final ObjectStore store;

  /** Whether what the system has in memory does not count. */
  private final boolean fromDisk;

  StoredBlocks(ObjectStore store) {
    this(store, false);
  }

  private StoredBlocks(ObjectStore store, boolean fromDisk) {
    this.store = store;
    this.fromDisk = fromDisk;
  }

  /**
   * The same, as this node's disk has them. After a sync that failed the system may have in memory
   * what is not on the disk, and never tells of it again.
   */
  public StoredBlocks fromDisk() {
    return new StoredBlocks(store, true);
  }

  /** Of all that is stored; too few while it is being counted. */
  public long bytes() {
    Segments all = store.segments();
    return Math.max(0, all.liveBlocks() + all.missingBlocks()) * BLOCK;
  }

  /** Where the next new block will lie, or one behind it. */
  public long end() {
    return store.segments().end();
  }

  /**
   * Whether nothing in a segment is needed any more. To be asked only where this node has all that
   * the index refers to.
   */
  public boolean isGone(int segment) {
    return segment >= store.losses().segments() && store.segments().isGone(segment);
  }

  /**
   * Visits the blocks of some more objects that lie in the range now; may visit some that go
   * meanwhile. After a failure all of these are to be visited again.
   *
   * @param goesOn asked before each object
   * @return how far it has come
   * @throws IOException of the target, where the index cannot be read, or where nothing is left but
   *     what a copy may have that is away
   */
  public Walk visit(Walk walk, BooleanSupplier goesOn, Target target) throws IOException {
    return walk.next().isPresent()
        ? visitNext(walk, walk.next().get(), goesOn, target)
        : visitMissed(walk, goesOn, target);
  }

  private Walk visitNext(Walk walk, byte[] first, BooleanSupplier goesOn, Target target)
      throws IOException {
    byte[] next = first;
    List<byte[]> missed = new ArrayList<>(walk.missed());
    Optional<byte[]> damaged = walk.damaged();
    try (Cursor objects = store.index().objectsFrom(next);
        Arena arena = Arena.ofConfined()) {
      MemorySegment memory = arena.allocate(LARGEST_OBJECT, BLOCK);
      for (int i = 0; i < store.objectsAtOnce() && goesOn.getAsBoolean(); i++) {
        if (!objects.next()) {
          return walk.at(Optional.empty(), missed, damaged);
        }
        try {
          if (visit(walk, objects, memory, target) > 0) {
            damaged = first(damaged, objects.key());
          }
        } catch (CopyAwayException e) {
          if (missed.size() == MOST_MISSED) {
            throw e;
          }
          missed.add(objects.key());
        }
        next = Arrays.copyOf(objects.key(), objects.key().length + 1); // the first one behind it
      }
    } catch (StoreFailure e) {
      throw new IOException(e.getMessage(), e);
    }
    return walk.at(Optional.of(next), missed, damaged);
  }

  private Walk visitMissed(Walk walk, BooleanSupplier goesOn, Target target) throws IOException {
    List<byte[]> missed = new ArrayList<>(walk.missed());
    Optional<byte[]> damaged = walk.damaged();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment memory = arena.allocate(LARGEST_OBJECT, BLOCK);
      while (!missed.isEmpty() && goesOn.getAsBoolean()) {
        byte[] key = missed.getLast();
        try (Cursor objects = store.index().objectsFrom(key)) {
          if (objects.next() && Arrays.equals(key, objects.key())) {
            if (visit(walk, objects, memory, target) > 0) {
              damaged = first(damaged, key);
            }
          }
        }
        missed.removeLast();
      }
    } catch (StoreFailure e) {
      throw new IOException(e.getMessage(), e);
    }
    return walk.at(Optional.empty(), missed, damaged);
  }

  private static Optional<byte[]> first(Optional<byte[]> known, byte[] object) {
    return known.filter(k -> Arrays.compareUnsigned(k, object) <= 0).or(() -> Optional.of(object));
  }

  /** Visits one object; returns how many of its blocks are lost. */
  private long visit(Walk walk, Cursor at, MemorySegment memory, Target target)
      throws StoreFailure, IOException {
    StoredObject object = new StoredObject(store, at.key(), at.value(), fromDisk, () -> true);
    object.visit(walk.from(at.key()), walk.below(), memory, target);
    return object.lost();
  }
}
