package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.testkit.SeededSimulationRunner;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Replaces a name whose files are in three partitions, under lost messages and power failures. */
final class ReplacingLinkSimTest {
  private static final int SEEDS = 2_000;
  private static final int FILES = 12;
  private static final Name NAME = Name.of("object");

  @Test
  void eachVersionIsReplacedAtMostOnce() {
    SeededSimulationRunner.each(SEEDS, seed -> run(seed, true));
  }

  @Test
  void detectsLinksThatIgnoreTheirCondition() {
    assertThat(SeededSimulationRunner.anyFails(SEEDS, seed -> run(seed, false))).isTrue();
  }

  private static void run(long seed, boolean isConditional) {
    Random random = new Random(seed);
    SimPartitionedVolume cluster = new SimPartitionedVolume(random, 3, ProtocolVersions.NEWEST);
    List<Long> directories = IntStream.range(0, 3).mapToObj(cluster::directoryIn).toList();
    List<Long> files =
        Stream.generate(() -> cluster.file(cluster.any(directories), cluster.name()))
            .limit(FILES)
            .toList();
    long directory = cluster.any(directories);
    cluster.link(files.getFirst(), directory, NAME).orThrow();
    List<Long> replaced = new ArrayList<>();

    cluster.injectFaultsFor(random.nextInt(1_000));
    for (long file : files.subList(1, FILES)) {
      cluster.after(
          random.nextInt(FILES * 30),
          () -> replace(cluster, directory, file, isConditional, replaced::add));
    }
    cluster.runFor(2_000);
    // Ticks resume the transactions of restarted partitions.
    for (int second = 0; second < 30; second++) {
      cluster.nodes.forEach(node -> node.process.server.tick());
      cluster.runFor(1_000);
    }

    long current = cluster.node(directory).namespace().target(directory, NAME);
    assertThat(replaced).doesNotHaveDuplicates().doesNotContain(current);
    for (long file : files) {
      assertThat(cluster.node(file).namespace().attributes(file).orThrow().nlink())
          .isEqualTo(file == current ? 2 : 1);
    }
  }

  /** The MRC syncs a change before its reply only if it comes from a client. */
  private static RequestAttemptContext attemptOf(long client) {
    return new RequestAttemptContext(
        new OperationId(new UUID(1, client), 0, 1),
        false,
        0,
        0,
        Optional.of(MetadataDurability.INTERVAL),
        0,
        false,
        Optional.empty(),
        List.of());
  }

  /** Reports the file that an acknowledged link has expected. */
  private static void replace(
      SimPartitionedVolume cluster,
      long directory,
      long file,
      boolean isConditional,
      LongConsumer acknowledged) {
    cluster.<Attributes>ask(
        directory,
        r -> new VolumeCommand.Lookup(directory, NAME, r),
        found -> {
          if (found instanceof Result.Ok<Attributes> ok) {
            Attributes seen = ok.value();
            Optional<ExpectedInode> expected =
                Optional.of(isConditional ? ExpectedInode.of(seen) : ExpectedInode.ANY);
            cluster.<Attributes>ask(
                directory,
                r ->
                    new VolumeCommand.Once(
                        attemptOf(file),
                        new VolumeCommand.Link(file, directory, NAME, r, expected)),
                linked -> {
                  if (!(linked instanceof Result.Failed<Attributes>)) {
                    acknowledged.accept(seen.inode());
                  }
                });
          }
        });
  }
}
