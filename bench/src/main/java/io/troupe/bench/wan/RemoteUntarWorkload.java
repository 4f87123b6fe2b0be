package io.troupe.bench.wan;

import io.troupe.bench.cluster.MooseFsPeer;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.TargetResults;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Unpacks an archive of small files in site b, into Troupe and into MooseFS, whose servers are in
 * site a.
 */
final class RemoteUntarWorkload {
  private static final int FILES_PER_DIRECTORY = 20;
  private static final int MAX_FILE_BYTES = 16 << 10;
  private static final int WARM_UP_DIVISOR = 10;

  /** sync(2) does not reach a FUSE file system. Parallel fsyncs take its place. */
  private static final int SYNC_THREADS = 256;

  /** The time for all files, and the number of files that were unpacked. */
  private record Pass(double seconds, int files, String description) {}

  private RemoteUntarWorkload() {}

  static void run(MainSiteCluster cluster, int files, Duration limit, TargetResults results)
      throws IOException, InterruptedException {
    WanSites sites = cluster.sites();
    Path mount = cluster.mount("b");
    int warmUpFiles = Math.ceilDiv(files, WARM_UP_DIVISOR);
    System.out.println(
        "  warm-up: "
            + unpack(
                    pack(sites.root(), warmUpFiles),
                    warmUpFiles,
                    mount.resolve("untar-warm-up"),
                    limit)
                .description());
    Path archive = pack(sites.root(), files);
    Pass ours = unpack(archive, files, mount.resolve("untar"), limit);
    System.out.println("  Troupe: " + ours.description());
    verify(cluster.mount("a").resolve("untar"), ours.files());
    sites.awaitQuiet();
    try (MooseFsPeer peer =
        new MooseFsPeer(sites.root().resolve("moosefs"), sites.host("a"), sites.host("b"))) {
      Pass theirs = unpack(archive, files, peer.start().resolve("untar"), limit);
      results.speed(
          "untar of %,d files with a final sync, against MooseFS".formatted(files),
          theirs.seconds() / ours.seconds(),
          ours.description() + "; against " + theirs.description(),
          10,
          50);
    }
  }

  private static Path pack(Path root, int files) throws IOException, InterruptedException {
    Path source = Files.createTempDirectory(root, "source-");
    for (int i = 0; i < files; i++) {
      Files.createDirectories(directory(source, i));
      Files.write(file(source, i), content(i));
    }
    Path archive = Path.of(source + ".tar");
    TimedProcess.run(source, List.of("tar", "--sort=name", "-cf", archive.toString(), "."));
    return archive;
  }

  private static Pass unpack(Path archive, int files, Path target, Duration limit)
      throws IOException, InterruptedException {
    Files.createDirectory(target);
    TimedProcess.Outcome tar =
        TimedProcess.run(
            Path.of("/"),
            List.of("tar", "-xvf", archive.toString(), "-C", target.toString()),
            limit);
    if (tar.isComplete()) {
      double sync = syncAll(target, files);
      return new Pass(
          tar.seconds() + sync,
          files,
          "%.2f s for tar and %.2f s for the sync".formatted(tar.seconds(), sync));
    }
    // tar prints a name before it writes the file.
    int done = (int) tar.output().lines().filter(name -> name.contains("/file-")).count() - 1;
    if (done < 1) {
      throw new IOException(
          "tar wrote no file to " + target + " in " + limit.toSeconds() + " s; raise --time-limit");
    }
    double seconds = tar.seconds() * files / done;
    return new Pass(
        seconds,
        done,
        "%.0f s without a sync, extrapolated from %d files in %.0f s"
            .formatted(seconds, done, tar.seconds()));
  }

  /** Syncs every file and directory, and returns the seconds that this took. */
  private static double syncAll(Path root, int files) throws IOException, InterruptedException {
    long start = System.nanoTime();
    inParallel(
        Stream.concat(
                IntStream.range(0, files)
                    .boxed()
                    .flatMap(i -> Stream.of(file(root, i), directory(root, i))),
                Stream.of(root))
            .distinct()
            .<Callable<Path>>map(path -> () -> sync(path))
            .toList());
    return (System.nanoTime() - start) / 1e9;
  }

  private static void inParallel(List<Callable<Path>> tasks)
      throws IOException, InterruptedException {
    try (ExecutorService threads = Executors.newFixedThreadPool(SYNC_THREADS)) {
      for (Future<Path> task : threads.invokeAll(tasks)) {
        task.get();
      }
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    }
  }

  private static Path sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
    return path;
  }

  /** In parallel, because each file is first recalled from the mount that wrote it. */
  private static void verify(Path root, int files) throws IOException, InterruptedException {
    inParallel(
        IntStream.range(0, files)
            .<Callable<Path>>mapToObj(
                i ->
                    () -> {
                      DataMismatchException.throwUnless(
                          Arrays.equals(Files.readAllBytes(file(root, i)), content(i)),
                          file(root, i) + " differs");
                      return file(root, i);
                    })
            .toList());
  }

  /** Names sort by number, so that an interrupted tar has written the first files. */
  private static Path directory(Path root, int file) {
    return root.resolve("directory-%09d".formatted(file / FILES_PER_DIRECTORY));
  }

  private static Path file(Path root, int file) {
    return directory(root, file).resolve("file-%09d".formatted(file));
  }

  private static byte[] content(int file) {
    SplittableRandom random = new SplittableRandom(file);
    byte[] bytes = new byte[1 + random.nextInt(MAX_FILE_BYTES)];
    random.nextBytes(bytes);
    return bytes;
  }
}
