package io.troupe.bench.smb;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.node.cli.share.SambaShare;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code bench smb}: counts the tests of smbtorture that pass over a local file system and over
 * Troupe.
 */
@Command(
    name = "smb",
    description =
        "Runs smbtorture's read, lock, rename, directory and stream tests through Samba, over a local file system and over Troupe. Needs root, iproute2, /dev/fuse and Samba.",
    mixinStandardHelpOptions = true)
public final class SmbConformanceBench implements Callable<Integer> {
  private static final Pattern LISTED_TEST =
      Pattern.compile("^(smb2\\.(?:read|lock|rename|dir|streams)\\.[^.\\s]+)", Pattern.MULTILINE);

  /** These tests run one at a time, so that none uses up the time limit of another. */
  private static final String PROCESSOR_BOUND_GROUP = "smb2.dir.";

  private static final String VOLUME = "smb";

  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(
      names = "--tests",
      paramLabel = "REGEX",
      description = "run only the tests whose names contain a match, such as smb2.lock")
  private Pattern filter = Pattern.compile("");

  @Option(
      names = "--jobs",
      paramLabel = "N",
      description = "tests that run at once, except those of smb2.dir (default: ${DEFAULT-VALUE})")
  private int jobs = 6;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "time limit of one test (default: ${DEFAULT-VALUE})")
  private int seconds = 120;

  @Option(
      names = "--keep",
      description = "keep the data and logs even if no test fails only over Troupe")
  private boolean keep;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "also write the results to this file")
  private @Nullable Path json;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    List<String> tests = selectTests();
    Path root = directory.scratch().root().toRealPath();
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx--x--x"));
    SmbConformanceReport report;
    try (BenchCluster cluster =
        BenchCluster.start(
            BenchCluster.Layout.FOR_SPEED, true, root, new BenchCluster.OsdSetup(1, List.of()))) {
      cluster.run("mkvol", VOLUME);
      List<SambaShare> local = shares("local", root.resolve("local"), tests);
      List<SambaShare> troupe = shares("troupe", cluster.mountTemporarily(VOLUME).path(), tests);
      SambaServer server =
          SambaServer.start(
              cluster,
              root.resolve("samba"),
              Stream.concat(local.stream(), troupe.stream()).toList());
      report =
          new SmbConformanceReport(
              Files.getFileStore(root).type(),
              run(server, local, tests),
              run(server, troupe, tests));
    } catch (IOException | IllegalStateException e) {
      System.out.println("WRONG: " + e.getMessage());
      System.out.println("data and logs are in " + root);
      return 1;
    }
    report.print();
    if (json != null) {
      Files.writeString(json, report.json());
    }
    if (keep || !report.failedOnlyOverTroupe().isEmpty()) {
      System.out.println("data and logs are in " + root);
    } else {
      BenchTempDirectory.delete(root);
    }
    return report.meetsFloor() ? 0 : 1;
  }

  private List<String> selectTests() throws IOException, InterruptedException {
    if (jobs < 1 || seconds < 1) {
      throw new ParameterException(spec.commandLine(), "--jobs and --seconds must be at least 1");
    }
    for (String program : List.of("smbd", "smbclient", "smbtorture")) {
      if (!TimedProcess.isInstalled(program)) {
        throw new ParameterException(
            spec.commandLine(),
            program
                + " is not on the PATH; install samba, samba-vfs-modules, smbclient and samba-testsuite");
      }
    }
    List<String> tests =
        LISTED_TEST
            .matcher(TimedProcess.run(Path.of("/"), List.of("smbtorture", "--list")).output())
            .results()
            .map(match -> match.group(1))
            .filter(filter.asPredicate())
            .distinct()
            .toList();
    if (tests.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(), "--tests matches no test; see smbtorture --list");
    }
    return tests;
  }

  /** Each test gets a share of its own, because the tests of a group use the same file names. */
  private static List<SambaShare> shares(String prefix, Path parent, List<String> tests)
      throws IOException {
    List<SambaShare> shares = new ArrayList<>();
    for (String test : tests) {
      Path path = Files.createDirectories(parent.resolve(test));
      Files.setOwner(
          path,
          path.getFileSystem()
              .getUserPrincipalLookupService()
              .lookupPrincipalByName(SambaServer.USER));
      shares.add(new SambaShare(prefix + shares.size(), path, false));
    }
    return shares;
  }

  private List<TortureResult> run(SambaServer server, List<SambaShare> shares, List<String> tests)
      throws IOException, InterruptedException, ExecutionException {
    List<TortureResult> results = new ArrayList<>();
    Map<String, Future<TortureResult>> parallel = new HashMap<>();
    try (ExecutorService pool = Executors.newFixedThreadPool(jobs)) {
      for (int i = 0; i < tests.size(); i++) {
        SambaShare share = shares.get(i);
        String test = tests.get(i);
        if (!test.startsWith(PROCESSOR_BOUND_GROUP)) {
          parallel.put(test, pool.submit(() -> run(server, share, test)));
        }
      }
    }
    for (int i = 0; i < tests.size(); i++) {
      Future<TortureResult> finished = parallel.get(tests.get(i));
      results.add(finished != null ? finished.get() : run(server, shares.get(i), tests.get(i)));
    }
    BenchRunOptions.clearProgress();
    return results;
  }

  private TortureResult run(SambaServer server, SambaShare share, String test)
      throws IOException, InterruptedException {
    BenchRunOptions.showProgress(share.name() + ": " + test);
    TimedProcess.Outcome outcome = server.torture(share, test, Duration.ofSeconds(seconds));
    return outcome.isComplete()
        ? TortureResult.parse(test, outcome.output())
        : new TortureResult(test, false, "no result within " + seconds + " s");
  }
}
