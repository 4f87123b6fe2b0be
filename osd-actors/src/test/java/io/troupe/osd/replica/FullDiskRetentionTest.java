package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.lsm.Durability;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.osd.store.SnapshotRequests;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The entity of a file completes a truncate that a full disk splits into several commits. */
final class FullDiskRetentionTest {
  private static final long INODE = 5;
  private static final int BLOCK = 4096;
  private static final int BLOCKS = 240;

  @Test
  void aRetainedFileWithManyStagedBlocksIsTruncatedByOneRequest() throws Exception {
    SimObjectStore store = new SimObjectStore(4096);
    store.stage(4, 17, 512);
    FileDataHandle file = store.open(new FileId(SimSnapshotOsd.VOLUME, INODE));
    file.allowStaging();
    byte[] ones = new byte[BLOCK];
    Arrays.fill(ones, (byte) 1);
    for (int block = 0; block < BLOCKS; block++) {
      file.write(0, block * BLOCK, MemorySegment.ofArray(ones));
      file.sync(Durability.SYNC).toCompletableFuture().join();
      file.committed();
    }
    SnapshotRequests.install(file, () -> false, SnapshotRequests.plusOne(SnapshotSet.NONE));
    store.fill();
    SimReplicaMailbox mailbox = new SimReplicaMailbox();
    SimReplicaEntity entity =
        new SimReplicaEntity(file, mailbox, MigrationTransport.NONE, MigrationSafetyRules.ALL);
    entity.core.begin();
    List<Result<Done>> replies = new ArrayList<>();
    var location = new ReplicaLocation(new StripingPolicy(1 << 20, 1), List.of(SimObjectStore.OSD));

    entity.core.submit(new ReplicaRequest.Truncate(1, 0, location, 1, 0, replies::add));
    Random random = new Random(1);
    while (mailbox.step(random)) {}

    assertThat(replies).containsExactly(Result.ok(Done.DONE));
    assertThat(file.truncateEpoch()).isOne();
    assertThat(file.needsPurge()).isFalse();
    assertThat(store.preservedBlocks()).isEqualTo(BLOCKS);
    assertThat(store.allocatedBlocks()).isZero();
  }
}
