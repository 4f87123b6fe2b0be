package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.DirectorySegmentDisk;
import io.troupe.sharding.group.GroupMembershipReconciler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a node creates, identifies and deletes its replicas of sets. */
final class ReplicaLifecycleTest {
  private static final int THREADS = 4;

  @TempDir Path dir;

  @Test
  void concurrentCallersGetTheSameReplicaId() throws Exception {
    try (ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
      for (int round = 0; round < 30; round++) {
        Path copy = dir.resolve("" + round);
        CyclicBarrier together = new CyclicBarrier(THREADS);
        Callable<Long> name =
            () -> {
              DirectorySegmentDisk disk = DirectorySegmentDisk.in(copy);
              together.await();
              return ReplicaInstanceId.of(disk);
            };
        Set<Long> names = new HashSet<>();
        List<Future<Long>> all = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
          all.add(threads.submit(name));
        }
        for (Future<Long> f : all) {
          names.add(f.get());
        }
        assertThat(names).hasSize(1);
      }
    }
  }

  @Test
  void orphanedReplicasAreDeletedAfterARestart() throws IOException {
    DirectorySegmentDisk.in(dir.resolve("3")).writeNote("copy", new byte[8]);
    DirectorySegmentDisk.in(dir.resolve("4")).writeNote("copy", new byte[8]);
    DirectorySegmentDisk.in(dir.resolve("left-5-1")).writeNote("copy", new byte[8]);

    OrphanedReplicaDirectories left = OrphanedReplicaDirectories.renameIn(dir, Set.of(3));
    assertThat(dir.resolve("4")).doesNotExist(); // so the node can rejoin at once
    left.delete();

    try (var there = Files.list(dir)) {
      assertThat(there).containsExactly(dir.resolve("3"));
    }
    assertThat(OrphanedReplicaDirectories.renameIn(dir.resolve("none"), Set.of()).directories())
        .isEmpty();
  }

  private static ReplicaSet set(int number) {
    return new ReplicaSet(
        number, PartitionRecord.first(List.of(new NodeId(new UUID(0, 1)))), false, List.of(), 0);
  }

  /**
   * Otherwise a node whose store was once repaired would never bootstrap a set, which would then
   * have no master.
   */
  @Test
  void aSetThatIsMadeWhileTheNodeRunsIsNew() {
    ReplicaSetLister listed = new ReplicaSetLister();
    assertThat(listed.of(List.of(set(1), set(2))))
        .noneMatch(GroupMembershipReconciler.CatalogEntry::isNew);

    assertThat(listed.of(List.of(set(1), set(2), set(3))))
        .extracting(GroupMembershipReconciler.CatalogEntry::isNew)
        .containsExactly(false, false, true);

    ReplicaSetLister first = new ReplicaSetLister();
    assertThat(first.of(List.of())).isEmpty();
    assertThat(first.of(List.of(set(1)))).allMatch(GroupMembershipReconciler.CatalogEntry::isNew);
  }
}
