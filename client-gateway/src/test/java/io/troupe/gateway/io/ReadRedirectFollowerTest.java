package io.troupe.gateway.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.gateway.NodeRegistrationFixtures;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamServer;
import io.troupe.transport.ReadRedirect;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** A set's master is on another host, and a replica is on the client's host. */
final class ReadRedirectFollowerTest {
  private static final NodeId MASTER = new NodeId(new UUID(0, 1));
  private static final NodeId NEAR = new NodeId(new UUID(0, 2));
  private static final OsdId SET = OsdId.ofSet(3);
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int LENGTH = 100_001;
  private static final int SEGMENT = 4;
  private static final int FIRST_BLOCK = 250; // the read spans two parts

  private enum ReplicaBehavior {
    GOOD,
    BAD,
    BUSY,
    SILENT
  }

  private final byte[] segment = new byte[2 << 20];
  private volatile ReplicaBehavior replicaBehavior = ReplicaBehavior.GOOD;
  private final Queue<ReadRedirectRequestFields> atMaster = new ConcurrentLinkedQueue<>();
  private final Queue<ReplicaBehavior> atReplica = new ConcurrentLinkedQueue<>();

  private MemorySegment bytes(long from, long length) {
    return MemorySegment.ofArray(segment).asSlice(from, length);
  }

  private ReadRedirect reference() {
    int[] checksums =
        IntStream.range(FIRST_BLOCK, FIRST_BLOCK + Math.ceilDiv(LENGTH, ReadRedirect.BLOCK))
            .map(
                b -> {
                  CRC32C crc = new CRC32C();
                  crc.update(segment, b * ReadRedirect.BLOCK, ReadRedirect.BLOCK);
                  return (int) crc.getValue();
                })
            .toArray();
    return new ReadRedirect(
        NEAR,
        5,
        new ObjectIoResult.Read(LENGTH, 11, 12, true, OptionalInt.empty()),
        List.of(new ReadRedirect.BlockRun(SEGMENT, FIRST_BLOCK, checksums)));
  }

  private void master(ObjectRequest request, MemorySegment payload, ObjectResponder to) {
    ReadRedirectRequestFields said = request.redirect().orElseThrow();
    atMaster.add(said);
    if (said.step() == ReadRedirectRequestFields.Step.ASKS
        && said.about() == ReadRedirectRequestFields.number(NEAR)) {
      to.failed(Errno.EREMOTE, reference().encode());
    } else {
      to.ok(
          bytes((long) FIRST_BLOCK * ReadRedirect.BLOCK, LENGTH),
          new ObjectIoResult.Read(LENGTH, 11, 12, true, OptionalInt.empty()));
    }
  }

  private void copy(ObjectRequest request, MemorySegment payload, ObjectResponder to) {
    ReplicaBehavior now = replicaBehavior;
    atReplica.add(now);
    assertThat(request.file()).isEqualTo(ObjectTarget.segmentFile(3, SEGMENT));
    assertThat(request.redirect()).map(ReadRedirectRequestFields::about).contains(5L);
    long from = request.object() * ReadRedirect.PART + request.offsetInObject();
    switch (now) {
      case GOOD -> to.ok(bytes(from, request.lengthBytes()), 0);
      case BAD -> to.ok(MemorySegment.ofArray(new byte[request.lengthBytes()]), 0);
      case BUSY -> to.failed(Errno.EBUSY, "busy");
      case SILENT -> {}
    }
  }

  private static RegisteredNode osd(NodeId node, StreamEndpoint at) {
    return new RegisteredNode(
        NodeRegistrationFixtures.create(node, List.of(Role.OSD), "h:1", Optional.of(at), 1, 1),
        true,
        0,
        0,
        false,
        false,
        0,
        false);
  }

