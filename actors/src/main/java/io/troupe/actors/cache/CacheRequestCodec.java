package io.troupe.actors.cache;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The format of a {@link CacheRequest}; little endian.
 *
 * <pre>
 *   | bytes of the whole payload i32 | type u8 | the components of the record, in order |
 * </pre>
 *
 * An id is two i64, a version is as in {@link VersionList}, and a list of items runs to the end.
 */
public final class CacheRequestCodec {
  private static final int ITEM_BYTES = Long.BYTES + ObjectVersion.BYTES;
  private static final int MAX_FIXED_BYTES = 64;

  /** The size of the longest valid payload. */
  public static final int MAX_BYTES = MAX_FIXED_BYTES + VersionList.PAGE_OBJECTS * ITEM_BYTES;

  private static final byte LIST_VERSIONS = 1;
  private static final byte FETCH = 2;
  private static final byte READ = 3;
  private static final byte LOAD = 4;
  private static final byte QUERY = 5;
  private static final byte PROBE = 6;
  private static final byte UNPIN = 7;
  private static final byte UNPIN_VOLUME = 8;
  private static final byte QUERY_PINS = 9;

  private CacheRequestCodec() {}

  static MemorySegment encode(CacheRequest request) {
    boolean hasItems =
        request instanceof CacheRequest.Load || request instanceof CacheRequest.Query;
    ByteBuffer out =
        ByteBuffer.allocate(hasItems ? MAX_BYTES : MAX_FIXED_BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putInt(0);
    switch (request) {
      case CacheRequest.ListVersions list -> out.put(LIST_VERSIONS).putInt(list.count());
      case CacheRequest.Fetch fetch -> fetch.version().encode(out.put(FETCH));
      case CacheRequest.Read read -> {
        read.version().encode(putId(out.put(READ), read.store().uuid()));
        out.putInt(read.offset()).putInt(read.length());
      }
      case CacheRequest.Load load ->
          putItems(
              putId(out.put(LOAD), load.store().uuid()).putLong(load.pinnedUntilMillis()),
              load.items());
      case CacheRequest.Query query -> putItems(out.put(QUERY), query.items());
      case CacheRequest.Probe probe ->
          probe.version().encode(putId(out.put(PROBE), probe.sender().uuid()));
      case CacheRequest.Unpin _ -> out.put(UNPIN);
      case CacheRequest.UnpinVolume _ -> out.put(UNPIN_VOLUME);
      case CacheRequest.QueryPins _ -> out.put(QUERY_PINS);
    }
    return MemorySegment.ofBuffer(out.putInt(0, out.position()).flip());
  }

  private static ByteBuffer putId(ByteBuffer out, UUID id) {
    return out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }

  private static void putItems(ByteBuffer out, List<CacheRequest.Item> items) {
    items.forEach(item -> item.version().encode(out.putLong(item.object())));
  }

  /**
   * Decodes a payload; empty if it is malformed, or if the reply would not fit into the client's
   * buffer.
   */
  public static Optional<CacheRequest> decode(ObjectRequest carrier, MemorySegment payload) {
    ByteBuffer in = payload.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    try {
      return in.getInt() != payload.byteSize() || payload.byteSize() > MAX_BYTES
          ? Optional.empty()
          : Optional.of(decode(in))
              .filter(
                  request ->
                      !in.hasRemaining()
                          && isValid(request)
                          && request.replyBytes() <= carrier.lengthBytes()
                          && carrier.object() <= Long.MAX_VALUE - VersionList.PAGE_OBJECTS);
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static CacheRequest decode(ByteBuffer in) {
    return switch (in.get()) {
      case LIST_VERSIONS -> new CacheRequest.ListVersions(in.getInt());
      case FETCH -> new CacheRequest.Fetch(ObjectVersion.decode(in));
      case READ ->
          new CacheRequest.Read(
              new OsdId(getId(in)), ObjectVersion.decode(in), in.getInt(), in.getInt());
      case LOAD -> new CacheRequest.Load(new OsdId(getId(in)), in.getLong(), getItems(in));
      case QUERY -> new CacheRequest.Query(getItems(in));
      case PROBE -> new CacheRequest.Probe(new NodeId(getId(in)), ObjectVersion.decode(in));
      case UNPIN -> new CacheRequest.Unpin();
      case UNPIN_VOLUME -> new CacheRequest.UnpinVolume();
      case QUERY_PINS -> new CacheRequest.QueryPins();
      default -> throw new IllegalArgumentException("unknown type of request");
    };
  }

  private static UUID getId(ByteBuffer in) {
    return new UUID(in.getLong(), in.getLong());
  }

  private static List<CacheRequest.Item> getItems(ByteBuffer in) {
    List<CacheRequest.Item> items = new ArrayList<>();
    while (in.hasRemaining()) {
      items.add(new CacheRequest.Item(in.getLong(), ObjectVersion.decode(in)));
    }
    return items;
  }

  private static boolean isValid(CacheRequest request) {
    return switch (request) {
      case CacheRequest.ListVersions(int count) -> count >= 0 && count <= VersionList.PAGE_OBJECTS;
      case CacheRequest.Fetch fetch -> fetch.version().isCacheable();
      case CacheRequest.Read read ->
          isStore(read.store())
              && read.version().isCacheable()
              && read.offset() >= 0
              && read.length() > 0
              && read.length() <= read.version().lengthBytes() - read.offset();
      case CacheRequest.Load load ->
          isStore(load.store())
              && load.pinnedUntilMillis() >= 0
              && load.items().stream()
                  .allMatch(item -> item.object() >= 0 && item.version().isCacheable());
      case CacheRequest.Query _,
          CacheRequest.QueryPins _,
          CacheRequest.Probe _,
          CacheRequest.Unpin _,
          CacheRequest.UnpinVolume _ ->
          true;
    };
  }

  private static boolean isStore(OsdId store) {
    return !store.isSet() || (store.set() > 0 && store.set() <= ObjectTarget.MAX_SET);
  }
}
