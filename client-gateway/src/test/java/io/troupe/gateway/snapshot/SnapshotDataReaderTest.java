package io.troupe.gateway.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class SnapshotDataReaderTest {
  private static final Attributes FILE =
      FakeSnapshotCluster.file(9, FakeSnapshotCluster.OBJECT_BYTES + 2);
  private static final OsdId FIRST = FakeSnapshotCluster.OSDS.getFirst();

  private final FakeSnapshotCluster cluster = new FakeSnapshotCluster();
  private final byte[] buffer = {7, 7, 7, 7};

  private CompletionStage<Result<Integer>> readEnd() {
    return cluster.data.read(
        1, FILE, FakeSnapshotCluster.OBJECT_BYTES - 1, MemorySegment.ofArray(buffer));
  }

  private void migrate() {
    cluster.xlocs = cluster.xlocs.moved(FIRST, FakeSnapshotCluster.OSDS.getLast(), List.of());
  }

  @Test
  void stopsAtTheSizeInTheSnapshot() {
    assertThat(cluster.await(readEnd())).isEqualTo(Result.ok(3));
    assertThat(buffer).containsExactly(0, 1, 1, 7);
    assertThat(cluster.reads).extracting(ObjectRequest::snapshot).containsExactly(1, 1);
  }

  @ParameterizedTest
  @EnumSource(names = {"EAGAIN", "ESTALE", "ETIMEDOUT"})
  void followsMigratedData(Errno formerOsdsReply) {
    cluster.await(readEnd()).orThrow();
    migrate();
    cluster.refusals.put(FIRST, formerOsdsReply);

    assertThat(cluster.await(readEnd())).isEqualTo(Result.ok(3));
    assertThat(cluster.reads.getLast().viewVersion()).isEqualTo(2);
  }

  @Test
  void neverUsesAnExpiredLocation() {
    cluster.await(readEnd()).orThrow();
    migrate();
    cluster.reads.clear();
    cluster.timer.advance(SnapshotLayoutCache.MAX_AGE);

    cluster.await(readEnd()).orThrow();

    assertThat(cluster.reads).extracting(ObjectRequest::viewVersion).containsOnly(2);
  }

  @Test
  void waitsForAnOsdThatDoesNotKnowTheSnapshotYet() {
    cluster.refusals.put(FIRST, Errno.EBUSY);
    cluster.timer.after(Duration.ofSeconds(3), cluster.refusals::clear);

    assertThat(cluster.await(readEnd())).isEqualTo(Result.ok(3));
  }

  @Test
  void failsOnceTheSnapshotIsRemoved() {
    cluster.await(readEnd()).orThrow();
    cluster.existing = List.of();

    assertThat(cluster.await(readEnd())).isEqualTo(Result.failed(Errno.ESTALE));
  }
}
