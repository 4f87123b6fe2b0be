package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A mounted volume with many tiny files, which is filled on first use. All its directories are
 * unpacked from one archive, so equal trees elsewhere are cheap to make.
 */
final class PopulatedVolume implements AutoCloseable {
  private static final int PROGRESS_DIRECTORIES = 100;
  private final SnapshotBenchContext context;
  private final int directories;
  private final int fileBytes;
  private BenchCluster.@Nullable TemporaryMount mount;

  PopulatedVolume(SnapshotBenchContext context, int files, int fileBytes) {
    this.context = context;
    this.directories = Math.ceilDiv(files, GeneratedFiles.PER_DIRECTORY);
    this.fileBytes = fileBytes;
  }

  String name() {
    return "files-" + files() + "-" + fileBytes;
  }

  int directories() {
    return directories;
  }

  int files() {
    return directories * GeneratedFiles.PER_DIRECTORY;
  }

  /** Returns the mount point, after filling the volume if necessary. */
  Path mount() throws IOException, InterruptedException {
    if (mount == null) {
      context.once(
          name() + "-volume",
          "creating volume " + name(),
          () -> {
            context.makeVolume(name());
            pack();
          });
      mount = context.cluster().mountTemporarily(name());
      Path root = mount.path();
      context.once(name() + "-filled", "writing " + files() + " files", () -> fill(root));
    }
    return mount.path();
  }

  /** Creates one directory of the tree anywhere. */
  void unpack(Path directory) throws IOException, InterruptedException {
    TimedProcess.run(
        Files.createDirectories(directory),
        List.of(
            "tar", "-x", "--no-same-owner", "--no-same-permissions", "-f", archive().toString()));
  }

  private Path archive() {
    return context.kept(name() + ".tar");
  }

  private void pack() throws IOException, InterruptedException {
    Path template = Files.createDirectory(context.scratch("template"));
    for (int i = 0; i < GeneratedFiles.PER_DIRECTORY; i++) {
      Files.write(GeneratedFiles.file(template, i), GeneratedFiles.content(i, fileBytes));
    }
    TimedProcess.run(
        template, List.of("tar", "-c", "--mtime=2020-01-01", "-f", archive().toString(), "."));
  }

  private void fill(Path root) throws IOException, InterruptedException {
    ParallelLoop.run(
        directories,
        number -> {
          if (number > 0 && number % PROGRESS_DIRECTORIES == 0) {
            context.log(number * GeneratedFiles.PER_DIRECTORY + " files written");
          }
          unpack(GeneratedFiles.directory(root, number));
        });
    // A snapshot makes all buffered changes durable.
    context.log(
        "flushed by a first snapshot in %.3f s".formatted(context.client().snapshot(name())));
    context.client().removeSnapshots(name());
  }

  @Override
  public void close() throws IOException {
    if (mount != null) {
      mount.close();
    }
  }
}
