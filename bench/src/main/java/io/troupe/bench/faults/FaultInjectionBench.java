package io.troupe.bench.faults;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.node.cli.volume.ErasureCodeConverter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code bench faults}: checks that no operation is lost or applied twice, and measures how long
 * applications pause.
 */
@Command(
    name = "faults",
    description =
        "Injects faults into a cluster of real processes, each in its own network namespace,"
            + " while workloads run on two mounts. Exit code 1 if a call failed, or a change"
            + " was lost or applied twice. Needs root, iproute2, git, sqlite3 and /dev/fuse.",
    mixinStandardHelpOptions = true)
public final class FaultInjectionBench implements Callable<Integer> {
  private static final String VOLUME = "safe";
  private static final long CALL_TIMEOUT_SECONDS = 150;
  private static final long LONG_PAUSE_SECONDS = 5;
  private static final int PER_MOUNT = 2;

  /** Git and SQLite pause longer, since each step starts a process that makes many system calls. */
  private static final long TOOL_THINK_FACTOR = 20;

  /** Ensures that they still run several steps per fault. */
  private static final long MAX_TOOL_THINK_MILLIS = 2000;

  @Option(
      names = "--rounds",
      description = "number of faults to inject (default: ${DEFAULT-VALUE})")
  private int rounds = 100;

  @Option(
      names = "--minutes",
      description = "start no round after this many minutes (default: ${DEFAULT-VALUE})")
  private int minutes = 720;

  @Option(names = "--seed", description = "seed for choosing faults (default: random)")
  private long seed = System.nanoTime();

  @Option(
      names = "--kinds",
      split = ",",
      description =
          "fault kinds; repeat one to make it more likely: ${COMPLETION-CANDIDATES} (default: all but LOAD; ROT and MANY need --code)")
  private List<ClusterFaultKind> kinds = List.of();

  @Option(names = "--between", description = "seconds between faults (default: ${DEFAULT-VALUE})")
  private int between = 6;

  @Option(
      names = "--away",
      description =
          "maximum seconds that a process is frozen or disconnected (default: ${DEFAULT-VALUE})")
  private int away = 30;

  @Option(
      names = "--compare-every",
      description = "rounds between verifications of the data (default: ${DEFAULT-VALUE})")
  private int compareEvery = 5;

  @Option(
      names = "--think",
      description = "milliseconds between the calls of a workload (default: ${DEFAULT-VALUE})")
  private int think = 5;

  @Option(
      names = "--open-files",
      description = "files that the workloads keep open and write to (default: ${DEFAULT-VALUE})")
  private int openFiles = 1000;

  @Option(
      names = "--quota",
      description = "set a quota across four partitions, which writers fill repeatedly")
  private boolean quota;

  @Option(
      names = "--dir",
      description = "a directory on the disk to use (default: current directory)")
  private Path dir = Path.of("");

  @Option(names = "--keep", description = "keep the nodes' data and logs even on success")
  private boolean keep;

  @Option(names = "--closed", description = "secure the cluster with keys and TLS")
  private boolean closed;

  @Option(names = "--no-snapshots", description = "take no snapshots and make no backups")
  private boolean skipsSnapshots;

  @Option(
      names = "--code",
      paramLabel = "K+M",
      converter = ErasureCodeConverter.class,
      description = "use an erasure-coded volume, whose data is coded within seconds")
  private Optional<ErasureCode> code = Optional.empty();

