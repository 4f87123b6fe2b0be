package io.troupe.actors.stream;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the end of a file on one OSD, from the writes that it receives and the existing data. It
 * assigns the offsets of {@linkplain ObjectRequest.Append appends}, so that no two clients write
 * the same range:
 *
 * <ul>
 *   <li>The OSD of the object in which an append starts assigns its offset, after all appends that
 *       started there earlier, wherever they end.
 *   <li>Every part of an append is checked. A restarted OSD has forgotten its reservations, and the
 *       first request for a range wins.
 *   <li>Appends are numbered. A retry after a lost reply gets the same offset, and so does the next
 *       append after a failed one.
 * </ul>
 *
 * <p>Covers one truncate epoch. Not thread-safe; does no I/O.
 */
public final class AppendOffsetAllocator {
  /** Older writers are assumed to be idle, since each has only one append in flight. */
  private static final int MAX_WRITERS = 1024;

  /** Exceeds the number of ranges that can overtake a delayed part of an append. */
  private static final int MAX_RANGES = 256;

  /** The object that an append addresses. */
  public interface Target<E extends Exception> {
    /**
     * Returns the end of the object's data, which its writer may not have reported to an MRC.
     *
     * @param from the offset up to which the file is already known to extend
     */
    int contentEnd(int from) throws E;

    /** Whether a range contains non-zero bytes. */
    boolean hasContent(int from, int length) throws E;

    /** Writes the appended data at the requested offset. */
    void write() throws E;
  }

  /** A range of byte offsets in the file. */
  private record Range(long begin, long end) {
    boolean touches(Range other) {
      return begin <= other.end && other.begin <= end;
    }

    Range union(Range other) {
      return new Range(Math.min(begin, other.begin), Math.max(end, other.end));
    }

    boolean overlaps(long from, long to) {
      return begin < to && from < end;
    }
  }

  /**
   * The range assigned to a writer's last append.
   *
   * @param unwritten whether the client was given the range and has not written it yet
   */
  private record Reservation(int number, Range range, boolean unwritten) {
    /**
     * Whether a retry, or a longer append after a failed one, can reuse this offset.
     *
     * @param end the known end of the file
     */
    boolean canReuse(ObjectRequest.Append a, long end) {
      return number == a.number()
          && (range.begin() + a.lengthBytes() <= range.end() || range.end() == end);
    }
  }

  private final int truncateEpoch;

  /** Known since the first append. */
  private int objectSizeBytes;

  /** The known end of the file, as a {@link PackedFileOffsetCodec}. */
  private long end;

  /** The highest object whose existing data has been examined. */
  private long lastScannedObject = -1;

  /** The ranges assigned to appends, newest last. */
  private final Deque<Range> assignedRanges = new ArrayDeque<>(1);

