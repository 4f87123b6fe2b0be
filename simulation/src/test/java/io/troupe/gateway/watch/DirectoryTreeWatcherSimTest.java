package io.troupe.gateway.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.UncommittedRecordOverlay;
import io.troupe.testkit.SeededSimulationRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Watches a real partition namespace that changes at any time, even during listings, and restarts
 * the watch from its cursors. Replaying the reported changes must yield the actual tree.
 */
final class DirectoryTreeWatcherSimTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(7, 7)), 0);
  private static final StripingPolicy STRIPING = new StripingPolicy(4096, 1);
  private static final ReplicaLocationList XLOCS =
      new ReplicaLocationList(
          1, List.of(new ReplicaLocation(STRIPING, List.of(new OsdId(new UUID(9, 9))))));

  /** The tree below "w" is watched. Entries that are moved out never return. */
  private static final class SimulatedVolume implements ChangeFeedSource {
    private final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
    private final NamespaceReader namespace = new NamespaceReader(PARTITION, records);
    private final Random random;
    private final List<Long> directories = new ArrayList<>();
    private long seconds = 1_000;
    private boolean isBusy;

    SimulatedVolume(long seed) {
      random = new Random(seed);
      commit(n -> n.lifecycle().initialize(new VolumePolicy(STRIPING, 0755, 0, 0)));
      directories.add(
          commit(n -> n.creates().makeDirectory(FileId.ROOT_INODE, Name.of("w"), 0755, Caller.ROOT))
              .orThrow()
              .inode());
      IntStream.range(0, 20).forEach(i -> change());
    }

    private <T> Result<T> commit(Function<NamespaceWriter, Result<T>> change) {
      UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(records);
      NamespaceWriter n =
          new NamespaceWriter(
              PARTITION, overlay, new FileTime(++seconds, 0), inode -> Result.ok(XLOCS));
      Result<T> result = change.apply(n);
      n.endOperation();
      records.commit(overlay);
      return result;
    }

    private long directory() {
      return directories.get(random.nextInt(directories.size()));
    }

    private Name any() {
      return Name.of("n" + random.nextInt(3));
    }

    void change() {
      switch (random.nextInt(9)) {
        case 0, 1 ->
            commit(n -> n.creates().makeDirectory(directory(), any(), 0755, Caller.ROOT))
                .map(a -> directories.add(a.inode()));
        case 2 -> commit(n -> n.creates().createFile(directory(), any(), 0644, Caller.ROOT, true));
        case 3 -> commit(n -> n.unlinks().unlink(directory(), any()));
        case 4 -> commit(n -> n.unlinks().removeDirectory(directory(), any()));
        case 5 ->
            commit(n -> n.creates().link(namespace.target(directory(), any()), directory(), any()));
        case 6 ->
            commit(
                n ->
                    n.renames()
                        .rename(
                            directory(),
                            any(),
                            FileId.ROOT_INODE,
                            Name.of("out" + seconds),
                            RenameMode.REPLACE));
        default ->
            commit(
                n ->
                    n.renames().rename(directory(), any(), directory(), any(), RenameMode.REPLACE));
      }
      Collection<Long> inside = tree().values();
      directories.subList(1, directories.size()).retainAll(inside);
    }

    Map<String, Long> tree() {
      Map<String, Long> all = new TreeMap<>();
      walk(directories.getFirst(), "", all);
      return all;
    }

    private void walk(long directory, String path, Map<String, Long> all) {
      for (DirectoryEntry e : namespace.readDirectory(directory, 0, 100).orThrow().entries()) {
        all.put(path + e.name(), e.attributes().inode());
        if (e.attributes().isDirectory()) {
          walk(e.attributes().inode(), path + e.name() + "/", all);
        }
      }
    }

    private <T> CompletionStage<Result<T>> afterRandomChange(Supplier<Result<T>> answer) {
      if (isBusy && random.nextBoolean()) {
        change();
      }
      return CompletableFuture.completedFuture(answer.get());
    }

    @Override
    public String name() {
      return "volume";
    }

    @Override
    public int partitions() {
      return 1;
    }

    @Override
    public CompletionStage<Result<Notices>> notices(int partition, long from, boolean waits) {
      return afterRandomChange(() -> commit(n -> n.watch(from)));
    }

    @Override
    public CompletionStage<Result<DirectoryPage>> list(long directory, long afterCookie) {
      return afterRandomChange(() -> namespace.readDirectory(directory, afterCookie, 2));
    }
  }

  private static void apply(FileChange change, Map<String, Long> tree) {
    String gone = change.from().orElse(change.path());
    Map<String, Long> moved = new TreeMap<>(tree);
    moved.keySet().removeIf(p -> !p.equals(gone) && !p.startsWith(gone + "/"));
    if (change.kind() == FileChange.Kind.CREATED) {
      assertThat(tree.put(change.path(), change.inode())).as("before %s", change).isNull();
      return;
    }
    assertThat(moved).as("before %s", change).containsEntry(gone, change.inode());
    tree.keySet().removeAll(moved.keySet());
    if (change.kind() == FileChange.Kind.MOVED) {
      moved.forEach((p, inode) -> tree.put(change.path() + p.substring(gone.length()), inode));
    }
  }

  @Test
  void replayingTheChangesYieldsTheActualTree() {
    SeededSimulationRunner.each(
        300,
        seed -> {
          SimulatedVolume volume = new SimulatedVolume(seed);
          long root = volume.directories.getFirst();
          Map<String, Long> replayed = volume.tree();
          String cursor = new DirectoryTreeWatcher(volume, root, Optional.empty()).cursor();

          for (int run = 0; run < 6; run++) {
            volume.isBusy = run < 5;
            IntStream.range(0, 15).forEach(i -> volume.change());
            List<FileChange> changes =
                new DirectoryTreeWatcher(volume, root, Optional.of(cursor)).next();
            for (FileChange change :
                changes.subList(0, volume.isBusy ? changes.size() / 2 : changes.size())) {
              apply(change, replayed);
              cursor = change.cursor();
            }
          }

          assertThat(replayed).isEqualTo(volume.tree());
        });
  }

  @Test
  void cursorOlderThanAWeekReportsLostChanges() throws InterruptedException {
    SimulatedVolume volume = new SimulatedVolume(1);
    long root = volume.directories.getFirst();
    String cursor = new DirectoryTreeWatcher(volume, root, Optional.empty()).cursor();
    IntStream.range(0, 20).forEach(i -> volume.change());
    volume.seconds += Duration.ofDays(8).toSeconds();

    IntStream.range(0, 400).forEach(i -> volume.change());

    assertThat(volume.records.table(MetadataTableId.FEED)).isEmpty();
    assertThat(new DirectoryTreeWatcher(volume, root, Optional.of(cursor)).next())
        .extracting(FileChange::kind)
        .containsExactly(FileChange.Kind.LOST);
  }

  @Test
  void reportsNamesThatAreNotUtf8WithoutLoss() throws InterruptedException {
    SimulatedVolume volume = new SimulatedVolume(1);
    long root = volume.directories.getFirst();
    DirectoryTreeWatcher watch = new DirectoryTreeWatcher(volume, root, Optional.empty());
    Name name = Name.of(new byte[] {(byte) 0xfe});

    long made =
        volume
            .commit(n -> n.creates().makeDirectory(root, name, 0755, Caller.ROOT))
            .orThrow()
            .inode();
    volume.commit(n -> n.creates().makeDirectory(made, name, 0755, Caller.ROOT));

    assertThat(watch.next().stream().map(c -> FileNameTextEncoding.escape(c.path())))
        .containsExactly("\\xfe", "\\xfe/\\xfe");
  }
}
