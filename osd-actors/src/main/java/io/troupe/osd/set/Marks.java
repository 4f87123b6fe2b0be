package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Reads and advances the marks of all members, the master's too. Not thread-safe. */
final class Marks {
  /** This node's disk does not go back while it serves. */
  private static final long OWN_INCARNATION = 0;

  private final NodeId self;
  private final CopiedDisk disk;

  /** The last one that was handed out: none is twice, or two states could pass for each other. */
  private long generation;

  /**
   * Of a master.
   *
   * @param begin its first location, in a segment of its own: higher than all generations before
   */
  Marks(NodeId self, CopiedDisk disk, long begin) {
    this.self = self;
    this.disk = disk;
    this.generation = begin;
  }

  CopyState read(NodeId member) throws IOException {
    if (member.equals(self)) {
      return CopyState.of(disk.own(), OWN_INCARNATION);
    }
    Optional<CopyState> state = CopiedFile.await(disk.copies().state(member));
    return state.isPresent()
        ? state.get()
        : CopyState.unmarked(CopiedFile.await(disk.copies().identity(member)));
  }

  /**
   * From now on a state of the member's disk that lacks something of what it has now is told by its
   * mark.
   *
   * @param seen what it has said last
   * @param to it has everything in front of that location
   * @return what it would say now
   */
  CopyState advance(NodeId member, CopyState seen, long to) throws IOException {
    generation = Math.max(generation, seen.generation()) + 1;
    CopyState next = seen.takesMarks() ? seen.marked(generation, to) : seen;
    Ranges covered = disk.coverage().takeUnmarked(member);
    try {
      if (member.equals(self)) {
        CopyState.advance(disk.own(), OWN_INCARNATION, seen, next);
      } else if (seen.takesMarks()) {
        CopiedFile.await(disk.copies().mark(member, seen, next));
      }
    } catch (IOException e) {
      disk.coverage().notMarked(member, covered);
      throw e;
    }
    return next;
  }

  /** The same blocks, of which none count before a mark covers them. */
  static Filling.Copy after(Filling.Copy copy, BooleanSupplier marks) {
    return new Filling.Copy() {
      @Override
      public void take(int segment, long offset, MemorySegment blocks) throws IOException {
        copy.take(segment, offset, blocks);
      }

      @Override
      public boolean sync() throws IOException {
        return copy.sync() && marks.getAsBoolean();
      }

      @Override
      public void close() {
        copy.close();
      }
    };
  }
}
