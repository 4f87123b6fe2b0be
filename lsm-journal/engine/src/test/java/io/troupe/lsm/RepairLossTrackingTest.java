package io.troupe.lsm;

import static io.troupe.lsm.StoreTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.tool.Loss;
import io.troupe.lsm.tool.Repair;
import io.troupe.lsm.tool.SimDiskRepairDriver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the data losses of a repair are reported until they are resolved. */
class RepairLossTrackingTest {

  @TempDir Path place;
  private Path directory;

  /**
   * Creates two indices with one table each, deletes the table of "osd.file", and repairs the
   * store.
   */
  @BeforeEach
  void loseTheTableOfAnIndex() throws IOException {
    directory = place.resolve("store");
    try (Store store = Store.open(directory, StoreOptions.small())) {
      for (String name : List.of("osd.file", "group.log")) {
        Index index = store.index(name);
        store.commitAndWait(
            new WriteBatch().put(index, bytes("b"), bytes("1")).put(index, bytes("m"), bytes("2")),
            Durability.SYNC);
        store.checkpoint(place.resolve("copy-" + name));
      }
      assertThat(store.losses("")).isEmpty();
    }
    delete(".sst");
    Repair.run(directory, false, Map.of());
  }

  @Test
  void lossesAreReportedPerPrefixUntilResolved() throws IOException {
    try (Store store = Store.open(directory, StoreOptions.small())) {
      List<Loss> losses = store.losses("osd.");
      assertThat(losses)
          .singleElement()
          .satisfies(
              loss -> {
                assertThat(loss.indexName()).isEqualTo("osd.file");
                assertThat(loss.from()).hasValue(bytes("b"));
                assertThat(loss.through()).hasValue(bytes("m"));
                assertThat(loss.firstSequence()).isEqualTo(1);
                assertThat(loss.lastSequence()).isEqualTo(1);
              });
      assertThat(store.losses("group.")).isEmpty();
      assertThat(store.losses("")).isEqualTo(losses);

      store.resolveLosses("group.", losses);
      assertThat(store.losses("osd.")).isEqualTo(losses);
      store.resolveLosses("osd.", losses);
      assertThat(store.losses("osd.")).isEmpty();
    }
    try (Store store = Store.open(directory, StoreOptions.small())) {
      assertThat(store.losses("")).isEmpty();
    }
  }

  @Test
  void everyCopyInheritsLosses() throws Exception {
    Path checkpoint = place.resolve("checkpoint");
    Path restored = place.resolve("restored");
    Path materialised = place.resolve("materialised");
    try (Store store = Store.open(directory, StoreOptions.small());
        Snapshot snapshot = store.snapshot()) {
      store.checkpoint(checkpoint);
      snapshot.materialise(materialised, Selection.all()).done().toCompletableFuture().get();
    }
    Store.restore(checkpoint, restored);

    for (Path copy : List.of(checkpoint, restored, materialised)) {
      try (ReadOnlyStore store = Store.openReadOnly(copy, StoreOptions.small())) {
        assertThat(store.losses("osd.")).as("%s", copy).hasSize(1);
      }
    }
  }

  /** Without a manifest the lost data is unknown, so the loss must be resolved for each prefix. */
  @Test
  void lossWithoutIndexAffectsEveryPrefix() throws IOException {
    delete("manifest-");
    Repair.run(directory, false, Map.of());

    try (Store store = Store.open(directory, StoreOptions.small())) {
      List<Loss> losses = store.losses("group.");
      assertThat(losses).isNotEmpty().allMatch(loss -> loss.index() < 0);
      store.resolveLosses("group.", losses);
      assertThat(store.losses("group.")).isEmpty();
      assertThat(store.losses("osd.")).containsAll(losses);
    }
    try (Store store = Store.open(directory, StoreOptions.small())) {
      assertThat(store.losses("group.")).isEmpty();
      assertThat(store.losses("osd.")).hasSizeGreaterThan(1);
    }
  }

  @Test
  void corruptLossFileAffectsEveryIndex() throws IOException {
    Path list = directory.resolve("LOSSES");
    byte[] bytes = Files.readAllBytes(list);
    bytes[20] ^= 1;
    Files.write(list, bytes);
    assertThatThrownBy(() -> Store.open(directory, StoreOptions.small()))
        .isInstanceOf(CorruptionException.class)
        .hasMessageContaining("LOSSES");

    assertThat(Repair.run(directory, false, Map.of()).losses()).hasSize(1);

    try (Store store = Store.open(directory, StoreOptions.small())) {
      assertThat(store.losses("mrc."))
          .singleElement()
          .satisfies(loss -> assertThat(loss.index()).isNegative());
    }
  }

  /**
   * After power loss at any point of the repair, either the file is still corrupt or a loss is
   * recorded.
   */
  @Test
  void replacingCorruptLossFileIsCrashSafe() throws IOException {
    var disk = new SimLsmDisk(1, 1L << 30);
    SingleThreadedEngineDriver.open(disk, StoreOptions.small()).close();
    try (DiskFile list = disk.create("LOSSES")) {
      list.write(0, ByteBuffer.allocate(40));
      list.force();
    }
    disk.sync();

    for (int round = 0; round < 10; round++) {
      boolean interrupted = true;
      for (long at = 0; interrupted; at++) {
        SimLsmDisk repaired = disk.afterPowerLoss().losePowerAt(at);
        try {
          SimDiskRepairDriver.run(repaired, false, Map.of());
          interrupted = false;
        } catch (SimLsmDisk.PowerLoss e) {
          assertThat(repaired.isDead()).isTrue();
        }
        SimLsmDisk after = repaired.afterPowerLoss();
        if (SimDiskRepairDriver.findCorruption(after).isEmpty()) {
          assertThat(SimDiskRepairDriver.recordedLosses(after))
              .as("power lost at %s", at)
              .isNotEmpty();
        }
      }
    }
  }

  private void delete(String part) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      Path first =
          files
              .filter(file -> file.getFileName().toString().contains(part))
              .sorted()
              .findFirst()
              .orElseThrow();
      Files.delete(first);
    }
  }
}
