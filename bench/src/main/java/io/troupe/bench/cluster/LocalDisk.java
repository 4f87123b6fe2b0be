package io.troupe.bench.cluster;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.objects.PageCacheEvictor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures and prepares the directories in which servers keep their data. */
public record LocalDisk(List<Path> directories) {
  private static final Duration SETTLE_LIMIT = Duration.ofMinutes(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** Returns the space that the files take, without their holes. */
  public long allocatedBytes() throws IOException, InterruptedException {
    // du fails if a file disappears meanwhile, but still prints the total.
    List<String> command =
        new ArrayList<>(
            List.of("sh", "-c", "du -scB1 \"$@\" 2> /dev/null | tail -n 1 | cut -f 1", "du"));
    directories.forEach(directory -> command.add(directory.toString()));
    return Long.parseLong(TimedProcess.run(Path.of("/"), command).output().strip());
  }

  /** Waits until the allocated space has not changed by a MiB for some time, and returns it. */
  public long awaitRest(Duration quiet) throws IOException, InterruptedException {
    Deadline limit = Deadline.after(SETTLE_LIMIT);
    Deadline rested = Deadline.after(quiet);
    long reference = allocatedBytes();
    long bytes = reference;
    while (!rested.hasExpired()) {
      if (limit.hasExpired()) {
        throw new IOException(
            "the used space still changes after "
                + SETTLE_LIMIT.toSeconds()
                + " s in "
                + directories);
      }
      Thread.sleep(POLL_INTERVAL);
      bytes = allocatedBytes();
      if (Math.abs(bytes - reference) >= StampedFiles.MIB) {
        reference = bytes;
        rested = Deadline.after(quiet);
      }
    }
    return bytes;
  }

  /** Writes the dirty pages of the file system, and returns the seconds that this took. */
  public double sync() throws IOException, InterruptedException {
    return TimedProcess.run(Path.of("/"), List.of("sync", "-f", directories.getFirst().toString()))
        .seconds();
  }

  public List<Path> files() throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path directory : directories) {
      files.addAll(StoredFiles.below(directory));
    }
    return files;
  }

  /** Reads files that are in no page cache, and returns the MiB per second. */
  public double readCold(StampedFiles files) throws IOException, InterruptedException {
    for (Path path : files.paths()) {
      PageCacheEvictor.drop(path);
    }
    evict();
    return files.read();
  }

  /** Removes all files from the page cache. */
  public void evict() throws IOException, InterruptedException {
    sync();
    for (Path file : files()) {
      try {
        PageCacheEvictor.drop(file);
      } catch (IOException e) {
        if (Files.exists(file)) {
          throw e;
        }
      }
    }
  }
}