  @Option(
      names = "--fsx",
      paramLabel = "OPERATIONS",
      description = "also run fsx of xfstests, again and again with this many operations")
  private int fsxOperations;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws Exception {
    checkOptions();
    long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
    System.out.printf("seed %d%n", seed);
    Path place =
        Files.createTempDirectory(Files.createDirectories(dir.toAbsolutePath()), "troupe-faults-");
    FaultRoundResults faultRoundResults = new FaultRoundResults();
    boolean passed = false;
    try (BenchCluster cluster =
        BenchCluster.start(
            BenchCluster.Layout.FOR_FAULTS,
            closed,
            place,
            code.map(CodedVolumeChecker::osdsFor).orElseGet(BenchCluster.OsdSetup::standard))) {
      cluster.run(
          "mkvol",
          VOLUME,
          "--width",
          "2",
          code.isPresent() ? "--code=" + code.get() : "--replicas=3",
          "--metadata-replicas",
          "3",
          "--partitions",
          quota ? "4" : "1");
      if (quota) {
        cluster.run(
            "quota",
            "set",
            VOLUME,
            "--group",
            Integer.toString(QuotaFillWorkload.GROUP),
            "--bytes",
            Long.toString(QuotaFillWorkload.LIMIT_BYTES));
      }
      cluster.mountByNode(VOLUME);
      cluster.mountByClient(VOLUME);
      try (SnapshotBackupChecker checker = new SnapshotBackupChecker(cluster, VOLUME, place);
          CodedVolumeChecker coding = code.isPresent() ? new CodedVolumeChecker(cluster) : null) {
        passed =
            run(
                cluster,
                Optional.of(checker).filter(_ -> !skipsSnapshots),
                Optional.ofNullable(coding),
                faultRoundResults,
                place,
                end);
      }
    } catch (DataMismatchException | IOException | IllegalStateException e) {
      System.out.println("WRONG: " + e.getMessage());
    }
    System.out.print(faultRoundResults.table());
    if (passed && !keep) {
      BenchTempDirectory.delete(place);
    } else {
      printLosses(place);
      System.out.println("data and logs of the nodes are in " + place);
    }
    System.out.println(
        passed
            ? "no call failed, and no change was lost or applied twice"
            : "the run failed; see the errors above");
    return passed ? 0 : 1;
  }

  private void checkOptions() throws IOException, InterruptedException {
    if (kinds.isEmpty()) {
      kinds =
          Stream.of(ClusterFaultKind.values())
              .filter(
                  kind -> kind != ClusterFaultKind.LOAD && (code.isPresent() || !kind.needsCode()))
              .toList();
    }
    if (code.isEmpty() && kinds.stream().anyMatch(ClusterFaultKind::needsCode)) {
      throw new ParameterException(
          spec.commandLine(), "the kinds ROT and MANY need a coded volume; add --code K+M");
    }
    if (fsxOperations > 0 && !TimedProcess.isInstalled(FsxWorkload.PROGRAM)) {
      throw new ParameterException(
          spec.commandLine(),
          "fsx is not on the PATH; build ltp/fsx of xfstests, or leave out --fsx");
    }
  }

  /**
   * Prints the first errors and warnings about files in each log, which name the cause of an EIO.
   */
  private static void printLosses(Path place) throws IOException {
    try (DirectoryStream<Path> logs = Files.newDirectoryStream(place, "*.log")) {
      for (Path log : logs) {
        try (Stream<String> lines = Files.lines(log, StandardCharsets.ISO_8859_1)) {
          lines
              .filter(line -> line.matches(".* (ERROR .*|WARN .*(file=|replica=|event=gave-up).*)"))
              .limit(20)
              .forEach(line -> System.out.println(log.getFileName() + ": " + line));
        }
      }
    }
  }

