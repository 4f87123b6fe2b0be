package io.troupe.node.cli.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.cache.ReadOnlyReplicas;
import io.troupe.gateway.client.TroupeWatch;
import io.troupe.gateway.watch.FileChange;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.output.ProgressBar;
import io.troupe.node.cli.snapshot.IntervalConverter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe replicas fill PATH --site NAME}. */
@Command(
    name = "fill",
    description =
        "Copy a file or directory tree into the caches of a site, and pin it there. Interrupting the command is safe: running it again fetches only what is missing.",
    mixinStandardHelpOptions = true)
public final class FillReplicasCommand implements Callable<Integer> {
  /** Longer than any pin, which ends at {@link ReadOnlyReplicas#FOR_EVER}. */
  private static final String FOR_EVER = "999999w";

  @ParentCommand private @Nullable ReplicaCountCommand parent;
  @Mixin private final ReplicaTreeOptions options = new ReplicaTreeOptions();

  @Option(
      names = "--keep",
      paramLabel = "TIME",
      arity = "0..1",
      defaultValue = FOR_EVER,
      fallbackValue = FOR_EVER,
      converter = IntervalConverter.class,
      description =
          "how long to pin the data, such as 12h or 7d (default: until troupe replicas unpin)")
  private Duration keep = Duration.ZERO;

  @Option(
      names = "--follow",
      description = "then keep running until Ctrl-C, and fill each file that is created or changed")
  private boolean follow;

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (ReplicaTree tree = ReplicaTree.open(options, parent)) {
      if (options.sites.isEmpty() && tree.sites.size() > 1) {
        throw new CommandFailedException(
            "choose a site with --site: " + ReplicaTree.labels(tree.sites));
      }
      if (follow) {
        follow(tree);
        return 0;
      }
      return fill(tree, Map.of(options.path, tree.top)).exitStatus();
    }
  }

  private ReplicaTree.Summary fill(ReplicaTree tree, Map<String, Attributes> roots)
      throws InterruptedException {
    Instant until = Instant.now().plus(keep);
    ReplicaTree.Summary summary;
    try (ProgressBar bar = ProgressBar.start("Filling", "file", options.json)) {
      if (roots.values().stream().allMatch(Attributes::isRegular)) {
        bar.progress()
            .expectBytes(
                roots.values().stream().mapToLong(Attributes::sizeBytes).sum() * tree.sites.size());
      }
      summary =
          tree.apply(
              roots,
              (inode, site) ->
                  tree.fs.readOnlyReplicas().fill(inode, site, until, bar.progress()::addBytes),
              bar.progress()::addFile);
    }
    System.out.println(
        options.json
            ? summary.toJson()
            : Pluralizer.count(summary.files(), "file")
                + ", "
                + summary.bySite().entrySet().stream()
                    .map(
                        e ->
                            ByteSize.format(e.getValue().pinnedBytes())
                                + " pinned in site "
                                + ReplicaTree.label(e.getKey()))
                    .collect(Collectors.joining(", "))
                + SetReplicaCountCommand.failures(summary.failed()));
    return summary;
  }

  /**
   * Watches from before the first fill, so that no change is missed. A file is watched through its
   * directory.
   */
  private void follow(ReplicaTree tree) throws InterruptedException {
    int slash = tree.pathInVolume.lastIndexOf('/');
    Optional<String> onlyName =
        tree.top.isDirectory()
            ? Optional.empty()
            : Optional.of(tree.pathInVolume.substring(slash + 1));
    try (TroupeWatch watch =
        DirectoryTreeWalker.await(
            tree.volume.watch(
                onlyName.isEmpty()
                    ? tree.pathInVolume
                    : tree.pathInVolume.substring(0, slash + 1)))) {
      var unused = fill(tree, Map.of(options.path, tree.top));
      while (!System.out.checkError()) {
        Map<String, Attributes> changed =
            changedRoots(tree, DirectoryTreeWalker.await(watch.nextExact()), onlyName);
        if (!changed.isEmpty()) {
          unused = fill(tree, changed);
        }
      }
    }
  }

  private Map<String, Attributes> changedRoots(
      ReplicaTree tree, List<FileChange> changes, Optional<String> onlyName)
      throws InterruptedException {
    Map<String, CompletionStage<Result<Attributes>>> lookups = new LinkedHashMap<>();
    for (FileChange change : changes) {
      if (change.kind() == FileChange.Kind.LOST) {
        return Map.of(options.path, tree.troupe.await(tree.volume.stat(tree.pathInVolume)));
      }
      if (change.kind() != FileChange.Kind.DELETED
          && change.kind() != FileChange.Kind.ATTRIBUTES
          && onlyName.map(change.path()::equals).orElse(true)) {
        lookups.put(
            onlyName.isPresent() ? options.path : options.path + "/" + change.path(),
            tree.fs.getAttributes(change.inode()));
      }
    }
    Map<String, Attributes> roots = new LinkedHashMap<>();
    for (Map.Entry<String, CompletionStage<Result<Attributes>>> lookup : lookups.entrySet()) {
      switch (DirectoryTreeWalker.await(lookup.getValue())) {
        case Result.Ok<Attributes>(Attributes found) -> roots.put(lookup.getKey(), found);
        case Result.Failed<Attributes> f when DirectoryTreeWalker.isGone(f) -> {}
        case Result.Failed<Attributes> f -> throw DirectoryTreeWalker.failure(lookup.getKey(), f);
      }
    }
    return roots;
  }
}
