package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.gateway.cache.ReplicaCompleteness;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.PathInMountedVolume;
import io.troupe.node.cli.connection.VolumePath;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The file or directory tree and the sites that a subcommand for read-only replicas works on. */
final class ReplicaTree implements AutoCloseable {
  /** A small file takes several round trips to the origin. */
  private static final int MAX_CONCURRENT_OPERATIONS = 64;

  /** An operation on one file in one site. */
  interface Operation {
    CompletionStage<Result<ReplicaCompleteness>> apply(long inode, String site);
  }

  /**
   * The outcome of an operation on a tree.
   *
   * @param files the number of regular files
   * @param failed the operations that have failed, each of which has been printed
   * @param bySite the sum of the successful operations
   */
  record Summary(long files, long failed, Map<String, ReplicaCompleteness> bySite) {
    String toJson() {
      return JsonOutput.of(
          Map.of(
              "files",
              files,
              "failed",
              failed,
              "sites",
              bySite.entrySet().stream()
                  .map(
                      e ->
                          Map.of(
                              "site",
                              e.getKey(),
                              "totalBytes",
                              e.getValue().totalBytes(),
                              "cachedBytes",
                              e.getValue().cachedBytes(),
                              "pinnedBytes",
                              e.getValue().pinnedBytes()))
                  .toList()));
    }

    int exitStatus() {
      return failed == 0 ? 0 : 1;
    }
  }

  final CliConnection troupe;
  final TroupeVolume volume;
  final VolumeFileSystem fs;
  final String pathInVolume;
  final Attributes top;
  final List<String> sites;

  private ReplicaTree(
      CliConnection troupe, ReplicaTreeOptions options, Optional<PathInMountedVolume> mounted)
      throws IOException, InterruptedException {
    VolumePath named =
        mounted
            .map(m -> new VolumePath(m.mount().volume(), m.inVolume()))
            .orElseGet(() -> VolumePath.parse(options.path));
    this.troupe = troupe;
    this.volume = named.open(troupe);
    this.pathInVolume = named.path();
    this.top =
        mounted.isPresent()
            ? mounted.get().verifyAndStat(troupe, volume)
            : troupe.await(volume.stat(pathInVolume));
    if (!top.isDirectory() && !top.isRegular()) {
      throw new CommandFailedException(options.path + " is neither a regular file nor a directory");
    }
    SetReplicaCountCommand.requireFeature(
        troupe.awaitWithRetry(troupe.client()::clusterView), ClusterFeature.SITES);
    this.fs = troupe.await(troupe.client().openFileSystem(named.volume()));
    this.sites = select(options.sites, troupe.await(fs.readOnlyReplicas().sites()).orThrow());
  }

  static ReplicaTree open(ReplicaTreeOptions options, @Nullable ReplicaCountCommand parent)
      throws IOException, InterruptedException {
    boolean isLocal = !options.path.contains(":/") || Files.exists(Path.of(options.path));
    Optional<PathInMountedVolume> mounted =
        isLocal ? Optional.of(PathInMountedVolume.of(Path.of(options.path))) : Optional.empty();
    CliConnection troupe =
        CliConnection.connect(
            mounted.map(options.cluster::orThatOf).orElse(options.cluster),
            ReplicaCountCommand.of(parent).load(ConfigFactory.empty()));
    boolean isOpen = false;
    try {
      ReplicaTree tree = new ReplicaTree(troupe, options, mounted);
      isOpen = true;
      return tree;
    } finally {
      if (!isOpen) {
        troupe.close();
      }
    }
  }

  private static List<String> select(List<String> requested, List<String> available) {
    List<String> sites =
        requested.stream()
            .map(name -> name.equals(NodeLabels.NO_SITE) ? "" : name)
            .distinct()
            .toList();
    if (available.isEmpty()) {
      throw new CommandFailedException(
          "no OSD with a cache is online; start one with troupe.osd.cache-size");
    }
    for (String site : sites) {
      if (!available.contains(site)) {
        throw new CommandFailedException(
            "no OSD with a cache is online in site %s; start one with troupe.osd.cache-size, or choose one of: %s"
                .formatted(label(site), labels(available)));
      }
    }
    return sites.isEmpty() ? available : sites;
  }

  static String label(String site) {
    return site.isEmpty() ? NodeLabels.NO_SITE : site;
  }

  static String labels(List<String> sites) {
    return sites.stream().map(ReplicaTree::label).collect(Collectors.joining(", "));
  }

  /**
   * Applies an operation to these files, and to all files below these directories, in each site.
   * Files that are deleted meanwhile are skipped. A full cache or a refused key ends the walk.
   *
   * @param roots by their paths for messages
   */
  Summary apply(Map<String, Attributes> roots, Operation operation, Runnable onFile)
      throws InterruptedException {
    Semaphore free = new Semaphore(MAX_CONCURRENT_OPERATIONS);
    AtomicLong files = new AtomicLong();
    AtomicLong failed = new AtomicLong();
    CompletableFuture<FsException> fatal = new CompletableFuture<>();
    Map<String, ReplicaCompleteness> bySite = new ConcurrentSkipListMap<>();
    sites.forEach(site -> bySite.put(site, ReplicaCompleteness.NOTHING));
    DirectoryTreeWalker.Visitor visitor =
        (inode, path) -> {
          throwIfDone(fatal);
          files.incrementAndGet();
          onFile.run();
          for (String site : sites) {
            free.acquire();
            var unused =
                operation
                    .apply(inode, site)
                    .exceptionally(e -> Result.failed(Errno.EIO, String.valueOf(e.getMessage())))
                    .thenAccept(
                        result -> {
                          switch (result) {
                            case Result.Ok<ReplicaCompleteness>(ReplicaCompleteness found) ->
                                bySite.merge(site, found, ReplicaCompleteness::plus);
                            case Result.Failed<ReplicaCompleteness> f
                                when DirectoryTreeWalker.isGone(f) -> {}
                            case Result.Failed<ReplicaCompleteness> f
                                when f.errno() == Errno.ENOSPC || f.errno() == Errno.EACCES ->
                                fatal.complete(failure(path, site, f));
                            case Result.Failed<ReplicaCompleteness> f -> {
                              failed.incrementAndGet();
                              System.err.println("troupe: " + failure(path, site, f).getMessage());
                            }
                          }
                          free.release();
                        });
          }
        };
    for (Map.Entry<String, Attributes> root : roots.entrySet()) {
      if (root.getValue().isDirectory()) {
        new DirectoryTreeWalker(fs::readDirectory, (inode, path) -> {}, visitor)
            .walk(root.getValue().inode(), root.getKey());
      } else if (root.getValue().isRegular()) {
        visitor.visit(root.getValue().inode(), root.getKey());
      }
    }
    free.acquire(MAX_CONCURRENT_OPERATIONS);
    throwIfDone(fatal);
    return new Summary(files.get(), failed.get(), bySite);
  }

  private static FsException failure(String path, String site, Result.Failed<?> cause) {
    return DirectoryTreeWalker.failure(path + " in site " + label(site), cause);
  }

  private static void throwIfDone(CompletableFuture<FsException> failure) {
    if (failure.isDone()) {
      throw failure.join();
    }
  }

  @Override
  public void close() {
    fs.close();
    volume.close();
    troupe.close();
  }
}