  private final Map<Long, Reservation> lastByWriter =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Reservation> eldest) {
          return size() > MAX_WRITERS;
        }
      };

  public AppendOffsetAllocator(int truncateEpoch) {
    this.truncateEpoch = truncateEpoch;
  }

  public int truncateEpoch() {
    return truncateEpoch;
  }

  /** Records a write at a fixed offset. */
  public void written(long object, int offset, int length) {
    end = Math.max(end, PackedFileOffsetCodec.of(object, offset + length));
  }

  /**
   * Whether a range overlaps one that is assigned to an append but not yet written.
   *
   * @param offset the offset in the object
   */
  public boolean isPromised(long object, int offset, int length) {
    long begin = object * objectSizeBytes + offset;
    return lastByWriter.values().stream()
        .anyMatch(t -> t.unwritten() && t.range().overlaps(begin, begin + length));
  }

  /**
   * The append state that a migration passes to its target, so that the target assigns no range
   * twice and honours all reservations.
   *
   * @param end the known end of the file, as a {@link PackedFileOffsetCodec}
   * @param objectSizeBytes 0 if there has been no append
   */
  public record Places(long end, int objectSizeBytes, List<Given> given) {
    public Places {
      given = List.copyOf(given);
    }
  }

  /**
   * The range of a writer's last append, as byte offsets in the file.
   *
   * @param promised whether the client was given the range and has not written it yet
   */
  public record Given(long writer, int number, long begin, long end, boolean promised) {}

  /** Returns the current end of the file and the writers' reservations. */
  public Places places() {
    return new Places(
        end,
        objectSizeBytes,
        lastByWriter.entrySet().stream()
            .map(
                e ->
                    new Given(
                        e.getKey(),
                        e.getValue().number(),
                        e.getValue().range().begin(),
                        e.getValue().range().end(),
                        e.getValue().unwritten()))
            .toList());
  }

  /** Takes over the append state of the OSD that had the data before. */
  public void goOn(Places before) {
    end = Math.max(end, before.end());
    objectSizeBytes = Math.max(objectSizeBytes, before.objectSizeBytes());
    for (Given g : before.given()) {
      Range range = new Range(g.begin(), g.end());
      lastByWriter.put(g.writer(), new Reservation(g.number(), range, g.promised()));
      markAssigned(range);
    }
  }

  /**
   * Writes a part of an append if the requested offset is the right one. If the append belongs
   * elsewhere in the same object, that range is reserved and the client resends there. If it
   * belongs in another object, that object's OSD decides. The whole append is placed again if a
   * later part finds its range taken.
   *
   * @return the position at which the data belongs
   */
  public <E extends Exception> long append(
      ObjectRequest request, ObjectRequest.Append a, Target<E> object) throws E {
    int size = a.objectSizeBytes();
    objectSizeBytes = size;
    long wanted = request.object() * size + request.offsetInObject();
    if (request.object() > lastScannedObject) {
      scanObject(request, wanted, object);
    }
    long known = PackedFileOffsetCodec.offset(end, size);
    long place =
        a.before() == 0
            ? offsetFor(a, wanted, known)
            : isFree(request, a, wanted, known, object) ? wanted : Math.max(known, wanted + 1);
    if (place == wanted) {
      object.write();
    }
    if (place == wanted || (a.before() == 0 && place / size == request.object())) {
      Range range = new Range(place - a.before(), place - a.before() + a.lengthBytes());
      lastByWriter.put(a.writer(), new Reservation(a.number(), range, place != wanted));
      markAssigned(range);
      end = PackedFileOffsetCodec.ofOffset(Math.max(known, range.end()), size);
    }
    return PackedFileOffsetCodec.ofOffset(place, size);
  }

  private <E extends Exception> void scanObject(
      ObjectRequest request, long wanted, Target<E> object) throws E {
    int from = request.offsetInObject();
    int contentEnd = object.contentEnd(from);
    if (contentEnd > from) {
      markAssigned(new Range(wanted, wanted + contentEnd - from));
    }
    end = Math.max(end, PackedFileOffsetCodec.of(request.object(), contentEnd));
    lastScannedObject = request.object();
  }

  private long offsetFor(ObjectRequest.Append a, long wanted, long known) {
    Reservation lastReservation = lastByWriter.get(a.writer());
    return lastReservation != null && lastReservation.canReuse(a, known)
        ? lastReservation.range().begin()
        : Math.max(known, wanted);
  }

  /**
   * Whether the range of a later part is free. Other appends may already have been written after
   * it.
   */
  private <E extends Exception> boolean isFree(
      ObjectRequest request, ObjectRequest.Append a, long wanted, long known, Target<E> object)
      throws E {
    int length = request.lengthBytes();
    Reservation lastReservation = lastByWriter.get(a.writer());
    return (lastReservation != null
            && lastReservation.canReuse(a, known)
            && lastReservation.range().begin() + a.before() == wanted)
        || (assignedRanges.stream().noneMatch(r -> r.overlaps(wanted, wanted + length))
            // Data may predate this state, if the OSD of the first part has forgotten the end of
            // the file.
            && !object.hasContent(request.offsetInObject(), length));
  }

  private void markAssigned(Range range) {
    Range newest = assignedRanges.peekLast();
    if (newest != null && newest.touches(range)) {
      assignedRanges.removeLast();
      assignedRanges.addLast(newest.union(range));
      return;
    }
    assignedRanges.addLast(range);
    if (assignedRanges.size() > MAX_RANGES) {
      assignedRanges.removeFirst();
    }
  }
}
