package io.troupe.backup;

import static io.troupe.backup.BackupFixture.CLOCK;
import static io.troupe.backup.BackupFixture.MIB;
import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.MemoryVolume.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.backup.catalog.AffectedPath;
import io.troupe.backup.catalog.AffectedPath.Loss;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.catalog.TreeWalker;
import io.troupe.backup.create.BackupOptions;
import io.troupe.backup.maintenance.BackupVerifier;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.restore.RestoreOptions;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.testkit.TestSizeSelector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Damages each file of a repository in each way. A verification must name exactly the affected
 * paths, a restore must return all others, and a prune must make nothing worse.
 */
final class RepositoryDamageTest {
  private static final String ORPHANS = "/" + TreeWalker.ORPHANS_NAME;

  private enum Fault {
    FLIPPED_BIT,
    BAD_SECTOR,
    TRUNCATED,
    REMOVED
  }

  /** What a restore has returned and reported. */
  private record Restored(Map<String, String> tree, Set<AffectedPath> affected) {}

  /** Three backups and an unfinished one, with the tree of each backup by its sequence number. */
  private record History(MemoryDestination destination, Map<Long, Map<String, String>> trees) {}

  private static History history(Random random) {
    MemoryVolume volume = new MemoryVolume();
    MemoryDestination destination = new MemoryDestination();
    BackupFixture backups = new BackupFixture(volume, destination);
    List<Long> directories = new ArrayList<>(List.of(ROOT));
    List<Runnable> deletions = new ArrayList<>();
    Map<Long, Map<String, String>> trees = new HashMap<>();
    for (long sequence = 1; sequence <= 4; sequence++) {
      deletions.forEach(Runnable::run);
      deletions.clear();
      for (int i = 0; i < 18; i++) {
        long parent = directories.get(random.nextInt(directories.size()));
        String name = sequence + "-" + i;
        if (random.nextInt(5) == 0) {
          directories.add(volume.addDirectory(parent, name));
          continue;
        }
        long file =
            volume.addFile(parent, name, randomBytes(random.nextLong(), random.nextInt(900)));
        switch (random.nextInt(8)) {
          case 0 -> volume.link(file, ROOT, name + "-link");
          case 1, 2, 3, 4 -> deletions.add(() -> volume.unlink(parent, name));
          default -> {}
        }
      }
      int shares = sequence == 4 ? 2 : 1 + random.nextInt(2);
      for (int number = 1; number <= (sequence == 4 ? 1 : shares); number++) {
        backups.backUp(
            new BackupOptions(
                new Share(number, shares), false, Duration.ofHours(1), 8192, 512, false));
      }
      trees.put(sequence, volume.tree());
    }
    return new History(destination, trees);
  }

