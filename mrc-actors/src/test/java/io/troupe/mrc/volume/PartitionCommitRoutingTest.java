package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.PartitionKeyRanges;
import io.troupe.mrc.journal.MetadataBatchCommitter;
import io.troupe.mrc.journal.SyncedMetadataBatchEvent;
import io.troupe.mrc.namespace.MetadataTableId;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that everything a partition's entities persist is within its key ranges. */
final class PartitionCommitRoutingTest {
  private static final PartitionId FIRST = new PartitionId(new VolumeId(new UUID(4, 4)), 1);
  private static final PartitionId OTHER = new PartitionId(FIRST.volume(), 10);

  private record Persisted(String id, WriteBatch batch) {}

  private record RecordingRoute(Store store, String id, Queue<Persisted> persisted)
      implements CommitRoute {
    @Override
    public CompletionStage<Long> commit(WriteBatch batch) {
      throw new AssertionError(id + " says under which epoch it read");
    }

    @Override
    public CompletionStage<Long> commit(WriteBatch batch, long epoch) {
      assertThat(epoch).isEqualTo(1);
      persisted.add(new Persisted(id, batch));
      return store.commit(batch, Durability.SYNC);
    }
  }

  /** Checks whether all keys of a batch belong to a partition. */
  private static final class RangeOwnershipCheck implements WriteBatch.Visitor {
    private final GroupRanges ranges;
    private boolean all = true;

    RangeOwnershipCheck(PartitionId partition) {
      ranges = PartitionKeyRanges.of(partition);
    }

    static boolean isOf(PartitionId partition, WriteBatch batch) {
      var owner = new RangeOwnershipCheck(partition);
      batch.visit(owner);
      return owner.all;
    }

    @Override
    public void put(Index index, byte[] key, byte[] value) {
      all &=
          ranges.ranges().stream()
              .anyMatch(o -> o.index().equals(index.name()) && o.range().contains(key));
    }

    @Override
    public void delete(Index index, byte[] key) {
      put(index, key, key);
    }

    @Override
    public void deleteRange(Index index, byte[] from, byte[] to) {
      throw new AssertionError("nobody here deletes ranges");
    }

    @Override
    public void add(Index index, byte[] key, long delta) {
      put(index, key, key);
    }
  }

  @Test
  void entitiesWriteOnlyTheirPartitionsRanges(@TempDir Path dir) throws Exception {
    var persisted = new LinkedBlockingQueue<Persisted>();
    try (MrcNodeFixture node = MrcNodeFixture.start(dir, "lsm-journal.query-index = off")) {
      LsmStores.get(node.system())
          .route(id -> Optional.of(new RecordingRoute(node.store(), id, persisted)));
      for (PartitionId partition : List.of(FIRST, OTHER)) {
        commit(node, partition);
        String entity = "Volume|"; // its batches also carry the changes of Files
        Persisted found =
            Objects.requireNonNull(
                persisted.poll(MrcNodeFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS), entity);
        assertThat(found.id()).startsWith(entity);
        assertThat(RangeOwnershipCheck.isOf(partition, found.batch()))
            .as("%s", found.id())
            .isTrue();
        PartitionId other = partition.equals(FIRST) ? OTHER : FIRST;
        assertThat(RangeOwnershipCheck.isOf(other, found.batch())).isFalse();
      }
    }
  }

  private static void commit(MrcNodeFixture node, PartitionId partition) {
    TestProbe<MetadataBatchCommitter.CommitNotification> probe = node.probe();
    var change =
        RecordChange.put(
            MetadataTableId.HEAD.index(), MetadataTableId.prefixOf(partition), new byte[] {1});
    node.kit()
        .spawn(MetadataBatchCommitter.create(partition, probe.ref()))
        .tell(
            new MetadataBatchCommitter.Commit(
                new SyncedMetadataBatchEvent(new MasterEpoch(1), List.of(change), false)));
    probe.expectMessage(MrcNodeFixture.TIMEOUT, new MetadataBatchCommitter.Recovered(0));
    probe.expectMessage(MrcNodeFixture.TIMEOUT, new MetadataBatchCommitter.Committed());
  }
}
