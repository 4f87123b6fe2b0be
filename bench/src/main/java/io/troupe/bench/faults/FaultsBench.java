package io.troupe.bench.faults;

import io.troupe.bench.cluster.Cluster;
import io.troupe.bench.report.Scratch;
import io.troupe.bench.report.WrongResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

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
public final class FaultsBench implements Callable<Integer> {
  private static final String VOLUME = "safe";
  private static final long LONGEST_CALL = 150;
  private static final long LONG_PAUSE_SECONDS = 5;
  private static final int PER_MOUNT = 2;

  /** Git and SQLite pause longer, since each step starts a process that makes many system calls. */
  private static final long TOOLS_THINK = 20;

  /** Ensures that they still run several steps per fault. */
  private static final long TOOLS_LONGEST_THINK = 2000;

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
          "fault kinds; repeat one to make it more likely: ${COMPLETION-CANDIDATES} (default: all but LOAD)")
  private List<Fault> kinds = List.copyOf(EnumSet.complementOf(EnumSet.of(Fault.LOAD)));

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

  @Override
  public Integer call() throws Exception {
    long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
    System.out.printf("seed %d%n", seed);
    Path place = Files.createTempDirectory(dir.toAbsolutePath(), "troupe-faults-");
    Outcomes outcomes = new Outcomes();
    boolean right = false;
    try (Cluster cluster = Cluster.start(Cluster.Layout.FOR_FAULTS, closed, place)) {
      cluster.run(
          "mkvol",
          VOLUME,
          "--width",
          "2",
          "--replicas",
          "3",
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
            Integer.toString(QuotaWork.GROUP),
            "--bytes",
            Long.toString(QuotaWork.LIMIT_BYTES));
      }
      cluster.mountByNode(VOLUME);
      cluster.mountFromOutside(VOLUME);
      right = run(cluster, outcomes, end);
    } catch (WrongResult | IOException | IllegalStateException e) {
      System.out.println("WRONG: " + e.getMessage());
    }
    System.out.print(outcomes.table());
    if (right && !keep) {
      Scratch.delete(place);
    } else {
      printLosses(place);
      System.out.println("data and logs of the nodes are in " + place);
    }
    System.out.println(right ? "nothing failed, was lost or done twice" : "not all went well");
    return right ? 0 : 1;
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
  private boolean run(Cluster cluster, Outcomes outcomes, long end) throws Exception {
    Random random = new Random(seed);
    List<Application> applications = new ArrayList<>();
    for (Path mount : cluster.mounts()) {
      for (int i = 0; i < PER_MOUNT; i++) {
        Path root = mount.resolve("work" + applications.size());
        applications.add(NamesWork.start(root, random.nextLong(), Duration.ofMillis(think)));
      }
      Path root = mount.resolve("work" + applications.size());
      applications.add(BlocksWork.start(root, random.nextLong(), Duration.ofMillis(think)));
      int files = openFiles / cluster.mounts().size();
      if (files > 0) {
        root = mount.resolve("work" + applications.size());
        applications.add(
            OpenFilesWork.start(root, files, random.nextLong(), Duration.ofMillis(think)));
      }
    }
    Duration thinks = Duration.ofMillis(Math.min(TOOLS_THINK * think, TOOLS_LONGEST_THINK));
    applications.addAll(SqliteWork.start(inEach(cluster, "sqlite"), thinks));
    applications.add(GitWork.start(inEach(cluster, "git").reversed(), thinks));
    applications.add(SharedWork.start(inEach(cluster, "shared"), Duration.ofMillis(think)));
    applications.add(BurstWork.start(inEach(cluster, "bursts"), Duration.ofMillis(think)));
    Optional<QuotaWork> filling =
        quota
            ? Optional.of(QuotaWork.start(inEach(cluster, "quota"), Duration.ofSeconds(1)))
            : Optional.empty();
    filling.ifPresent(applications::add);
    Dice dice = new Dice(random, away);
    for (int round = 1; round <= rounds && System.nanoTime() - end < 0; round++) {
      TimeUnit.SECONDS.sleep(between);
      Fault fault = dice.any(kinds);
      if (fault.endsMounts()) { // afterwards, a loss of unsynced data could not be attributed
        verify(cluster, applications);
      }
      applications.forEach(Application::longestSeconds);
      applications.forEach(a -> a.expectEndOfMount(fault.endsMounts()));
      Instant begun = Instant.now().truncatedTo(ChronoUnit.SECONDS);
      List<Application> watched =
          applications.stream().filter(a -> a.isQuick() && !fault.endsMounts()).toList();
      try (var _ = new StallWatch(cluster, watched)) {
        fault.happen(cluster, dice);
        // External tools take seconds to show progress. Verification detects one that hangs.
        awaitProgress(
            applications.stream().filter(a -> a.isQuick() || fault.endsMounts()).toList());
      }
      tell(round, begun, fault, applications, outcomes);
      if (round % Math.max(1, compareEvery) == 0 && round < rounds) {
        verify(cluster, applications);
      }
    }
    applications.forEach(Application::stop);
    verify(cluster, applications);
    filling.ifPresent(work -> System.out.println("quota: " + work.summary()));
    System.out.println("copies: " + cluster.compareCopies(VOLUME));
    applications.forEach(a -> a.failures().forEach(f -> System.out.println("in the end: " + f)));
    return outcomes.failed() + applications.stream().mapToInt(Application::failed).sum() == 0;
  }

  private static List<Path> inEach(Cluster cluster, String name) {
    return cluster.mounts().stream().map(mount -> mount.resolve(name)).toList();
  }

  private static void awaitProgress(List<Application> applications) throws InterruptedException {
    int[] before = applications.stream().mapToInt(Application::calls).toArray();
    for (int i = 0; i < before.length; i++) {
      applications.get(i).awaitProgress(before[i], LONGEST_CALL);
      applications.get(i).expectEndOfMount(false);
    }
  }

  private static void tell(
      int round, Instant begun, Fault fault, List<Application> applications, Outcomes outcomes) {
    double longest = 0;
    int failed = 0;
    int calls = 0;
    List<String> slow = new ArrayList<>();
    for (Application a : applications) {
      double pause = a.longestSeconds();
      longest = a.isQuick() ? Math.max(longest, pause) : longest;
      if (a.isQuick() && pause > LONG_PAUSE_SECONDS) {
        slow.add("%.1f s: %s".formatted(pause, a.slowest()));
      }
      failed += a.failed();
      calls += a.calls();
    }
    outcomes.add(fault, longest, failed);
    System.out.printf(
        "%3d %-6s longest pause %5.1f s, %d calls failed, %d succeeded in all, began %s%n",
        round, fault.label(), longest, failed, calls, begun);
    slow.forEach(s -> System.out.println("    " + s));
    applications.forEach(a -> a.failures().forEach(f -> System.out.println("    " + f)));
  }

  /**
   * Verifies each workload through each mount. All workloads pause, since on a small machine they
   * would take most of the CPU.
   */
  private static void verify(Cluster cluster, List<Application> applications) throws Exception {
    List<Application> paused = new ArrayList<>();
    try {
      for (Application a : applications) {
        a.pause(LONGEST_CALL);
        paused.add(a);
      }
      for (Application a : applications) {
        for (Path mount : a.comparedThrough(cluster.mounts())) {
          a.verify(mount);
        }
      }
    } finally {
      paused.forEach(Application::goOn);
    }
  }
}
