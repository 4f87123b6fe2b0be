package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Reads objects with all their copies, from the disks themselves, and puts right what is bad in
 * some of them. Says what is bad in all, and changes nothing of that.
 */
final class ScrubReader {
  /** To look at an object that has next to nothing costs about as much as a block. */
  private static final int LEAST_BYTES = BlockMap.BLOCK_BYTES;

  private final ObjectStore store;
  private final BooleanSupplier goesOn;
  private long notCompared;

  /**
   * Of a store.
   *
   * @param goesOn asked before each object; what was found counts only where it still does
   */
  ScrubReader(ObjectStore store, BooleanSupplier goesOn) {
    this.store = store;
    this.goesOn = goesOn;
  }

  /**
   * An object that cannot be read.
   *
   * @param place of the first block that is bad
   */
  record Damaged(byte[] key, String place, String how) {}

  /**
   * What some objects are like.
   *
   * @param next the first one behind them; absent where there is none
   * @param bytes that there were to be read
   * @param unknown keys of those that are bad here, while a copy that may be good is away
   */
  record Found(Optional<byte[]> next, long bytes, List<Damaged> damaged, List<byte[]> unknown) {}

  /**
   * Reads some objects from a key on.
   *
   * @param counts told the key of each; those behind one that does not are not looked at
   */
  Found read(byte[] from, long mostBytes, Predicate<byte[]> counts) throws IOException {
    byte[] next = from;
    long bytes = 0;
    List<Damaged> damaged = new ArrayList<>();
    List<byte[]> unknown = new ArrayList<>();
    try (Cursor objects = store.index().objectsFrom(from);
        Arena arena = Arena.ofShared()) {
      MemorySegment memory = arena.allocate(StoredBlocks.LARGEST_OBJECT, BlockMap.BLOCK_BYTES);
      for (int i = 0;
          i < store.objectsAtOnce() && bytes < mostBytes && goesOn.getAsBoolean();
          i++) {
        if (!objects.next() || !counts.test(objects.key())) {
          return new Found(Optional.empty(), bytes, damaged, unknown);
        }
        bytes += bytesOf(objects.value());
        try {
          damage(objects.key(), objects.value(), memory).ifPresent(damaged::add);
        } catch (CopyAwayException e) {
          unknown.add(objects.key());
        }
        next = Arrays.copyOf(objects.key(), objects.key().length + 1); // the first one behind it
      }
    }
    return new Found(Optional.of(next), bytes, damaged, unknown);
  }

  /** Places that it has read, and of which it does not know whether a copy is right. */
  long notCompared() {
    return notCompared;
  }

  /** For operators. */
  void tell(Damaged d) {
    FileId file = ObjectKeys.fileIn(d.key());
    String object = new Blocks(store, file).name(ObjectKeys.objectIn(d.key()));
    store.faults().tellOfDamage(file, object, d.place(), d.how());
  }

  private static long bytesOf(byte[] record) {
    return Math.max(
        LEAST_BYTES, (long) BlockMap.decode(record).allocatedBlocks() * BlockMap.BLOCK_BYTES);
  }

  /** Whether an object that was damaged is still there, and nobody knows of a good copy. */
  boolean isDamaged(byte[] key) throws IOException {
    try (Cursor objects = store.index().objectsFrom(key);
        Arena arena = Arena.ofShared()) {
      return objects.next()
          && Arrays.equals(key, objects.key())
          && damage(
                  key,
                  objects.value(),
                  arena.allocate(StoredBlocks.LARGEST_OBJECT, BlockMap.BLOCK_BYTES))
              .isPresent();
    } catch (CopyAwayException e) {
      return true;
    }
  }

  private Optional<Damaged> damage(byte[] key, byte[] value, MemorySegment memory)
      throws IOException {
    StoredObject object = new StoredObject(store, key, value, true, goesOn);
    String name = new Blocks(store, ObjectKeys.fileIn(key)).name(ObjectKeys.objectIn(key));
    try {
      object.visit(
          0,
          Long.MAX_VALUE,
          memory,
          (segment, offset, blocks) -> mendCopies(name, segment, offset, blocks));
    } catch (StoreFailure e) {
      if (!e.isDamage()) {
        throw new IOException(e.getMessage(), e);
      }
      // A segment is missing: it is needed no more, or lost.
      return isUnchanged(key, value)
          ? Optional.of(new Damaged(key, "", e.detail()))
          : Optional.empty();
    }
    if (object.lost() > 0) {
      String more = object.lost() > 1 ? ", as do " + (object.lost() - 1) + " other blocks" : "";
      return Optional.of(new Damaged(key, object.place(), object.how() + more));
    }
    if (BlockMap.decode(value).hasLost()) {
      return Optional.of(new Damaged(key, "", "was lost before"));
    }
    return store.index().hasInlineOf(key)
        ? Optional.empty()
        : Optional.of(new Damaged(key, "inline-block", "is not what was written"));
  }

  private void mendCopies(String object, int segment, long offset, MemorySegment good)
      throws IOException {
    if (!goesOn.getAsBoolean()) {
      return;
    }
    try {
      Segment s = store.segments().of(segment);
      BlockFile.Compared copies = s.mendCopies((int) (offset / BlockMap.BLOCK_BYTES), good);
      notCompared += copies.unknown();
      if (copies.mended() > 0) {
        store.mended(copies.mended());
        store
            .faults()
            .tellOfMending(
                object,
                "segment=" + s.name() + " offset=" + offset,
                "another OSD had it otherwise, or could not read it");
      }
    } catch (StoreFailure e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private boolean isUnchanged(byte[] key, byte[] value) {
    try (Cursor objects = store.index().objectsFrom(key)) {
      return objects.next()
          && Arrays.equals(key, objects.key())
          && Arrays.equals(value, objects.value());
    } catch (StoreException e) {
      return true;
    }
  }
}
