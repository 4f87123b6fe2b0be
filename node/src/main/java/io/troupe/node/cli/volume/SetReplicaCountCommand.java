package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.FileScanPage;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.cluster.FaultToleranceSummary;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.PathInMountedVolume;
import io.troupe.node.cli.connection.TroupeMountTable;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe replicas set PATH N} and {@code troupe replicas set PATH --code K+M}. */
@Command(
    name = "set",
    description =
        "Set the number of replicas or the erasure code of a file, which can stay in use, or of the files"
            + " created in a directory from now on. Interrupting the command is safe:"
            + " copies in progress finish, and running it again resumes the rest.",
    mixinStandardHelpOptions = true)
public final class SetReplicaCountCommand implements Callable<Integer> {
  /**
   * Files are processed concurrently, because even a small file takes several sequential commits.
   */
  private static final int MAX_CONCURRENT_FILES = 32;

  private static final long PROGRESS_INTERVAL_NANOS = 1_000_000_000L;

  @ParentCommand private @Nullable ReplicaCountCommand parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      index = "0",
      paramLabel = "PATH",
      description = "file or directory in a mounted volume")
  private Path path = Path.of("");

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "N",
      description = "number of replicas, 1 to 7")
  private @Nullable Integer copies;

  @Option(
      names = "--code",
      paramLabel = "K+M",
      converter = ErasureCodeConverter.class,
      description = "use an erasure code with K data and M parity shards instead of N replicas")
  private @Nullable ErasureCode code;

  @Option(
      names = {"-r", "--recursive"},
      description = "also change all existing files and directories below PATH")
  private boolean recursive;

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  private final Semaphore free = new Semaphore(MAX_CONCURRENT_FILES);
  private final AtomicLong done = new AtomicLong();
  private final AtomicLong retained = new AtomicLong();
  private final AtomicLong directories = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong copiedBytes = new AtomicLong();
  private final AtomicLong shownAt = new AtomicLong(System.nanoTime());

  @Override
  public Integer call() throws IOException, InterruptedException {
    Redundancy redundancy = redundancy();
    Path real = path.toRealPath();
    if (!Files.isDirectory(real) && !Files.isRegularFile(real)) {
      throw new CommandFailedException(path + " is neither a regular file nor a directory");
    }
    PathInMountedVolume mounted = PathInMountedVolume.of(path);
    TroupeMountTable.Mount mount = mounted.mount();
    try (CliConnection troupe =
            CliConnection.connect(
                cluster.orThatOf(mounted),
                ReplicaCountCommand.of(parent).load(ConfigFactory.empty()));
        TroupeVolume volume = troupe.await(troupe.client().openVolume(mount.volume()));
        VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(mount.volume()))) {
      Attributes top = mounted.verifyAndStat(troupe, volume);
      ClusterView view = troupe.awaitWithRetry(troupe.client()::clusterView);
      if (code != null) {
        requireFeature(view, ClusterFeature.CODES_AND_POLICIES);
      }
      var unused = troupe.awaitWithRetry(() -> fs.prepareReplicas(redundancy.number())).orThrow();
      FaultToleranceSummary.warning(redundancy.copies(), view).ifPresent(System.err::println);
      if (!top.isDirectory()) {
        startFile(fs, top.inode(), real.toString(), done);
      } else if (recursive) {
        new DirectoryTreeWalker(
                fs::readDirectory,
                (inode, name) -> updateDirectory(fs, inode, name),
                (inode, name) -> startFile(fs, inode, name, done))
            .walk(top.inode(), real.toString());
        if (top.inode() == FileId.ROOT_INODE) {
          startRetainedFiles(troupe, fs, view, volume.id());
        }
      } else {
        updateDirectory(fs, top.inode(), real.toString());
      }
      free.acquire(MAX_CONCURRENT_FILES);
    }
    printSummary();
    return failed.get() == 0 ? 0 : 1;
  }

  /**
   * Fails before any file is processed, and names the outdated nodes. A stopped mount stays
   * registered and is easily overlooked.
   */
  public static void requireFeature(ClusterView view, ClusterFeature needed) {
    if (!needed.isEnabled(view)) {
      throw new CommandFailedException(
          ("some nodes run an earlier version of Troupe: %s; upgrade them, or run troupe"
                  + " decommission for those that are permanently lost")
              .formatted(
                  view.services().stream()
                      .filter(
                          s -> !s.record().isGivenUp() && !needed.isEnabled(s.record().protocol()))
                      .map(s -> s.record().address() + (s.online() ? "" : " (offline)"))
                      .collect(Collectors.joining(", "))));
    }
  }

  /** Runs after the walk, so that it finds the files that were deleted during the walk. */
  private void startRetainedFiles(
      CliConnection troupe, VolumeFileSystem fs, ClusterView view, VolumeId volume)
      throws InterruptedException {
    if (!ClusterFeature.DATA_LOCATIONS.isEnabled(view)) {
      System.err.println(
          "deleted files in snapshots are not changed; run this command again after upgrading all nodes");
      return;
    }
    for (PartitionId partition :
        view.volume(volume).map(RegisteredVolume::partitionIds).orElse(List.of())) {
      try {
        FileScanPage page = new FileScanPage(List.of(), 0, false);
        while (!page.isLast()) {
          page = troupe.await(troupe.admin().retainedFiles(partition, page.lastLooked()));
          for (long inode : page.inodes()) {
            startFile(fs, inode, "deleted file with inode " + inode + " in a snapshot", retained);
          }
        }
      } catch (FsException e) {
        failed.incrementAndGet();
        System.err.printf(
            "troupe: cannot list the deleted files in snapshots of partition %d: %s%n",
            partition.number(), e.detail());
      }
    }
  }

  private void startFile(VolumeFileSystem fs, long inode, String name, AtomicLong count)
      throws InterruptedException {
    free.acquire();
    AtomicLong before = new AtomicLong();
    Consumer<ReplicasStatus> progress =
        now -> {
          long gain = now.copiedBytes() - before.getAndSet(now.copiedBytes());
          // The count drops when a migration restarts, which undoes progress, and between two
          // parts.
          copiedBytes.addAndGet(now.done() == 0 ? gain : Math.max(0, gain));
          printProgress();
        };
    var unused =
        outcome(fs.setReplicas(inode, redundancy().number(), progress))
            .thenAccept(
                result -> {
                  recordResult(name, count, result);
                  free.release();
                });
  }

  /**
   * Updates a directory before it is listed, so that files created meanwhile get the new count too.
   */
  private void updateDirectory(VolumeFileSystem fs, long inode, String name)
      throws InterruptedException {
    recordResult(
        name,
        directories,
        DirectoryTreeWalker.await(outcome(fs.setNewFileReplicas(inode, redundancy().number()))));
  }

  /** Turns an exception into a result, so that one file's failure does not abort the others. */
  private static <T> CompletionStage<Result<T>> outcome(CompletionStage<Result<T>> asked) {
    return asked.exceptionally(e -> Result.failed(Errno.EIO, String.valueOf(e.getMessage())));
  }

  private void recordResult(String name, AtomicLong done, Result<?> result) {
    if (!(result instanceof Result.Failed<?> f)) {
      done.incrementAndGet();
    } else if (!DirectoryTreeWalker.isGone(f)) {
      failed.incrementAndGet();
      System.err.println("troupe: " + DirectoryTreeWalker.failure(name, f).getMessage());
    }
  }

  /** Prints the progress at most once per second. */
  private void printProgress() {
    long now = System.nanoTime();
    long last = shownAt.get();
    if (!json && now - last > PROGRESS_INTERVAL_NANOS && shownAt.compareAndSet(last, now)) {
      System.out.printf("%s, %d MiB copied so far%n", files(), copiedBytes.get() >> 20);
    }
  }

  private String text() {
    if (directories.get() == 0) {
      return files();
    }
    String made =
        directories.get() == 1
            ? "new files in this directory will have " + redundancy()
            : "new files in these %d directories will have %s"
                .formatted(directories.get(), redundancy());
    return recursive ? files() + "; " + made : made;
  }

  private String files() {
    return Pluralizer.count(done.get(), "file")
        + (retained.get() == 0
            ? ""
            : " and " + Pluralizer.count(retained.get(), "deleted file") + " in snapshots")
        + " with "
        + redundancy();
  }

  private Redundancy redundancy() {
    if (code != null && copies == null) {
      return Redundancy.of(code);
    }
    if (code != null || copies == null) {
      throw new CommandFailedException("give either a number of replicas or --code K+M");
    }
    if (copies < 1 || copies > Redundancy.MAX_COPIES) {
      throw new CommandFailedException("the number of replicas must be 1 to 7, not " + copies);
    }
    return new Redundancy(copies);
  }

  private void printSummary() {
    if (json) {
      Map<String, Object> all = new LinkedHashMap<>();
      JsonOutput.putRedundancy(all, redundancy());
      all.put("files", done.get());
      all.put("snapshotFiles", retained.get());
      all.put("directories", directories.get());
      all.put("failed", failed.get());
      all.put("copiedBytes", copiedBytes.get());
      System.out.println(JsonOutput.of(all));
    } else {
      System.out.println(text() + failures(failed.get()));
    }
  }

  public static String failures(long count) {
    return count == 0 ? "" : "; " + count + " failed: run the command again to retry";
  }
}
