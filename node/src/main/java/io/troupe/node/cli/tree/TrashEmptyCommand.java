package io.troupe.node.cli.tree;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.backup.Progress;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.output.ProgressBar;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Gatherers;
import picocli.CommandLine.Command;

/** {@code troupe trash empty PATH}. */
@Command(
    name = "empty",
    description = "Delete what the trash has at and below a path, for good.",
    mixinStandardHelpOptions = true)
final class TrashEmptyCommand extends AbstractTrashCommand {
  private static final int AT_ONCE = 256;

  private record Found(TrashWalk.Directory directory, TrashEntry entry) {}

  @Override
  void run(VolumeAdmin volume, TreeArgument target) {
    // A directory goes after its contents, which would otherwise be out of reach.
    NavigableMap<Integer, Queue<Found>> directoriesByDepth = new ConcurrentSkipListMap<>();
    Progress purged;
    try (ProgressBar bar = ProgressBar.start("purging", "file", json)) {
      purged = bar.progress();
      walkAll(volume, target)
          .run(
              problems,
              directory ->
                  new TrashWalk.Visitor() {
                    /** The MRC tells hard links apart only by their directories. */
                    private final Set<Long> ofOtherNames = new HashSet<>();

                    @Override
                    public void skip(List<TrashEntry> others) {
                      others.forEach(e -> ofOtherNames.add(e.inode()));
                    }

                    @Override
                    public List<TrashEntry> visit(List<TrashEntry> page) {
                      List<Found> files = new ArrayList<>();
                      for (TrashEntry e : page) {
                        if (e.isDirectory()) {
                          directoriesByDepth
                              .computeIfAbsent(
                                  directory.depth(), _ -> new ConcurrentLinkedQueue<>())
                              .add(new Found(directory, e));
                        } else if (ofOtherNames.contains(e.inode())) {
                          problems.add(
                              directory.pathOf(e),
                              "a hard link beside it was removed too; empty their directory to purge both");
                        } else {
                          files.add(new Found(directory, e));
                        }
                      }
                      purge(volume, files, bar.progress());
                      return page;
                    }
                  });
      for (Queue<Found> level : directoriesByDepth.descendingMap().values()) {
        level.stream()
            .gather(Gatherers.windowFixed(AT_ONCE))
            .forEach(some -> purge(volume, some, bar.progress()));
      }
    }
    System.out.println(
        json
            ? JsonOutput.of(Map.of("purged", purged.files(), "failed", problems.count()))
            : "purged " + Pluralizer.count(purged.files(), "name"));
  }

  private void purge(VolumeAdmin volume, List<Found> some, Progress progress) {
    List<CompletionStage<Result<Done>>> replies =
        some.stream().map(f -> volume.purge(f.directory().inode(), f.entry())).toList();
    for (int i = 0; i < some.size(); i++) {
      TrashEntry entry = some.get(i).entry();
      if (DirectoryTasks.await(replies.get(i)) instanceof Result.Failed<Done> f) {
        problems.add(some.get(i).directory().pathOf(entry), f);
      } else {
        progress.addFile();
      }
    }
  }
}
