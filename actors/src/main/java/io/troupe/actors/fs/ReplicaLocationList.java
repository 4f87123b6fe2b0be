package io.troupe.actors.fs;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * The layout of a file: which OSD or replica set stores each object. A <i>column</i> is an index
 * into {@link #osds}, and stays valid when the layout grows or data migrates. A split gives some
 * objects of a column to new columns.
 *
 * <p>Clients write below {@link #placedBytes} and below the file's size. The last span serves all
 * objects beyond its end, but a newer version of the layout may place any object beyond the file's
 * size and data elsewhere.
 *
 * @param version the view number, incremented by every change of the list
 * @param replicas the layout as releases before 0.4 read it
 * @param parts the {@linkplain OsdId#inPart parts} of the file; empty if there are no spans
 * @param spans consecutive ranges of objects; empty until the layout first grows
 */
public record ReplicaLocationList(
    int version,
    List<ReplicaLocation> replicas,
    @AddedInLaterRelease List<OsdId> parts,
    @AddedInLaterRelease List<Span> spans) {
  /** A file of up to this size needs no request for its layout. */
  public static final long FIRST_SPAN_BYTES = 256L << 20;

  private static final long MIN_FIRST_SPAN_BYTES = 1L << 20;

  /** A client that knows no spans gets an error from this OSD, instead of zeros from a real one. */
  private static final OsdId NO_OSD = new OsdId(new UUID(0, 0));

  /**
   * The objects from the end of the previous span on, striped over some columns.
   *
   * @param endObject exclusive
   */
  public record Span(long endObject, List<Integer> columns) {
    public Span {
      columns = List.copyOf(columns);
    }

    /** Returns the column's first object at or after the given one, if the span were endless. */
    private long next(int column, long from) {
      int index = columns.indexOf(column);
      return index < 0 ? Long.MAX_VALUE : from + Math.floorMod(index - from, columns.size());
    }
  }

  public ReplicaLocationList {
    replicas = List.copyOf(replicas);
    parts = List.copyOf(parts);
    spans = List.copyOf(spans);
    if (replicas.isEmpty()) {
      throw new IllegalArgumentException("a file's location list needs at least one replica");
    }
  }

  /** Creates the layout of a new file. */
  public ReplicaLocationList(int version, List<ReplicaLocation> replicas) {
    this(version, replicas, List.of(), List.of());
  }

  /** Creates a layout whose first span has the given striping, over the first parts. */
  public static ReplicaLocationList ofSpans(
      int version, StripingPolicy striping, List<OsdId> parts, List<Span> spans) {
    List<OsdId> forOlderClients =
        spans.size() == 1 && parts.size() == striping.width()
            ? parts
            : Collections.nCopies(striping.width(), NO_OSD);
    return new ReplicaLocationList(
        version, List.of(new ReplicaLocation(striping, forOlderClients)), parts, spans);
  }

  /** Returns the striping of the first span, and its OSDs unless the file {@link #isSpread}. */
  public ReplicaLocation first() {
    return replicas.getFirst();
  }

  public StripingPolicy striping() {
    return first().striping();
  }

  /** Whether only a client that knows spans can find the data. */
  public boolean isSpread() {
    return spans.size() > 1 || parts.size() > striping().width();
  }

  /** Returns all parts of the file, by column. */
  public List<OsdId> osds() {
    return spans.isEmpty() ? first().osds() : parts;
  }

  /** Whether this is one of {@link #osds}. */
  public boolean has(OsdId osd) {
    return osds().contains(osd);
  }

  /** Whether the OSD or replica set stores any part of the file. */
  public boolean usesStore(OsdId store) {
    return has(store) || parts.stream().anyMatch(part -> part.store().equals(store));
  }

  /** Returns the offset up to which a client may write without asking for a longer layout. */
  public long placedBytes() {
    return spans.isEmpty()
        ? FIRST_SPAN_BYTES
        : spans.getLast().endObject() * striping().objectSizeBytes();
  }

  /** Returns the length below which no later version shortens the first span. */
  public long permanentBytes() {
    return spans.isEmpty()
        ? MIN_FIRST_SPAN_BYTES
        : Math.min(
            MIN_FIRST_SPAN_BYTES, spans.getFirst().endObject() * striping().objectSizeBytes());
  }

  /** Returns the spans, or the implicit first one. */
  public List<Span> allSpans() {
    return spans.isEmpty()
        ? List.of(
            new Span(
                striping().objectOf(FIRST_SPAN_BYTES),
                IntStream.range(0, striping().width()).boxed().toList()))
        : spans;
  }

  public OsdId osdOf(long object) {
    if (spans.isEmpty()) {
      return first().osdOf(object);
    }
    List<Integer> columns = spans.get(spanOf(object)).columns();
    return parts.get(columns.get((int) (object % columns.size())));
  }

  /** Returns the first object of the next span, or {@link Long#MAX_VALUE}. */
  public long endOfSpan(long object) {
    int span = spanOf(object);
    return span < spans.size() - 1 ? spans.get(span).endObject() : Long.MAX_VALUE;
  }

  private int spanOf(long object) {
    int low = 0;
    for (int high = spans.size() - 1; low < high; ) {
      int middle = (low + high) >>> 1;
      if (object < spans.get(middle).endObject()) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Returns the column's first object at or after the given one, or {@link Long#MAX_VALUE}. */
  public long nextObject(int column, long from) {
    if (spans.isEmpty()) {
      return from + Math.floorMod(column - from, striping().width());
    }
    long at = from;
    for (Span span : spans.subList(spanOf(from), spans.size() - 1)) {
      long next = span.next(column, at);
      if (next < span.endObject()) {
        return next;
      }
      at = span.endObject();
    }
    return spans.getLast().next(column, at);
  }

  /** Returns the parts that have objects below an offset. */
  public List<OsdId> osdsBelow(long endBytes) {
    long objects = Math.ceilDiv(endBytes, striping().objectSizeBytes());
    return spans.isEmpty()
        ? osds().subList(0, (int) Math.min(objects, striping().width()))
        : partsWhere(column -> nextObject(column, 0) < objects);
  }

  /**
   * Returns the columns that the file was created with, and the other parts with objects below an
   * offset.
   */
  public List<OsdId> osdsInUse(long endBytes) {
    if (!isSpread()) {
      return osds();
    }
    long objects = Math.ceilDiv(endBytes, striping().objectSizeBytes());
    return partsWhere(column -> column < striping().width() || nextObject(column, 0) < objects);
  }

  /**
   * Returns the parts that take part in truncates. The others have no objects, and may have an old
   * epoch.
   */
  public List<OsdId> osdsInUse() {
    return osdsInUse(Long.MAX_VALUE);
  }

  /**
   * Returns the next version, in which the file's original columns serve the objects from this one
   * on.
   */
  public ReplicaLocationList shortened(long fromObject) {
    List<Span> kept = endingAt(fromObject);
    List<Integer> original = IntStream.range(0, striping().width()).boxed().toList();
    if (!kept.getLast().columns().equals(original)) {
      kept.add(new Span(fromObject + 1, original));
    }
    return ofSpans(version + 1, striping(), osds(), kept);
  }

  /** Returns the parts that have objects from the given one on. */
  public List<OsdId> osdsFrom(long object) {
    return partsWhere(column -> nextObject(column, object) < Long.MAX_VALUE);
  }

  private List<OsdId> partsWhere(IntPredicate column) {
    return IntStream.range(0, osds().size()).filter(column).mapToObj(osds()::get).toList();
  }

  /** Returns the size of those objects of a part that overlap a range of the file. */
  public long bytesOn(OsdId part, long fromBytes, long endBytes) {
    int column = osds().indexOf(part);
    long from = striping().objectOf(fromBytes);
    long end = Math.ceilDiv(endBytes, striping().objectSizeBytes());
    long objects = 0;
    for (Span span : endingAt(end)) {
      long left = span.endObject() - span.next(column, from);
      objects += left <= 0 ? 0 : Math.ceilDiv(left, span.columns().size());
      from = Math.max(from, span.endObject());
    }
    return objects * striping().objectSizeBytes();
  }

  /** Returns the spans, cut or extended to end at an object. */
  public List<Span> endingAt(long endObject) {
    List<Span> kept = new ArrayList<>(allSpans().subList(0, spanOf(endObject - 1) + 1));
    kept.add(new Span(endObject, kept.removeLast().columns()));
    return kept;
  }

  /** Returns the next view, in which the targets of a migration replace its source. */
  public ReplicaLocationList moved(OsdId from, OsdId to, List<PartSplit> splits) {
    List<OsdId> after = new ArrayList<>(osds());
    int column = after.indexOf(from);
    after.set(column, to);
    List<Span> cut =
        splits.isEmpty()
            ? spans
            : endingAt(
                Math.max(allSpans().getLast().endObject(), splits.getLast().firstObject() + 1));
    for (PartSplit split : splits) {
      cut = reassign(cut, split.firstObject(), column, after.size());
      column = after.size();
      after.add(split.part());
    }
    return cut.isEmpty()
        ? new ReplicaLocationList(version + 1, List.of(new ReplicaLocation(striping(), after)))
        : ofSpans(version + 1, striping(), after, cut);
  }

  /** Gives a column's objects from the given one on to another column. */
  private static List<Span> reassign(List<Span> spans, long firstObject, int from, int to) {
    List<Span> result = new ArrayList<>();
    long start = 0;
    for (Span span : spans) {
      if (span.endObject() <= firstObject || !span.columns().contains(from)) {
        result.add(span);
      } else {
        if (start < firstObject) {
          result.add(new Span(firstObject, span.columns()));
        }
        result.add(
            new Span(
                span.endObject(), span.columns().stream().map(c -> c == from ? to : c).toList()));
      }
      start = span.endObject();
    }
    return result;
  }
}
