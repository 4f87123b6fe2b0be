package io.troupe.bench.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.time.Deadline;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.node.cli.cluster.CodedSetsReport;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.volume.CodingRun;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.IntUnaryOperator;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The program behind a {@link CodingClient}. Reads lines of {@code state} or {@code code}, and
 * answers with the state or with the nanoseconds that coding took.
 */
@Command(name = "coding-client")
public final class CodingClientMain implements Callable<Integer> {
  private static final Duration CODE_LIMIT = Duration.ofMinutes(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  @Mixin private final CommonOptions common = new CommonOptions();
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  private CodingClientMain() {}

  public static void main(String[] args) {
    System.exit(new CommandLine(new CodingClientMain()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (CliConnection troupe =
            CliConnection.connectAdmin(cluster, common.load(ConfigFactory.empty()));
        BufferedReader in =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        System.out.println(
            ConnectedClientProcess.REPLY
                + (line.equals("code") ? Long.toString(code(troupe)) : state(troupe).encode()));
      }
    }
    return 0;
  }

  private static CodingClient.State state(CliConnection troupe) throws InterruptedException {
    Optional<CodedSetsReport> answer = fetch(troupe, set -> 0);
    CodedSetsReport report = answer.orElse(CodedSetsReport.EMPTY);
    return new CodingClient.State(
        answer.isPresent(),
        report.sum(CodingStatus::waitingBytes),
        report.sum(CodingStatus::codedBytes),
        report.sum(CodingStatus::degradedBytes),
        report.shardBytes());
  }

  /**
   * Sends the requests of {@code troupe code}. Unlike that command, it waits for a set that is
   * blocked.
   */
  private static long code(CliConnection troupe) throws InterruptedException {
    long start = System.nanoTime();
    Deadline deadline = Deadline.after(CODE_LIMIT);
    CodingRun run = new CodingRun();
    for (boolean isFirst = true; ; isFirst = false) {
      Optional<CodedSetsReport> report = fetch(troupe, run::goal);
      report.ifPresent(
          r -> run.update(r, set -> true, Duration.ofNanos(System.nanoTime() - start)));
      if (report.isPresent() && run.hasEnded() && run.failure().isEmpty()) {
        return System.nanoTime() - start;
      }
      DataMismatchException.throwUnless(
          !deadline.hasExpired(),
          "coding has not ended after " + CODE_LIMIT.toSeconds() + " s: " + report);
      // The first answers only fix the goals, so the request that starts the coding follows at
      // once.
      if (!isFirst) {
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  /** Returns the answers of all sets; empty while the DIR or a set fails over. */
  private static Optional<CodedSetsReport> fetch(CliConnection troupe, IntUnaryOperator goals)
      throws InterruptedException {
    try {
      return Optional.of(
              CodedSetsReport.fetch(
                  troupe, troupe.awaitWithRetry(troupe.admin()::clusterView), goals))
          .filter(report -> report.unanswered().isEmpty());
    } catch (FsException | CommandFailedException e) {
      return Optional.empty();
    }
  }
}
