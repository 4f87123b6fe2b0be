package io.troupe.osd.move;

import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FormerOsd;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.stream.Tail;
import io.troupe.osd.store.FileObjects;
import java.util.List;
import java.util.stream.Stream;

/** What others are asked for a move. Each may arrive late, or twice. */
public sealed interface Question {
  /** The target of the move. */
  OsdId to();

  /** The other OSD makes itself ready for copies. */
  record Receive(OsdId to, int number, int truncateEpoch) implements Question {}

  /**
   * The target applies a truncate exactly as the source did. A late or repeated one has no effect,
   * because the target has reached its epoch by then.
   */
  record Truncate(OsdId to, int epoch, long sizeBytes, ReplicaLocation location)
      implements Question {
    long firstRemovedObject() {
      return Math.ceilDiv(sizeBytes, location.striping().objectSizeBytes());
    }
  }

  /** It has all copies on its disk; answered with the incarnation that has them. */
  record Sync(OsdId to) implements Question {}

  /**
   * The content is its own from now on.
   *
   * @param places of appends
   * @param last how a sync is answered here from now on
   * @param former who had the content before this OSD
   */
  record Keep(
      OsdId to,
      int number,
      int truncateEpoch,
      Tail.Places places,
      Synced last,
      List<FormerOsd> former)
      implements Question {
    /** Who had it before the other OSD, the last one first. */
    public List<FormerOsd> withThis(OsdId osd) {
      return Stream.concat(Stream.of(new FormerOsd(osd, last)), former.stream())
          .limit(FileObjects.MAX_FORMER)
          .toList();
    }
  }

  /** The copy comes to nothing, and goes. */
  record Discard(OsdId to, int number) implements Question {}

  /** The file was deleted. */
  record Delete(OsdId to) implements Question {}

  /**
   * The MRC is to tell clients from now on; answered with {@link MoveCore#OPEN} as long as some may
   * come here all the same.
   */
  record Tell(OsdId to) implements Question {}
}
