package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.testkit.SeededSimulationRunner;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the trash of a volume with several partitions. */
final class TrashSimTest {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final int PARTITIONS = 3;
  private static final Name NAME = Name.of("name");

  private static SimPartitionedVolume volume(long seed, Duration retention) {
    SimPartitionedVolume volume =
        new SimPartitionedVolume(new Random(seed), PARTITIONS, ProtocolVersions.NEWEST);
    setRetention(volume, retention);
    return volume;
  }

  private static void setRetention(SimPartitionedVolume volume, Duration retention) {
    volume
        .<Done>askAndWait(
            ROOT, r -> new VolumeCommand.Trash(new TrashRequest.SetRetention(retention, r)))
        .orThrow();
  }

  private static List<TrashEntry> list(SimPartitionedVolume volume, long directory) {
    return volume
        .<TrashPage>askAndWait(
            directory,
            r ->
                new VolumeCommand.Trash(
                    new TrashRequest.ListEntries(
                        directory, Long.MAX_VALUE, TrashRequest.MAX_PAGE, r)))
        .orThrow()
        .entries();
  }

  private static Result<Attributes> restore(
      SimPartitionedVolume volume, long directory, TrashEntry e) {
    return volume.askAndWait(
        directory,
        r -> new VolumeCommand.Restore(directory, e.removedMicros(), e.inode(), e.name(), r));
  }

  private static Result<Done> purge(SimPartitionedVolume volume, long directory, TrashEntry e) {
    return volume.askAndWait(
        directory, r -> new VolumeCommand.PurgeTrash(directory, e.removedMicros(), e.inode(), r));
  }

  private static long heldInodes(SimPartitionedVolume volume) {
    return volume.nodes.stream().mapToLong(node -> node.namespace().trashUsage().inodes()).sum();
  }

  private static void expire(SimPartitionedVolume volume) {
    volume.nodes.forEach(node -> node.process.server.purgeTrash(ClusterView.EMPTY));
    volume.runFor(1_000);
  }

  /** Returns a file whose only name is in a directory of any partition. */
  private static long fileFrom(
      SimPartitionedVolume volume, long origin, long directory, Name name) {
    Name first = volume.name();
    long file = volume.file(origin, first);
    volume.link(file, directory, name).orThrow();
    volume.unlink(origin, first);
    return file;
  }

  private static SimPartitionedVolume volume() {
    SimPartitionedVolume volume = volume(1, Duration.ofHours(1));
    volume.nodes.forEach(node -> node.process.server.opens().graceOver());
    return volume;
  }

  @Test
  void aFileExpiresAfterTheRetentionAndNotBefore() {
    SimPartitionedVolume volume = volume();
    long directory = volume.directoryIn(1);
    fileFrom(volume, volume.directoryIn(2), directory, NAME);
    volume.unlink(directory, NAME);

    volume.runFor(Duration.ofMinutes(59).toMillis());
    expire(volume);
    assertThat(list(volume, directory)).singleElement().matches(e -> e.attributes().isPresent());
    assertThat(heldInodes(volume)).isOne();

    volume.runFor(Duration.ofMinutes(2).toMillis());
    expire(volume);
    assertThat(list(volume, directory)).isEmpty();
    assertThat(heldInodes(volume)).isZero();
  }