  @Test
  void fallsBackToTheMasterIfTheReplicaFails() throws Exception {
    new Random(1).nextBytes(segment);
    try (ObjectStreamServer serving =
            ObjectStreamServer.start(ObjectStreamIoTest.SETTINGS, "127.0.0.1", this::master);
        ObjectStreamServer near =
            ObjectStreamServer.start(ObjectStreamIoTest.SETTINGS, "127.0.0.1", this::copy);
        ObjectStreamClient client = ObjectStreamClient.start(ObjectStreamIoTest.SETTINGS)) {
      StreamEndpoint e = serving.endpoint();
      ClusterView view =
          new ClusterView(
              ViewVersion.NONE,
              List.of(
                  osd(MASTER, new StreamEndpoint("another", e.driverDirectory(), e.udp())),
                  osd(NEAR, near.endpoint())),
              List.of(),
              Optional.empty(),
              ProtocolVersions.NEWEST,
              List.of(
                  new ReplicaSet(
                      3, PartitionRecord.first(List.of(MASTER, NEAR)), false, List.of(), 0)));
      StubClusterRpcClient cluster =
          new StubClusterRpcClient() {
            @Override
            public ClusterView view() {
              return view;
            }

            @Override
            public Optional<NodeId> nodeOf(OsdId id) {
              return Optional.of(MASTER);
            }
          };
      ObjectStreamIo io = new ObjectStreamIo(cluster, client);
      TestConditionPoller.holds(
          "a connection to the copy", LIMIT, () -> read(io) && !atReplica.isEmpty());

      for (ReplicaBehavior c : ReplicaBehavior.values()) {
        replicaBehavior = c;
        TestConditionPoller.holds(
            "the " + c + " replica is reached in time", LIMIT, () -> readInTime(io));

        assertThat(atReplica).as("in two parts, and the end").containsOnly(c).hasSize(3);
        assertThat(atMaster)
            .extracting(ReadRedirectRequestFields::step)
            .containsExactlyElementsOf(
                switch (c) {
                  case GOOD -> List.of(ReadRedirectRequestFields.Step.ASKS);
                  case BAD ->
                      List.of(
                          ReadRedirectRequestFields.Step.ASKS,
                          ReadRedirectRequestFields.Step.DOUBTS);
                  case BUSY, SILENT ->
                      List.of(
                          ReadRedirectRequestFields.Step.ASKS,
                          ReadRedirectRequestFields.Step.MISSED);
                });
        assertThat(atMaster).allMatch(r -> r.about() == ReadRedirectRequestFields.number(NEAR));
      }
    }
  }

  /** Reads the range, and returns false if a stall may have outlasted the replica's timeout. */
  private boolean readInTime(ObjectStreamIo io) {
    atMaster.clear();
    atReplica.clear();
    assertThat(read(io)).isTrue();
    boolean sendsData =
        replicaBehavior == ReplicaBehavior.GOOD || replicaBehavior == ReplicaBehavior.BAD;
    boolean isMissed =
        atMaster.stream().anyMatch(r -> r.step() == ReadRedirectRequestFields.Step.MISSED);
    return atReplica.size() == 3 && !(sendsData && isMissed);
  }

  /** Reads the range, and returns whether the data is correct. */
  private boolean read(ObjectStreamIo io) {
    MemorySegment memory = MemorySegment.ofArray(new byte[LENGTH]);
    Result<ObjectIoResult> result =
        io.transfer(
                SET,
                ObjectRequest.of(
                    ObjectRequest.Kind.READ,
                    ObjectTarget.live(FILE, 0, 1),
                    new ObjectExtent(0, 0, LENGTH)),
                memory,
                Duration.ofSeconds(10))
            .toCompletableFuture()
            .orTimeout(60, TimeUnit.SECONDS)
            .join();
    assertThat(result)
        .isEqualTo(Result.ok(new ObjectIoResult.Read(LENGTH, 11, 12, true, OptionalInt.empty())));
    return memory.mismatch(bytes((long) FIRST_BLOCK * ReadRedirect.BLOCK, LENGTH)) < 0;
  }

  @Test
  void aSlowPingLeavesTimeToAskTheMasterAgain() {
    Duration read = Duration.ofSeconds(5);

    assertThat(ReadRedirectFollower.replicaTimeout(Duration.ofMillis(50), read)).hasMillis(700);
    assertThat(ReadRedirectFollower.replicaTimeout(Duration.ofSeconds(3), read)).hasMillis(2800);
  }
}
