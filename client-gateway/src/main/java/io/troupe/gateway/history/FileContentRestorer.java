package io.troupe.gateway.history;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Iterator;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/**
 * Compares a live file with a snapshot's, and writes the blocks that differ. Skips what is a hole
 * in both. Thread-safe.
 */
final class FileContentRestorer {
  /** The unit in which OSDs allocate space. */
  private static final int BLOCK_BYTES = 4096;

  private static final byte[] ZEROS = new byte[BLOCK_BYTES];
  private final InodeFileSystem fs;

  /** Bounds the memory of all files together to two buffers of an object's size per permit. */
  private final Semaphore objectsInFlight = new Semaphore(BlockingCalls.CONCURRENCY / 2);

  private final LongAdder copiedBytes = new LongAdder();

  FileContentRestorer(InodeFileSystem fs) {
    this.fs = fs;
  }

  long copiedBytes() {
    return copiedBytes.sum();
  }

  boolean isEqual(SnapshotFile wanted, Attributes live) {
    if (live.sizeBytes() != wanted.sizeBytes()) {
      return false;
    }
    return live.sizeBytes() == 0
        || closing(
            open(live.inode(), PermissionBits.READ),
            file ->
                forEach(
                    objectsOfEither(wanted, file),
                    object -> holds(file, wanted.offsetOf(object), wanted.read(object))));
  }

  /** A damaged block counts as a difference, so that the restore replaces its file. */
  private boolean holds(OpenedFile live, long offset, byte[] bytes) {
    try {
      return Arrays.equals(bytes, read(live, offset, bytes.length));
    } catch (FsException e) {
      if (e.errno() != Errno.EIO) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Fills a new file and closes it.
   *
   * @param syncs whether to make the content durable
   */
  void fill(SnapshotFile wanted, OpenedFile file, boolean syncs) {
    closing(
        file,
        _ -> {
          forEach(
              BlockingCalls.stream(wanted.objects())
                  .takeWhile(object -> object < wanted.objectCount()),
              object -> {
                byte[] bytes = wanted.read(object);
                writeDifferences(file, wanted.offsetOf(object), bytes, new byte[bytes.length]);
                return true;
              });
          if (BlockingCalls.await(fs.getAttributes(file.attributes().inode())).sizeBytes()
              != wanted.sizeBytes()) {
            BlockingCalls.await(fs.truncate(file.attributes().inode(), wanted.sizeBytes()));
          }
          return syncs ? BlockingCalls.await(fs.fsync(file.handle())) : Done.DONE;
        });
  }

  void overwrite(SnapshotFile wanted, Attributes live) {
    closing(
        open(live.inode(), PermissionBits.READ | PermissionBits.WRITE),
        file -> {
          if (file.attributes().sizeBytes() != wanted.sizeBytes()) {
            BlockingCalls.await(fs.truncate(live.inode(), wanted.sizeBytes()));
          }
          return forEach(
              objectsOfEither(wanted, file),
              object -> {
                byte[] bytes = wanted.read(object);
                long offset = wanted.offsetOf(object);
                writeDifferences(file, offset, bytes, read(file, offset, bytes.length));
                return true;
              });
        });
  }

  private OpenedFile open(long inode, int rights) {
    BlockingCalls.await(fs.mayOpen(inode, Caller.ROOT.uid(), rights));
    return BlockingCalls.await(fs.open(inode, false));
  }

  private <T> T closing(OpenedFile file, Function<OpenedFile, T> work) {
    T value;
    Result<Done> closed;
    try {
      value = work.apply(file);
    } finally {
      closed = BlockingCalls.resultOf(fs.release(file.handle()));
    }
    closed.orThrow();
    return value;
  }

  /** Runs a step for several objects at a time, and returns false as soon as one step does. */
  private boolean forEach(Stream<Long> objects, LongPredicate step) {
    return BlockingCalls.mapConcurrently(
            objects,
            object -> {
              objectsInFlight.acquireUninterruptibly();
              try {
                return step.test(object);
              } finally {
                objectsInFlight.release();
              }
            })
        .allMatch(Boolean::booleanValue);
  }

  /** Returns the objects that may have data in the snapshot or in the live file. */
  private Stream<Long> objectsOfEither(SnapshotFile wanted, OpenedFile live) {
    Iterator<Long> inSnapshot = wanted.objects();
    LongUnaryOperator firstFrom =
        new LongUnaryOperator() {
          private long nextInSnapshot = -1;

          @Override
          public long applyAsLong(long object) {
            while (nextInSnapshot < object) {
              nextInSnapshot = inSnapshot.hasNext() ? inSnapshot.next() : Long.MAX_VALUE;
            }
            if (nextInSnapshot == object || object >= wanted.objectCount()) {
              return object;
            }
            Result<Long> data =
                BlockingCalls.resultOf(fs.seek(live.handle(), wanted.offsetOf(object), false));
            return data instanceof Result.Failed<Long> f && f.errno() == Errno.ENXIO
                ? nextInSnapshot
                : Math.min(nextInSnapshot, data.orThrow() / wanted.objectSizeBytes());
          }
        };
    return Stream.iterate(
        firstFrom.applyAsLong(0),
        object -> object < wanted.objectCount(),
        object -> firstFrom.applyAsLong(object + 1));
  }

  private byte[] read(OpenedFile file, long offset, int length) {
    byte[] bytes = new byte[length];
    BlockingCalls.await(fs.read(file.handle(), offset, MemorySegment.ofArray(bytes)));
    return bytes;
  }

  private enum BlockAction {
    KEEP,
    PUNCH,
    WRITE
  }

  /** Sends one request for each run of blocks that need the same action. */
  private void writeDifferences(OpenedFile file, long offset, byte[] wanted, byte[] live) {
    for (int start = 0; start < wanted.length; ) {
      BlockAction action = actionAt(start, wanted, live);
      int end = start;
      do {
        end = Math.min(end + BLOCK_BYTES, wanted.length);
      } while (end < wanted.length && actionAt(end, wanted, live) == action);
      switch (action) {
        case KEEP -> {}
        case PUNCH ->
            BlockingCalls.await(fs.punch(file.handle(), offset + start, end - start, false));
        case WRITE ->
            copiedBytes.add(
                BlockingCalls.await(
                    fs.write(
                        file.handle(),
                        offset + start,
                        MemorySegment.ofArray(wanted).asSlice(start, end - start),
                        false)));
      }
      start = end;
    }
  }

  private static BlockAction actionAt(int start, byte[] wanted, byte[] live) {
    int end = Math.min(start + BLOCK_BYTES, wanted.length);
    if (Arrays.equals(wanted, start, end, live, start, end)) {
      return BlockAction.KEEP;
    }
    return Arrays.equals(wanted, start, end, ZEROS, 0, end - start)
        ? BlockAction.PUNCH
        : BlockAction.WRITE;
  }
}
