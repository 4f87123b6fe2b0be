package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.MissingParentPointerScanner;
import io.troupe.testkit.SeededSimulationRunner;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Files of release 0.1 get their true parents while their hard links move and partitions fail. */
final class ParentPointerBackfillSimTest {
  private static final int SEEDS = 100;

  private record Entry(long directory, Name name, long inode) {}

  @Test
  void everyFileGetsItsTrueParent() {
    SeededSimulationRunner.each(SEEDS, seed -> run(seed, true));
  }

  @Test
  void detectsTalliesThatOutliveARename() {
    assertThat(SeededSimulationRunner.anyFails(SEEDS, seed -> run(seed, false))).isTrue();
  }

  @Test
  void largePartitionIsScannedInStepsAndRecordsCompletion() {
    SimPartitionedVolume cluster =
        new SimPartitionedVolume(new Random(1), 1, ProtocolVersions.FIRST);
    long directory = cluster.directoryIn(0);
    List<Long> files =
        Stream.generate(() -> cluster.file(directory, cluster.name()))
            .limit(MissingParentPointerScanner.STEP + 10)
            .toList();

    cluster.upgrade();
    cluster.runUntil(() -> cluster.node(0).namespace().parents().areComplete());

    assertThat(files).allMatch(file -> parent(cluster, file) == directory);
  }

  private static void run(long seed, boolean invalidatesTallies) {
    Random random = new Random(seed);
    SimPartitionedVolume cluster = new SimPartitionedVolume(random, 3, ProtocolVersions.FIRST);
    List<Long> directories =
        IntStream.range(0, 6).mapToObj(i -> cluster.directoryIn(i % 3)).toList();
    for (int i = 0; i < 12; i++) {
      long file = cluster.file(cluster.any(directories), cluster.name());
      for (int links = random.nextInt(3); links > 0; links--) {
        cluster.link(file, cluster.any(directories), cluster.name()).orThrow();
      }
    }

    cluster.upgrade();
    if (!invalidatesTallies) {
      cluster.nodes.forEach(node -> node.process.server.batches().recordParents(inode -> {}));
    }
    cluster.injectFaultsFor(1_000);
    for (int i = 0; i < 40; i++) {
      change(
          cluster,
          cluster.any(entries(cluster, directories)),
          cluster.any(directories),
          random.nextInt(8));
      cluster.runFor(random.nextInt(8));
    }
    for (int second = 0; second < 120; second++) {
      cluster.nodes.forEach(node -> node.process.server.tick());
      cluster.runFor(1_000);
    }

    Set<Long> seen = new HashSet<>();
    entries(cluster, directories).stream()
        .filter(e -> !seen.add(e.inode()))
        .forEach(e -> cluster.unlink(e.directory(), e.name()));
    cluster.runFor(100);
    for (Entry last : entries(cluster, directories)) {
      assertThat(parent(cluster, last.inode()))
          .as("parent of %s", last)
          .isEqualTo(last.directory());
    }
  }

  private static void change(SimPartitionedVolume cluster, Entry e, long to, int dice) {
    Name name = cluster.name();
    switch (dice) {
      case 0 ->
          cluster.<Attributes>ask(
              to, r -> new VolumeCommand.Link(e.inode(), to, name, r), result -> {});
      case 1 ->
          cluster.<Done>ask(
              e.directory(),
              r -> new VolumeCommand.Unlink(e.directory(), e.name(), r),
              result -> {});
      default ->
          cluster.<Done>ask(
              e.directory(),
              r ->
                  new VolumeCommand.Rename(
                      e.directory(), e.name(), to, name, RenameMode.REPLACE, r),
              result -> {});
    }
  }

  private static List<Entry> entries(SimPartitionedVolume cluster, List<Long> directories) {
    List<Entry> all = new ArrayList<>();
    for (long directory : directories) {
      cluster
          .node(directory)
          .namespace()
          .readDirectory(directory, 0, Optional.empty(), 100, Set.of())
          .orThrow()
          .entries()
          .forEach(e -> all.add(new Entry(directory, e.name(), e.attributes().inode())));
    }
    return all;
  }

  private static long parent(SimPartitionedVolume cluster, long file) {
    return cluster.node(file).namespace().protection(file, Name.NONE).orThrow().parent();
  }
}
