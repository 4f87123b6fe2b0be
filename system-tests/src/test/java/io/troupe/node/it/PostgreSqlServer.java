package io.troupe.node.it;

import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A PostgreSQL server that runs as the user nobody, and listens only on a Unix socket. */
final class PostgreSqlServer implements AutoCloseable {
  /** The few buffers make the server write pages between checkpoints too. */
  private static final String SETTINGS =
      "-c listen_addresses= -c shared_buffers=1MB -c max_connections=10 -c max_wal_size=16MB -c min_wal_size=2MB -c dynamic_shared_memory_type=mmap";

  private final Path data;
  private final Path runDirectory;

  /**
   * Starts a server, and waits for the end of any crash recovery.
   *
   * @param runDirectory for the socket and the log; created if it is missing
   */
  PostgreSqlServer(Path data, Path runDirectory, String moreSettings) throws IOException {
    this.data = data;
    this.runDirectory = runDirectory;
    makeDirectory(runDirectory);
    Files.deleteIfExists(runDirectory.resolve("log"));
    ShellRunner.Outcome started =
        ShellRunner.attempt(
            data.getRoot(),
            line(
                "pg_ctl",
                "start",
                "-w",
                "-t",
                "100",
                "-D",
                data.toString(),
                "-l",
                runDirectory.resolve("log").toString(),
                "-o",
                SETTINGS + " -k " + runDirectory + " " + moreSettings));
    if (started.status() != 0) {
      String log = log();
      close();
      throw new AssertionError(started.output() + log);
    }
  }

  /** Creates a database cluster with page checksums. */
  static void initialize(Path data) {
    makeDirectory(data);
    ShellRunner.run(
        data.getRoot(),
        line(
            "initdb",
            "--no-sync",
            "--data-checksums",
            "--wal-segsize=1",
            "--locale=C",
            "--auth=trust",
            "-D",
            data.toString()));
  }

  private static void makeDirectory(Path directory) {
    ShellRunner.run(directory.getRoot(), "install -d -m 700 -o nobody '" + directory + "'");
  }

  private static List<String> command(String program, String... arguments) {
    return Stream.concat(
            Stream.of(
                "setpriv",
                "--reuid=nobody",
                "--regid=nogroup",
                "--clear-groups",
                "--reset-env",
                TestPrerequisite.postgreSqlPrograms().orElseThrow().resolve(program).toString()),
            Stream.of(arguments))
        .toList();
  }

  private static String line(String program, String... arguments) {
    return quote(command(program, arguments));
  }

  private static String quote(List<String> words) {
    return words.stream()
        .map(word -> "'" + word.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" "));
  }

  /** Returns the command line of a client that reads statements from its input. */
  List<String> client() {
    return command(
        "psql", "-X", "-qAt", "-v", "ON_ERROR_STOP=1", "-h", runDirectory.toString(), "postgres");
  }

  String query(String statements) {
    return ShellRunner.run(data.getRoot(), quote(client()) + " -c " + quote(List.of(statements)));
  }

  String log() throws IOException {
    return Files.readString(runDirectory.resolve("log"));
  }

  @Override
  public void close() {
    ShellRunner.attempt(
        data.getRoot(), line("pg_ctl", "stop", "-m", "immediate", "-D", data.toString()));
  }
}