  @Test
  void eachFaultOfEachFileCostsOnlyWhatIsReported() {
    SeededSimulationRunner.each(
        TestSizeSelector.of(3, 24),
        seed -> {
          Random random = new Random(seed);
          History history = history(random);
          assertThat(history.destination().files.keySet())
              .map(name -> name.split("/", 2)[0])
              .contains("config", "packs", "manifests", "checkpoints");
          for (Fault fault : Fault.values()) {
            // Pack names are random, so the offset must not depend on the order of the files.
            int place = random.nextInt(MIB);
            for (String file : history.destination().files.keySet()) {
              try {
                check(history, file, fault, place);
              } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(fault + " " + file + ": " + e, e);
              }
            }
          }
        });
  }

  private static void check(History history, String file, Fault fault, int place)
      throws InterruptedException {
    MemoryDestination disk = history.destination().copy();
    FaultyDestination destination = new FaultyDestination(disk);
    byte[] bytes = disk.read(file).orElseThrow();
    if (bytes.length == 0 && fault != Fault.REMOVED) {
      return;
    }
    // A truncated config stays valid if it loses only its last line break.
    int offset = place % Math.max(1, bytes.length - 1);
    switch (fault) {
      case FLIPPED_BIT -> {
        bytes[offset] ^= 1;
        disk.files.put(file, bytes);
      }
      case BAD_SECTOR -> destination.badSectors.put(file, offset);
      case TRUNCATED -> disk.files.put(file, Arrays.copyOf(bytes, offset));
      case REMOVED -> disk.delete(file);
    }
    BackupFixture backups =
        new BackupFixture(new MemoryVolume(), Repository.open(destination, Optional.empty()));

    Map<String, Set<AffectedPath>> named = new HashMap<>();
    BackupVerifier.Report report =
        new BackupVerifier(backups.repository(), new Progress())
            .run(
                CLOCK,
                (backup, path) -> named.computeIfAbsent(backup, _ -> new HashSet<>()).add(path));
    assertThat(report.problems()).allMatch(problem -> problem.file().equals(file));
    if (file.contains("config")) {
      assertThat(named).isEmpty();
      // A repository of release 0.3 has no copy either.
      assertThat(report.problems())
          .hasSize(fault == Fault.REMOVED && !file.equals("config") ? 0 : 1);
    } else {
      assertThat(report.problems().isEmpty()).isEqualTo(named.isEmpty());
    }

    Map<Long, Restored> before = restoreAll(backups);
    if (file.startsWith("manifests/")) {
      assertThat(before).hasSize(2);
      assertThat(named).hasSize(fault == Fault.REMOVED ? 0 : 1);
    } else {
      assertThat(before).hasSize(3);
    }
    before.forEach(
        (sequence, restored) -> {
          assertThat(restored.affected())
              .isEqualTo(named.getOrDefault(backups.find(sequence.toString()).name(), Set.of()));
          assertExplains(restored, Objects.requireNonNull(history.trees().get(sequence)));
        });

    checkPrune(backups, disk, before);
  }

  private static Map<Long, Restored> restoreAll(BackupFixture backups) throws InterruptedException {
    Map<Long, Restored> all = new TreeMap<>();
    ManifestStore manifests = new ManifestStore(backups.repository());
    for (ManifestStore.Id id : manifests.list()) {
      if (manifests.readIfIntact(id).isPresent()) {
        MemoryRestoreTarget target = new MemoryRestoreTarget();
        Set<AffectedPath> affected =
            backups.restore(Long.toString(id.sequence()), target, RestoreOptions.DEFAULT);
        all.put(id.sequence(), new Restored(target.tree(), affected));
      }
    }
    return all;
  }

  private static Set<String> paths(Restored restored, Loss loss) {
    return restored.affected().stream()
        .filter(affected -> affected.loss() == loss)
        .map(affected -> affected.path().equals("/") ? "" : affected.path())
        .collect(Collectors.toSet());
  }

  /** Checks that a path differs from the original if and only if the report explains it. */
  private static void assertExplains(Restored restored, Map<String, String> original) {
    Set<String> lost = paths(restored, Loss.FILE);
    Set<String> incomplete = paths(restored, Loss.ENTRIES);
    Set<String> withoutAttributes = paths(restored, Loss.ATTRIBUTES);
    assertThat(lost)
        .noneMatch(restored.tree()::containsKey)
        .allMatch(path -> original.containsKey(path) || path.startsWith(ORPHANS));
    assertThat(restored.tree().keySet())
        .containsAll(paths(restored, Loss.NAME).stream().filter(p -> !lost.contains(p)).toList())
        .allMatch(path -> original.containsKey(path) || path.startsWith(ORPHANS));
    original.forEach(
        (path, description) -> {
          String actual = restored.tree().get(path);
          if (actual == null) {
            String parent = path.substring(0, path.lastIndexOf('/'));
            assertThat(
                    lost.contains(path)
                        || incomplete.contains(parent)
                        || !restored.tree().containsKey(parent))
                .as("%s is missing, and must be reported", path)
                .isTrue();
          } else if (!withoutAttributes.contains(path)) {
            // A file has fewer links if another of its names is lost.
            boolean hasAllNames = incomplete.isEmpty() && lost.isEmpty();
            assertThat(hasAllNames ? actual : withoutLinkCount(actual))
                .as(path)
                .isEqualTo(hasAllNames ? description : withoutLinkCount(description));
          }
        });
  }

  private static String withoutLinkCount(String description) {
    return description.replaceFirst(", [0-9]+,", ",");
  }

  private static void checkPrune(
      BackupFixture backups, MemoryDestination disk, Map<Long, Restored> before)
      throws InterruptedException {
    Set<String> files = Set.copyOf(disk.files.keySet());
    try {
      backups.prune("1");
    } catch (BackupException e) {
      assertThat(e).hasMessageStartingWith("the prune has stopped");
      assertThat(disk.files.keySet()).isEqualTo(files);
      return;
    }
    Map<Long, Restored> after = restoreAll(backups);
    assertThat(after).hasSize(1);
    assertThat(before).containsAllEntriesOf(after);
    if (before.values().stream().anyMatch(restored -> restored.affected().isEmpty())) {
      assertThat(after.values()).allMatch(restored -> restored.affected().isEmpty());
    }
  }

  @Test
  void aFileThatTheVolumeCouldNotReadIsNamedAndStopsNoPrune() throws InterruptedException {
    MemoryVolume volume = BackupFixture.sampleVolume();
    BackupFixture backups = new BackupFixture(volume, new MemoryDestination());
    backups.backUp();
    Map<String, String> others = volume.tree();
    volume.badBytes.put(volume.addFile(ROOT, "bad", randomBytes(1, 100)), 0L);
    backups.backUp();
    MemoryRestoreTarget target = new MemoryRestoreTarget();
    List<AffectedPath> named = new ArrayList<>();

    assertThat(backups.prune("1").removed()).hasSize(1);
    new BackupVerifier(backups.repository(), new Progress())
        .run(CLOCK, (_, path) -> named.add(path));

    assertThat(named).containsExactly(new AffectedPath("/bad", Loss.UNREADABLE));
    assertThat(backups.restore("2", target, RestoreOptions.DEFAULT))
        .containsExactlyElementsOf(named);
    assertThat(target.tree()).isEqualTo(others);
  }

  @Test
  void filesWhoseDirectoryIsLostComeBackUnderTheirInodeNumbers() throws InterruptedException {
    MemoryVolume volume = new MemoryVolume();
    long directory = volume.addDirectory(ROOT, "dir");
    for (int i = 0; i < 100; i++) {
      volume.addFile(directory, "file" + i, randomBytes(i, 100));
    }
    MemoryDestination disk = new MemoryDestination();
    FaultyDestination destination = new FaultyDestination(disk);
    BackupFixture backups = new BackupFixture(volume, destination);
    Leaf first = backups.backUp().manifest().orElseThrow().leaves().getFirst();
    destination.badSectors.put(first.blob().pack().file(), first.blob().offset());
    MemoryRestoreTarget target = new MemoryRestoreTarget();

    Set<AffectedPath> affected = backups.restore("1", target, RestoreOptions.DEFAULT);

    String found = ORPHANS + "/" + directory;
    assertThat(affected)
        .contains(new AffectedPath("/", Loss.ENTRIES), new AffectedPath(found, Loss.NAME));
    Map<String, String> restored = target.tree();
    List<String> lost = new ArrayList<>();
    volume
        .tree()
        .forEach(
            (path, description) -> {
              if (path.startsWith("/dir")
                  && !description.equals(restored.get(path.replace("/dir", found)))) {
                lost.add(path);
              }
            });
    assertThat(lost).hasSizeLessThanOrEqualTo((int) first.inodes());
  }
}