  @Test
  void aRestoreOverwritesNothing() {
    SimPartitionedVolume volume = volume();
    long directory = volume.directoryIn(1);
    fileFrom(volume, volume.directoryIn(2), directory, NAME);
    volume.unlink(directory, NAME);
    long newer = volume.file(directory, NAME);
    TrashEntry entry = list(volume, directory).getFirst();

    assertThat(entry.isNameInUse()).isTrue();
    assertThat(restore(volume, directory, entry))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EEXIST));
    assertThat(volume.node(directory).namespace().target(directory, NAME)).isEqualTo(newer);
    assertThat(list(volume, directory)).containsExactly(entry);
  }

  @Test
  void aFileIsPurgedOnlyWithTheNameThatWasRemovedLast() {
    SimPartitionedVolume volume = volume();
    long origin = volume.directoryIn(2);
    long directory = volume.directoryIn(1);
    fileFrom(volume, origin, directory, NAME);
    volume.unlink(directory, NAME);

    purge(volume, origin, list(volume, origin).getFirst()).orThrow();
    assertThat(heldInodes(volume)).isOne();

    purge(volume, directory, list(volume, directory).getFirst()).orThrow();
    assertThat(heldInodes(volume)).isZero();
    assertThat(list(volume, directory)).isEmpty();
  }

  @Test
  void aPurgeKeepsTheEntryWhileThePartitionOfItsFileIsSilent() {
    SimPartitionedVolume volume = volume();
    long directory = volume.directoryIn(1);
    fileFrom(volume, volume.directoryIn(2), directory, NAME);
    volume.unlink(directory, NAME);
    TrashEntry entry = list(volume, directory).getFirst();
    volume.faultsEnd = 1;
    volume.drops = asked -> asked instanceof VolumeCommand.Trash(TrashRequest.PurgeInode _);

    assertThat(purge(volume, directory, entry)).isInstanceOf(Result.Failed.class);

    assertThat(list(volume, directory)).containsExactly(entry);
  }

  @Test
  void aDirectoryReturnsWithItsContentsFromOtherPartitions() {
    SimPartitionedVolume volume = volume();
    long directory = volume.directoryIn(1);
    Name name = volume.lastName();
    long file = fileFrom(volume, volume.directoryIn(2), directory, NAME);
    Attributes root = volume.node(ROOT).namespace().attributes(ROOT).orThrow();
    volume.unlink(directory, NAME);
    volume.<Done>askAndWait(ROOT, r -> new VolumeCommand.RemoveDirectory(ROOT, name, r)).orThrow();

    assertThat(restore(volume, ROOT, list(volume, ROOT).getFirst()).orThrow().nlink()).isEqualTo(2);
    Attributes restored = restore(volume, directory, list(volume, directory).getFirst()).orThrow();

    assertThat(restored.inode()).isEqualTo(file);
    assertThat(restored.nlink()).isOne();
    assertThat(volume.node(ROOT).namespace().attributes(ROOT).orThrow().nlink())
        .isEqualTo(root.nlink());
    assertThat(heldInodes(volume)).isZero();
  }

  /** Removals and restores run twice at the same time, while messages and power are lost. */
  @Test
  void everyFileHasOneNameOrIsInTheTrash() {
    SeededSimulationRunner.each(
        2_000,
        seed -> {
          SimPartitionedVolume volume = volume(seed, Duration.ofHours(1));
          List<Long> directories =
              IntStream.range(0, PARTITIONS).mapToObj(volume::directoryIn).toList();
          long directory = volume.any(directories);
          List<Long> origins = List.of(volume.directoryIn(0), volume.directoryIn(1));
          Map<Name, Long> files = new LinkedHashMap<>();
          for (int i = 0; i < 4; i++) {
            Name name = volume.name();
            files.put(name, fileFrom(volume, volume.any(origins), directory, name));
          }

          volume.injectFaultsFor(3_000);
          for (int i = 0; i < 60; i++) {
            Name name = volume.any(List.copyOf(files.keySet()));
            volume.<Done>ask(directory, r -> new VolumeCommand.Unlink(directory, name, r), _ -> {});
            for (TrashEntry e :
                volume
                    .node(directory)
                    .namespace()
                    .listTrash(directory, Long.MAX_VALUE, 2)
                    .entries()) {
              volume.<Attributes>ask(
                  directory,
                  r ->
                      new VolumeCommand.Restore(
                          directory, e.removedMicros(), e.inode(), e.name(), r),
                  _ -> {});
            }
            volume.runFor(50);
          }
          // Ticks resume the transactions of restarted partitions.
          for (int second = 0; second < 30; second++) {
            volume.nodes.forEach(node -> node.process.server.tick());
            volume.runFor(1_000);
          }

          list(volume, directory).forEach(entry -> restore(volume, directory, entry).orThrow());
          files.forEach(
              (name, file) -> {
                assertThat(volume.node(directory).namespace().target(directory, name))
                    .isEqualTo(file);
                assertThat(volume.node(file).namespace().attributes(file).orThrow().nlink())
                    .isOne();
              });
          assertThat(heldInodes(volume)).isZero();
        });
  }
}
