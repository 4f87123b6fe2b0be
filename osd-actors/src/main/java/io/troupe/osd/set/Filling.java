package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.CopyAwayException;
import io.troupe.osd.store.StoredBlocks;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Gives one member what masters before have written, some of it at a time. What has come is synced
 * then, and counts, whatever comes behind it. Not thread-safe.
 */
final class Filling {
  /** Others wait for their turn, and a disk that takes more than a sync may is never done. */
  static final Duration LIMIT = Duration.ofSeconds(5);

  static final long BYTES_AT_ONCE = 256L << 20;

  /** Where the blocks go. */
  interface Copy extends StoredBlocks.Target, AutoCloseable {
    /** Whether all that it took since the last sync is durable. */
    boolean sync() throws IOException;

    /** What was not synced may be there or not. */
    @Override
    default void close() {}
  }

  private final StoredBlocks blocks;

  /** For people; others ask for it meanwhile. */
  private final AtomicLong copied = new AtomicLong();

  /** Who was gone when something was left out that it may have. */
  private final Set<NodeId> without = new HashSet<>();

  /** Up to there all is durable. */
  private StoredBlocks.Walk done;

  /**
   * One that begins.
   *
   * @param before what a master before has given
   */
  Filling(StoredBlocks blocks, long from, long below, Optional<StoredBlocks.Visited> before) {
    this(blocks, StoredBlocks.Walk.of(from, below, before));
  }

  private Filling(StoredBlocks blocks, StoredBlocks.Walk walk) {
    this.blocks = blocks;
    this.done = walk;
  }

  /** Goes to what was left out, since a member is back that may have it. */
  Filling again() {
    return new Filling(blocks, done.again());
  }

  /** What was missing from there on is what it copies. */
  long from() {
    return done.from();
  }

  /** What it has copied so far. */
  long bytes() {
    return copied.get();
  }

  Set<NodeId> without() {
    return without;
  }

  /** Whether something was left out that is damaged in all copies that can be asked. */
  boolean isDamaged() {
    return done.damaged().isPresent();
  }

  /**
   * What the next master may leave out.
   *
   * @param end all that lies before was in the index when this began
   */
  Optional<StoredBlocks.Visited> given(long end) {
    return done.visited(end);
  }

  boolean isDone() {
    return done.isDone();
  }

  /**
   * Goes on for some seconds.
   *
   * @param goesOn asked before each object
   * @return where the blocks lie that it has given
   * @throws CopyAwayException if nothing is left but what a copy may have that is away
   * @throws IOException if nothing of that counts
   */
  Ranges go(Copy copy, BooleanSupplier goesOn) throws IOException {
    long begun = System.nanoTime();
    long[] bytes = {0};
    BooleanSupplier hasTime =
        () ->
            goesOn.getAsBoolean()
                && bytes[0] < BYTES_AT_ONCE
                && System.nanoTime() - begun < LIMIT.toNanos();
    Ranges given = new Ranges();
    StoredBlocks.Walk at = done;
    Optional<CopyAwayException> away = Optional.empty();
    while (away.isEmpty() && !at.isDone() && hasTime.getAsBoolean()) {
      try {
        at =
            blocks.visit(
                at,
                hasTime,
                (segment, offset, taken) -> {
                  copy.take(segment, offset, taken);
                  bytes[0] += taken.byteSize();
                  long first = CopiedFile.location(segment, offset);
                  given.add(first, first + taken.byteSize() / CopiedFile.BLOCK);
                });
      } catch (CopyAwayException e) {
        away = Optional.of(e);
      }
    }
    if (!copy.sync()) {
      throw new IOException("the copy was begun anew while it was filled");
    }
    copied.addAndGet(bytes[0]);
    done = at;
    if (away.isPresent()) {
      throw away.get();
    }
    return given;
  }

  /** This node's own: to read it is enough, what is missing here is taken from others then. */
  static final class Here implements Copy {
    private final CopiedDisk disk;
    private final Set<Integer> segments = new HashSet<>();

    Here(CopiedDisk disk) {
      this.disk = disk;
    }

    @Override
    public void take(int segment, long offset, MemorySegment blocks) {
      segments.add(segment);
    }

    @Override
    public boolean sync() throws IOException {
      for (int segment : segments) {
        disk.forceOwn(segment);
      }
      segments.clear();
      return true;
    }
  }
}
