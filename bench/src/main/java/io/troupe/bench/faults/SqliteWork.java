package io.troupe.bench.faults;

import io.troupe.bench.report.WrongResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Inserts consecutive numbers into an SQLite database, one per transaction. */
final class SqliteWork extends Application {
  private static final String DATABASE = "numbers.db";

  private final TreeSet<Long> committed = new TreeSet<>();

  /** Numbers whose transactions have an unknown outcome. */
  private final TreeSet<Long> doubtful = new TreeSet<>();

  private final int writers;
  private final int remainder;
  private long next;

  private SqliteWork(Path root, int writers, int remainder, Duration thinks) {
    super(root, thinks);
    this.writers = writers;
    this.remainder = remainder;
  }

  /**
   * Starts one workload per mount, all on the same database in a new directory.
   *
   * @param roots the directory on each mount
   */
  static List<SqliteWork> start(List<Path> roots, Duration thinks) throws IOException {
    Files.createDirectory(roots.getFirst());
    String ignored =
        sqlite(roots.getFirst(), DATABASE, "create table numbers (n integer primary key)");
    List<SqliteWork> all =
        IntStream.range(0, roots.size())
            .mapToObj(i -> new SqliteWork(roots.get(i), roots.size(), i, thinks))
            .toList();
    all.forEach(Application::begin);
    return all;
  }

  private static String sqlite(Path directory, String database, String statements)
      throws IOException {
    return Tool.run(
        directory, List.of("sqlite3", "-bail", "-cmd", ".timeout 140000", database, statements));
  }

  @Override
  boolean isQuick() {
    return false;
  }

  @Override
  void reopen() {}

  @Override
  void step() {
    long number = next++ * writers + remainder;
    attempt(
        "number " + number,
        () -> {
          String ignored = sqlite(root, DATABASE, "insert into numbers values (" + number + ")");
        },
        () -> committed.add(number),
        () -> doubtful.add(number));
  }

  /** Reads without locks, since all writers are paused. */
  @Override
  void compare(Path through) throws IOException {
    String said =
        sqlite(
            through,
            "file:" + DATABASE + "?immutable=1",
            "pragma integrity_check; select n from numbers where n % "
                + writers
                + " = "
                + remainder);
    List<String> lines = said.lines().toList();
    TreeSet<Long> missing = new TreeSet<>(committed);
    TreeSet<Long> surplus = new TreeSet<>();
    for (String line : lines.subList(1, lines.size())) {
      long number = Long.parseLong(line);
      if (!missing.remove(number) && !doubtful.contains(number)) {
        surplus.add(number);
      }
    }
    if (!lines.getFirst().equals("ok") || !missing.isEmpty() || !surplus.isEmpty()) {
      throw new WrongResult(
          "%s: integrity check says %s, missing %s, not expected %s"
              .formatted(through.resolve(DATABASE), lines.getFirst(), missing, surplus));
    }
  }
}
