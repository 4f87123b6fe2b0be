package io.troupe.actors.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CacheRequestCodecTest {
  private static final OsdId STORE = OsdId.ofSet(3);
  private static final ObjectVersion VERSION = new ObjectVersion(-1, 2, 8192);
  private static final List<CacheRequest.Item> ITEMS =
      Collections.nCopies(VersionList.PAGE_OBJECTS, new CacheRequest.Item(9, VERSION));
  private static final ObjectRequest CARRIER =
      ObjectRequest.of(
          ObjectRequest.Kind.CACHE,
          ObjectTarget.live(new FileId(new VolumeId(new UUID(1, 2)), 7), 0, 1),
          new ObjectExtent(0, 0, 8192));

  private static Stream<CacheRequest> valid() {
    return Stream.of(
        new CacheRequest.ListVersions(256),
        new CacheRequest.Fetch(VERSION),
        new CacheRequest.Read(STORE, VERSION, 1, 8191),
        new CacheRequest.Load(STORE, 5, ITEMS),
        new CacheRequest.Query(ITEMS),
        new CacheRequest.Probe(new NodeId(new UUID(3, 4)), VERSION),
        new CacheRequest.Unpin());
  }

  @Test
  void decodesWhatItEncodesAndNoPrefixOfIt() {
    assertThat(valid())
        .allSatisfy(
            request -> {
              MemorySegment payload = CacheRequestCodec.encode(request);

              assertThat(CacheRequestCodec.decode(CARRIER, payload)).contains(request);
              assertThat(
                      CacheRequestCodec.decode(CARRIER, payload.asSlice(0, payload.byteSize() - 1)))
                  .isEmpty();
            });
  }

  @Test
  void refusesValuesOutOfRange() {
    assertThat(
            List.of(
                new CacheRequest.ListVersions(257),
                new CacheRequest.Fetch(ObjectVersion.HOLE),
                new CacheRequest.Fetch(new ObjectVersion(1, 1, 12_288)),
                new CacheRequest.Read(STORE, VERSION, 2, 8191),
                new CacheRequest.Read(STORE, VERSION, -1, 1),
                new CacheRequest.Read(OsdId.ofSet(ObjectTarget.MAX_SET + 1), VERSION, 0, 1),
                new CacheRequest.Load(STORE, 0, List.of(new CacheRequest.Item(-1, VERSION)))))
        .allMatch(
            request ->
                CacheRequestCodec.decode(CARRIER, CacheRequestCodec.encode(request)).isEmpty());
  }
}
