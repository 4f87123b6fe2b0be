package io.troupe.backup;

import static io.troupe.backup.BackupFixture.MIB;
import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.MemoryVolume.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.backup.catalog.CheckpointStore;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.create.BackupOptions;
import io.troupe.backup.destination.DestinationFullException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/**
 * Changes a volume at random, while backups with changing shares, prunes, crashes and lost
 * snapshots happen.
 */
final class RandomHistoryTest {
  private record File(long parent, String name, long inode) {}

  @Property(tries = 6, shrinking = ShrinkingMode.OFF)
  void everyBackupEqualsItsSnapshot(@ForAll long seed) {
    Random random = new Random(seed);
    MemoryVolume volume = new MemoryVolume();
    MemoryDestination destination = new MemoryDestination();
    BackupFixture backups = new BackupFixture(volume, destination);
    List<File> files = new ArrayList<>();
    List<Long> directories = new ArrayList<>(List.of(ROOT));
    Map<Long, Map<String, String>> expected = new HashMap<>();
    ManifestStore manifests = new ManifestStore(backups.repository());
    for (int round = 1; round <= 6; round++) {
      long sequence = newestSequence(manifests) + 1;
      for (int changes = random.nextInt(60); changes > 0; changes--) {
        change(volume, files, directories, random, round + "-" + changes);
      }
      int count = 1 + random.nextInt(3);
      for (int number = 1; number <= count; number++) {
        BackupOptions options =
            BackupFixture.options(
                new Share(number, count),
                random.nextBoolean() ? Duration.ZERO : Duration.ofHours(1));
        crashing(destination, random.nextInt(20), () -> backups.backUp(options));
        if (random.nextInt(3) == 0) {
          boolean hasNoBackup = manifests.list().isEmpty();
          crashing(destination, random.nextInt(20), () -> backups.prune("2", hasNoBackup));
        }
        if (newestSequence(manifests) < sequence) {
          if (random.nextInt(6) == 0 && volume.snapshotNames().size() > 1) {
            Futures.await(volume.remove(volume.snapshotNames().getFirst()));
          }
          backups.backUp(options);
        }
      }
      // A run that completes an interrupted backup makes a second one, which may crash in turn.
      if (!new CheckpointStore(backups.repository())
          .starts(newestSequence(manifests) + 1)
          .isEmpty()) {
        backups.backUp();
      }
      assertThat(newestSequence(manifests)).isBetween(sequence, sequence + 2);
      LongStream.rangeClosed(sequence, newestSequence(manifests))
          .forEach(made -> expected.put(made, volume.tree()));
    }

    manifests
        .list()
        .forEach(
            id ->
                assertThat(backups.tree(Long.toString(id.sequence())))
                    .isEqualTo(expected.get(id.sequence())));
    assertThat(backups.verify().problems()).isEmpty();
  }

  private static long newestSequence(ManifestStore manifests) {
    return manifests.list().stream().mapToLong(ManifestStore.Id::sequence).max().orElse(0);
  }

  private static void crashing(MemoryDestination destination, int changes, Runnable operation) {
    destination.failAfter(changes);
    try {
      operation.run();
    } catch (DestinationFullException expected) { // The caller checks what the crash has left.
    } finally {
      destination.failAfter(Long.MAX_VALUE);
    }
  }

  private static void change(
      MemoryVolume volume, List<File> files, List<Long> directories, Random random, String name) {
    long parent = directories.get(random.nextInt(directories.size()));
    int size = random.nextInt(random.nextInt(12) == 0 ? 6 * MIB : 3_000);
    int kind = random.nextInt(12);
    if (kind == 0) {
      directories.add(volume.addDirectory(parent, name));
      return;
    }
    if (kind < 5 || files.isEmpty()) {
      files.add(
          new File(
              parent, name, volume.addFile(parent, name, randomBytes(random.nextLong(), size))));
      return;
    }
    File file = files.get(random.nextInt(files.size()));
    switch (kind) {
      case 5 -> {
        volume.link(file.inode(), parent, name);
        files.add(new File(parent, name, file.inode()));
      }
      case 6 ->
          volume.setContent(
              file.inode(),
              Arrays.copyOf(
                  volume.content(file.inode()),
                  random.nextBoolean() ? size : random.nextInt(4) * MIB));
      case 7 -> volume.write(file.inode(), 0, new byte[size]);
      case 8 -> volume.write(file.inode(), size, randomBytes(size, 500));
      case 9 -> volume.setXattr(file.inode(), "user.a", name);
      default -> {
        volume.unlink(file.parent(), file.name());
        files.remove(file);
      }
    }
  }
}