  /** Runs all rounds; returns false if a call has failed. */
  private boolean run(
      BenchCluster cluster,
      Optional<SnapshotBackupChecker> snapshots,
      Optional<CodedVolumeChecker> coding,
      FaultRoundResults faultRoundResults,
      Path place,
      long end)
      throws Exception {
    Random random = new Random(seed);
    List<SelfVerifyingMountWorkload> workloads = new ArrayList<>();
    Duration thinkTime =
        Duration.ofMillis(Math.min(TOOL_THINK_FACTOR * think, MAX_TOOL_THINK_MILLIS));
    if (coding.isPresent()) { // first, because its setup is slow under load
      workloads.add(
          ColdFilesWorkload.start(
              cluster.mounts().getLast().resolve("cold"), random.nextLong(), thinkTime));
    }
    for (Path mount : cluster.mounts()) {
      for (int i = 0; i < PER_MOUNT; i++) {
        Path root = mount.resolve("work" + workloads.size());
        workloads.add(
            NamespaceChangeWorkload.start(root, random.nextLong(), Duration.ofMillis(think)));
      }
      Path root = mount.resolve("work" + workloads.size());
      workloads.add(
          RandomOverwriteWorkload.start(root, random.nextLong(), Duration.ofMillis(think)));
      int files = openFiles / cluster.mounts().size();
      if (files > 0) {
        root = mount.resolve("work" + workloads.size());
        workloads.add(
            UnsyncedWritesWorkload.start(root, files, random.nextLong(), Duration.ofMillis(think)));
      }
    }
    workloads.addAll(SqliteInsertWorkload.start(onEachMount(cluster, "sqlite"), thinkTime));
    workloads.add(GitCommitWorkload.start(onEachMount(cluster, "git").reversed(), thinkTime));
    workloads.add(
        CacheCoherenceWorkload.start(onEachMount(cluster, "shared"), Duration.ofMillis(think)));
    workloads.add(
        MetadataBurstWorkload.start(onEachMount(cluster, "bursts"), Duration.ofMillis(think)));
    Optional<QuotaFillWorkload> filling =
        quota
            ? Optional.of(
                QuotaFillWorkload.start(onEachMount(cluster, "quota"), Duration.ofSeconds(1)))
            : Optional.empty();
    filling.ifPresent(workloads::add);
    Optional<FsxWorkload> fsx =
        fsxOperations > 0
            ? Optional.of(
                FsxWorkload.start(
                    cluster.mounts().getFirst().resolve("fsx"),
                    place,
                    fsxOperations,
                    random.nextLong()))
            : Optional.empty();
    fsx.ifPresent(workloads::add);
    FaultRandomizer faultRandomizer =
        new FaultRandomizer(random, away, code.map(ErasureCode::parityShards).orElse(1));
    for (int round = 1; round <= rounds && System.nanoTime() - end < 0; round++) {
      TimeUnit.SECONDS.sleep(between);

      ClusterFaultKind fault = faultRandomizer.pick(kinds);
      if (fault.endsMounts()) { // afterwards, a loss of unsynced data could not be attributed
        verify(cluster, workloads, Optional.empty(), Optional.empty());
      }
      if (coding.isPresent()) {
        coding.get().beforeFault(fault);
      }
      if (snapshots.isPresent()) {
        if (round == 1) {
          snapshots.get().takeFirst();
          whilePaused(workloads, snapshots.get()::readFirst);
        }
        snapshots.get().beforeFault(round);
      }
      workloads.forEach(SelfVerifyingMountWorkload::takeLongestPauseSeconds);
      workloads.forEach(a -> a.expectMountFailure(fault.endsMounts()));
      Instant begun = Instant.now().truncatedTo(ChronoUnit.SECONDS);
      List<SelfVerifyingMountWorkload> watched =
          workloads.stream().filter(a -> a.measuresPauses() && !fault.endsMounts()).toList();
      try (var _ = new StallThreadDumper(cluster, watched)) {
        fault.inject(cluster, faultRandomizer);
        // External tools take seconds to show progress. Verification detects one that hangs.
        awaitProgress(
            workloads.stream().filter(a -> a.measuresPauses() || fault.endsMounts()).toList());
      }
      if (coding.isPresent()) {
        coding.get().afterFault(fault);
      }
      reportRound(round, begun, fault, workloads, faultRoundResults);
      if (snapshots.isPresent()) {
        int finished = round;
        whilePaused(workloads, () -> snapshots.get().afterFault(finished));
      }
      if (round % Math.max(1, compareEvery) == 0 && round < rounds) {
        verify(cluster, workloads, snapshots, coding);
      }
    }
    workloads.forEach(SelfVerifyingMountWorkload::stop);
    verify(cluster, workloads, snapshots, coding);
    fsx.ifPresent(work -> System.out.println("fsx: " + work.summary()));
    if (snapshots.isPresent()) {
      System.out.println("snapshots: " + snapshots.get().finish());
    }
    filling.ifPresent(work -> System.out.println("quota: " + work.summary()));
    System.out.println("copies: " + cluster.scrubUntilConsistent(VOLUME));
    workloads.forEach(
        a -> a.failures().forEach(f -> System.out.println("final verification: " + f)));
    if (coding.isPresent()) {
      System.out.println("codes: " + coding.get().summary());
      coding.get().requireCoverage(kinds.stream().anyMatch(ClusterFaultKind::destroysShards));
    }
    return faultRoundResults.failed()
            + workloads.stream().mapToInt(SelfVerifyingMountWorkload::failed).sum()
        == 0;
  }

