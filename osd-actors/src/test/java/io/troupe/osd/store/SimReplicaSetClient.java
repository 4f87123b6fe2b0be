package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.osd.replicaset.PeerSegmentClient;
import io.troupe.osd.replicaset.ReplicaStatusReport;
import io.troupe.osd.replicaset.ReplicaWatermark;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The requests of one {@link SimReplicaSetMember} to the others. A simulator decides how they
 * travel.
 */
abstract class SimReplicaSetClient implements PeerSegmentClient {
  interface RemoteCall<T> {
    T runOn(SimReplicaSetMember member) throws IOException;
  }

  interface RemoteAction {
    void runOn(SimReplicaSetMember member) throws IOException;
  }

  abstract <T> CompletionStage<T> ask(NodeId node, RemoteCall<T> call);

  /** Completes with the member's incarnation. */
  CompletionStage<Long> request(NodeId node, RemoteAction remoteAction) {
    return ask(
        node,
        m -> {
          remoteAction.runOn(m);
          return m.local().incarnation();
        });
  }

  @Override
  public int view() {
    return 1;
  }

  @Override
  public long freeBytes() {
    return 1L << 30;
  }

  @Override
  public CompletionStage<Long> write(NodeId node, int segment, long offset, MemorySegment bytes) {
    return request(node, m -> m.file(segment).write(offset, bytes.asByteBuffer()));
  }

  @Override
  public CompletionStage<Long> sync(NodeId node, int segment) {
    return request(node, m -> m.file(segment).force());
  }

  @Override
  public CompletionStage<ReplicaStatusReport> report(NodeId node) {
    return ask(node, SimReplicaSetMember::report);
  }

  @Override
  public CompletionStage<Void> advanceWatermark(
      NodeId node, ReplicaWatermark seen, ReplicaWatermark next) {
    return request(node, m -> ReplicaWatermark.advance(m.local(), seen, next))
        .thenAccept(done -> {});
  }

  @Override
  public CompletionStage<ReplicaScrubResult> check(
      NodeId node, FileId file, long from, long below) {
    return ask(node, m -> m.member.stored().check(file, from, below));
  }

  @Override
  public CompletionStage<Void> read(NodeId node, int segment, long offset, MemorySegment into) {
    return request(
            node,
            m -> {
              into.fill((byte) 0);
              if (m.local().has(segment)) {
                m.file(segment).read(offset, into.asByteBuffer());
              }
            })
        .thenAccept(done -> {});
  }

  @Override
  public void free(NodeId node, int segment, List<ByteRange> ranges) {
    var unused =
        request(
            node,
            m -> {
              if (m.local().has(segment)) {
                m.file(segment).punch(ranges);
              }
            });
  }

  @Override
  public void delete(NodeId node, int segment) {
    var unused = request(node, m -> m.delete(segment));
  }
}
