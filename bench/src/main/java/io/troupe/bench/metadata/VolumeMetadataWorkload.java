package io.troupe.bench.metadata;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.fs.InodeFileSystem;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Creates, stats, renames and unlinks files in the root of a dedicated volume. A listing verifies
 * the results outside the measured time.
 */
final class VolumeMetadataWorkload {
  private static final int MAX_FILES = 20_000;
  private static final int PAGE = 4_096;
  private static final Duration UNLIMITED = Duration.ofDays(1);
  private static final long WAIT_SECONDS = 30;
  private static final long ROOT = FileId.ROOT_INODE;

  private final InodeFileSystem fs;
  private final int inFlight;
  private final Duration limit;

  /** The number of files in this round, of which the first {@code renamed} have their new name. */
  private int files;

  private int renamed;

  private VolumeMetadataWorkload(InodeFileSystem fs, int inFlight, Duration limit) {
    this.fs = fs;
    this.inFlight = inFlight;
    this.limit = limit;
  }

  static VolumeMetadataWorkload of(TroupeClient client, int inFlight, Duration limit)
      throws Exception {
    String volume = "bench-" + inFlight;
    var policy = new VolumePolicy(new StripingPolicy(1 << 20, 1), 0755, 0, 0).withReplicas(1);
    var unused = await(client.createVolume(volume, policy, 1));
    return new VolumeMetadataWorkload(await(client.openFileSystem(volume)), inFlight, limit);
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(WAIT_SECONDS, TimeUnit.SECONDS);
  }

  private static Name name(int file, boolean isRenamed) {
    return Name.of((isRenamed ? "renamed-" : "file-") + file);
  }

  private Name nameOf(int file) {
    return name(file, file < renamed);
  }

  private static List<BenchMeasurement> rate(ClosedLoopLoadGenerator.RunResult runResult) {
    return List.of(new BenchMeasurement("", MeasurementUnit.OPERATIONS, runResult.perSecond()));
  }

  /** Measures creates, including the close. */
  List<BenchMeasurement> create() throws Exception {
    ClosedLoopLoadGenerator.RunResult runResult =
        ClosedLoopLoadGenerator.run(inFlight, MAX_FILES, limit, this::createOne);
    files = runResult.count();
    renamed = 0;
    verify();
    return rate(runResult);
  }

  private CompletionStage<? extends Result<?>> createOne(int file) {
    return fs.create(ROOT, name(file, false), 0644, Caller.ROOT, true, false)
        .thenCompose(opened -> fs.release(opened.orThrow().handle()));
  }

  List<BenchMeasurement> stat() throws Exception {
    ClosedLoopLoadGenerator.RunResult runResult =
        ClosedLoopLoadGenerator.run(
            inFlight, 10 * MAX_FILES, limit, i -> fs.lookup(ROOT, nameOf(i % files)));
    return rate(runResult);
  }

  List<BenchMeasurement> rename() throws Exception {
    ClosedLoopLoadGenerator.RunResult runResult =
        ClosedLoopLoadGenerator.run(
            inFlight,
            files,
            limit,
            i -> fs.rename(ROOT, name(i, false), ROOT, name(i, true), RenameMode.NO_REPLACE));
    renamed = runResult.count();
    verify();
    return rate(runResult);
  }

  /** Unlinks all files, so that the next round begins with an empty directory. */
  List<BenchMeasurement> unlink() throws Exception {
    ClosedLoopLoadGenerator.RunResult runResult =
        ClosedLoopLoadGenerator.run(inFlight, files, UNLIMITED, i -> fs.unlink(ROOT, nameOf(i)));
    Result<Attributes> gone = await(fs.lookup(ROOT, nameOf(0)));
    DataMismatchException.throwUnless(
        gone instanceof Result.Failed<Attributes>(Errno errno, String _) && errno == Errno.ENOENT,
        "an unlinked file is still there");
    files = 0;
    verify();
    return rate(runResult);
  }

  private void verify() throws Exception {
    Set<Name> expected = new HashSet<>();
    for (int i = 0; i < files; i++) {
      expected.add(nameOf(i));
    }
    Set<Name> found = new HashSet<>();
    long after = 0;
    boolean last = false;
    while (!last) {
      DirectoryPage page = await(fs.readDirectory(ROOT, after, PAGE)).orThrow();
      for (DirectoryEntry e : page.entries()) {
        found.add(e.name());
        after = e.cookie();
      }
      last = page.last();
    }
    DataMismatchException.throwUnless(
        found.equals(expected), found.size() + " files exist, expected " + expected.size());
  }
}