  private static List<Path> onEachMount(BenchCluster cluster, String name) {
    return cluster.mounts().stream().map(mount -> mount.resolve(name)).toList();
  }

  private static void awaitProgress(List<SelfVerifyingMountWorkload> workloads)
      throws InterruptedException {
    int[] before = workloads.stream().mapToInt(SelfVerifyingMountWorkload::calls).toArray();
    for (int i = 0; i < before.length; i++) {
      workloads.get(i).awaitProgress(before[i], CALL_TIMEOUT_SECONDS);
      workloads.get(i).expectMountFailure(false);
    }
  }

  private static void reportRound(
      int round,
      Instant begun,
      ClusterFaultKind fault,
      List<SelfVerifyingMountWorkload> workloads,
      FaultRoundResults faultRoundResults) {
    double longest = 0;
    int failed = 0;
    int calls = 0;
    List<String> slow = new ArrayList<>();
    for (SelfVerifyingMountWorkload a : workloads) {
      double pause = a.takeLongestPauseSeconds();
      longest = a.measuresPauses() ? Math.max(longest, pause) : longest;
      if (a.measuresPauses() && pause > LONG_PAUSE_SECONDS) {
        slow.add("%.1f s: %s".formatted(pause, a.slowest()));
      }
      failed += a.failed();
      calls += a.calls();
    }
    faultRoundResults.add(fault, longest, failed);
    System.out.printf(
        "%3d %-6s longest pause %5.1f s, %d calls failed, %d succeeded in all, began %s%n",
        round, fault.label(), longest, failed, calls, begun);
    slow.forEach(s -> System.out.println("    " + s));
    workloads.forEach(a -> a.failures().forEach(f -> System.out.println("    " + f)));
  }

  /** Verifies each workload through each mount, and then the snapshots and backups. */
  private static void verify(
      BenchCluster cluster,
      List<SelfVerifyingMountWorkload> workloads,
      Optional<SnapshotBackupChecker> snapshots,
      Optional<CodedVolumeChecker> coding)
      throws Exception {
    whilePaused(
        workloads,
        () -> {
          if (coding.isPresent()) {
            coding.get().codeAll();
          }
          for (SelfVerifyingMountWorkload a : workloads) {
            for (Path mount : a.mountsToVerify(cluster.mounts())) {
              a.verify(mount);
            }
          }
          if (snapshots.isPresent()) {
            snapshots.get().verify();
          }
        });
  }

  private interface Check {
    void run() throws Exception;
  }

  /** Pauses all workloads for a check, since on a small machine they would take most of the CPU. */
  private static void whilePaused(List<SelfVerifyingMountWorkload> workloads, Check check)
      throws Exception {
    List<SelfVerifyingMountWorkload> paused = new ArrayList<>();
    try {
      for (SelfVerifyingMountWorkload a : workloads) {
        a.pause(CALL_TIMEOUT_SECONDS);
        paused.add(a);
      }
      check.run();
    } finally {
      paused.forEach(SelfVerifyingMountWorkload::resume);
    }
  }
}
