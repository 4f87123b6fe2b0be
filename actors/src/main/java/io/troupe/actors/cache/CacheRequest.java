package io.troupe.actors.cache;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The payload of an {@link ObjectRequest.CacheCall}, which names the file, the snapshot and an
 * object. A request for a cache has the target {@code ObjectTarget.Cache}; any other is for the
 * master of the file's store. {@link CacheRequestCodec} has the format. Since protocol 21.
 */
public sealed interface CacheRequest {
  /** An object in one version. */
  record Item(long object, ObjectVersion version) {}

  /**
   * Asks a master for a {@link VersionList} from the request's object on. A count of 0 asks only
   * for the change counter.
   */
  record ListVersions(int count) implements CacheRequest {}

  /**
   * Reads the whole object from a master or from another cache, without waiting for a fetch. ESTALE
   * if it lacks that version.
   */
  record Fetch(ObjectVersion version) implements CacheRequest {}

  /**
   * Reads from a cache, which fetches the object if necessary. ESTALE if the version no longer
   * exists, ENOSPC if the cache has no room for it, and EAGAIN or EBUSY after other failures that
   * concern only this read.
   *
   * @param store the OSD or replica set that stores the object
   */
  record Read(OsdId store, ObjectVersion version, int offset, int length) implements CacheRequest {}

  /**
   * Starts to fetch the objects that a cache lacks. Replies at once, with a {@link CacheEntryState}
   * for each.
   *
   * @param pinnedUntilMillis the time since the epoch until which to pin them; no pin is shortened
   */
  record Load(OsdId store, long pinnedUntilMillis, List<Item> items) implements CacheRequest {}

  /** Asks a cache for the {@link CacheEntryState} of each object. */
  record Query(List<Item> items) implements CacheRequest {}

  /**
   * Sent by a cache that is about to fetch the object. The reply is one {@link CacheEntryState},
   * which is LOADING only if the sender should wait for the receiver.
   */
  record Probe(NodeId sender, ObjectVersion version) implements CacheRequest {}

  /**
   * Unpins one {@linkplain VersionList#PAGE_OBJECTS page} of objects, from the request's object on.
   */
  record Unpin() implements CacheRequest {}

  /** Unpins all objects of the request's volume, also those of deleted files. Since protocol 22. */
  record UnpinVolume() implements CacheRequest {}

  /**
   * Asks whether any object of the file or of its snapshots is pinned. The reply is one PINNED, or
   * empty. Since protocol 22.
   */
  record QueryPins() implements CacheRequest {}

  /** Sends one object request. */
  @FunctionalInterface
  interface Transport {
    CompletionStage<Result<ObjectIoResult>> transfer(ObjectRequest request, MemorySegment memory);
  }

  /** Returns the size of the longest reply. */
  default int replyBytes() {
    return switch (this) {
      case ListVersions list -> VersionList.encodedBytes(list.count());
      case Fetch fetch -> fetch.version().lengthBytes();
      case Read read -> read.length();
      case Load load -> load.items().size();
      case Query query -> query.items().size();
      case Probe _, QueryPins _ -> 1;
      case Unpin _, UnpinVolume _ -> 0;
    };
  }

  /**
   * Sends this request, and returns the reply.
   *
   * @param about supplies the target and the object
   */
  default CompletionStage<Result<MemorySegment>> send(ObjectRequest about, Transport transport) {
    return send(about, MemorySegment.NULL, transport);
  }

  /**
   * Sends this request. The reply goes directly into the buffer if that can hold both the request
   * and the reply.
   */
  default CompletionStage<Result<MemorySegment>> send(
      ObjectRequest about, MemorySegment buffer, Transport transport) {
    MemorySegment payload = CacheRequestCodec.encode(this);
    int length = Math.max((int) payload.byteSize(), replyBytes());
    MemorySegment memory =
        buffer.byteSize() == length ? buffer : MemorySegment.ofArray(new byte[length]);
    memory.copyFrom(payload);
    ObjectRequest call =
        new ObjectRequest.CacheCall(about.target(), new ObjectExtent(about.object(), 0, length));
    return AsyncResultCombinators.map(
        transport.transfer(call, memory), reply -> memory.asSlice(0, reply.bytes()));
  }
}
