package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.SnapshotNamespaceReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Takes and removes snapshots during a {@link CrossPartitionSim}. Each must equal the model at one
 * moment between its request and the reply, and never change.
 */
final class CrossPartitionSnapshotSim {
  /** The entries of each directory, and the link count of each inode. */
  private record Tree(Map<Long, Map<Name, Long>> directories, Map<Long, Long> links) {
    static Tree of(DirectoryTreeModel model) {
      Tree tree = new Tree(new TreeMap<>(), new TreeMap<>());
      model.directories.forEach(
          (inode, entries) -> {
            tree.directories.put(inode, Map.copyOf(entries));
            tree.links.put(inode, model.links(inode));
            entries.values().stream()
                .filter(i -> !model.directories.containsKey(i))
                .forEach(i -> tree.links.merge(i, 1L, Long::sum));
          });
      return tree;
    }
  }

  private final CrossPartitionSim sim;
  private final List<Tree> history = new ArrayList<>(List.of(Tree.of(new DirectoryTreeModel())));
  private final Map<Integer, Tree> snapshots = new TreeMap<>();
  private boolean isEnding;
  private int taken;

  CrossPartitionSnapshotSim(long seed, Set<SnapshotSafetyRule> rules) {
    sim =
        new CrossPartitionSim(
            seed,
            TwoPhaseCommitMutant.NONE,
            new CrossPartitionSim.Workload(120, 8_000, 2_000, rules));
    sim.observer = model -> history.add(Tree.of(model));
  }

  /** Returns the number of snapshots that were taken. */
  int run() {
    createNext();
    sim.run();
    isEnding = true;
    sim.events.runFor(Duration.ofSeconds(30)); // ends the last request, restart and pause of a disk

    snapshots.forEach(
        (number, tree) -> assertThat(scan(number)).as("snapshot %d later", number).isEqualTo(tree));
    snapshots.keySet().stream().max(Integer::compare).ifPresent(this::checkReads);
    removeAll();
    return taken;
  }

  private void createNext() {
    create(sim.random.nextLong(), history.size() - 1);
  }

  private void create(long token, int firstMoment) {
    if (isEnding) {
      return;
    }
    sim.<Optional<SnapshotInfo>>ask(
        0,
        r ->
            new VolumeCommand.Snapshots(
                new SnapshotRequest.Create("", SnapshotInfo.Origin.MANUAL, token, r)),
        result -> {
          switch (result) {
            case Result.Ok<Optional<SnapshotInfo>>(Optional<SnapshotInfo> info)
                when info.isPresent() ->
                created(info.get().number(), firstMoment);
            case Result.Failed<Optional<SnapshotInfo>> f when f.errno() != Errno.EAGAIN ->
                createNext();
            default -> create(token, firstMoment);
          }
        });
  }

  private void created(int number, int firstMoment) {
    if (isEnding) {
      return;
    }
    Tree tree = scan(number);
    assertThat(history.subList(firstMoment, history.size()))
        .as("the moments that snapshot %d may show", number)
        .contains(tree);
    taken++;
    snapshots.put(number, tree);
    if (sim.events.oneIn(3)) {
      int removed = sim.events.oneOf(List.copyOf(snapshots.keySet()));
      snapshots.remove(removed);
      sim.<Done>ask(
          0,
          r -> new VolumeCommand.Snapshots(new SnapshotRequest.Remove(removed, r)),
          result -> {});
    }
    sim.after(sim.random.nextInt(200), this::createNext);
  }

  /**
   * Reads all records of a snapshot, including any that no path leads to. The trees fit into one
   * page.
   */
  private Tree scan(int number) {
    Tree tree = new Tree(new TreeMap<>(), new TreeMap<>());
    for (SimTransactionPartition partition : sim.partitions) {
      try (SnapshotNamespaceReader reader =
          new SnapshotNamespaceReader(partition.id, partition.records, number)) {
        assertThat(reader.exists(number)).as("snapshot %d in %s", number, partition.id).isTrue();
        for (SnapshotInodeChange inode : reader.inodes(0, 0, Optional.empty()).items()) {
          Attributes a = inode.value().orElseThrow().attributes();
          tree.links.put(a.inode(), (long) a.nlink());
          if (a.isDirectory()) {
            tree.directories.put(a.inode(), new TreeMap<>());
          }
        }
        for (SnapshotEntryChange entry : reader.entries(0, 0, Optional.empty()).items()) {
          SnapshotEntryChange.Link link = entry.value().orElseThrow();
          Objects.requireNonNull(tree.directories.get(entry.directory()))
              .put(link.name(), link.inode());
        }
      }
    }
    return tree;
  }

  /** Reads a snapshot as a client does, which involves the partitions of the entries' inodes. */
  private void checkReads(int number) {
    Tree tree = Objects.requireNonNull(snapshots.get(number));
    tree.directories.forEach(
        (directory, entries) -> {
          int partition = PartitionId.numberOf(directory);
          DirectoryPage page =
              await(
                  partition,
                  r ->
                      new VolumeCommand.At(
                          number, new VolumeCommand.ReadDirectory(directory, 0, 100, r)));
          assertThat(
                  page.entries().stream()
                      .collect(Collectors.toMap(DirectoryEntry::name, e -> e.attributes().inode())))
              .isEqualTo(entries);
          for (DirectoryEntry entry : page.entries()) {
            Attributes found =
                await(
                    partition,
                    r ->
                        new VolumeCommand.At(
                            number, new VolumeCommand.Lookup(directory, entry.name(), r)));
            assertThat(found).isEqualTo(entry.attributes());
            assertThat(tree.links).containsEntry(found.inode(), (long) found.nlink());
          }
        });
  }

  private void removeAll() {

    for (SnapshotInfo info : list().snapshots()) {
      this.<Done>await(
          0, r -> new VolumeCommand.Snapshots(new SnapshotRequest.Remove(info.number(), r)));
    }
    sim.events.runFor(Duration.ofSeconds(5));
    assertThat(list())
        .isEqualTo(
            new SnapshotList(List.of(), 0, Optional.empty(), Optional.empty(), Optional.empty()));
    for (MetadataTableId table :
        List.of(MetadataTableId.VERSION, MetadataTableId.CHANGED, MetadataTableId.RETAINED)) {
      sim.partitions.forEach(p -> assertThat(p.records.table(table)).as(table.name()).isEmpty());
    }
  }

  private SnapshotList list() {
    return await(0, r -> new VolumeCommand.Snapshots(new SnapshotRequest.ListAll(r)));
  }

  private <T> T await(int partition, Function<ActorRef<Result<T>>, VolumeCommand.Asked> command) {
    List<Result<T>> answers = new ArrayList<>();
    sim.partitions.get(partition).process.ask(command.apply(SimActorRefs.to(answers::add)));
    sim.events.runUntil(() -> !answers.isEmpty(), Duration.ofHours(1));
    return answers.getFirst().orThrow();
  }
}
