package io.troupe.bench.faults;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Inserts consecutive numbers into an SQLite database, one per transaction. */
final class SqliteInsertWorkload extends SelfVerifyingMountWorkload {
  private static final String DATABASE = "numbers.db";

  private final TreeSet<Long> committed = new TreeSet<>();

  /** Numbers whose transactions have an unknown outcome. */
  private final TreeSet<Long> indeterminate = new TreeSet<>();

  private final int writers;
  private final int remainder;
  private long next;

  private SqliteInsertWorkload(Path root, int writers, int remainder, Duration thinkTime) {
    super(root, thinkTime);
    this.writers = writers;
    this.remainder = remainder;
  }

  /**
   * Starts one workload per mount, all on the same database in a new directory.
   *
   * @param roots the directory on each mount
   */
  static List<SqliteInsertWorkload> start(List<Path> roots, Duration thinkTime) throws IOException {
    Files.createDirectory(roots.getFirst());
    String ignored =
        sqlite(roots.getFirst(), DATABASE, "create table numbers (n integer primary key)");
    List<SqliteInsertWorkload> all =
        IntStream.range(0, roots.size())
            .mapToObj(i -> new SqliteInsertWorkload(roots.get(i), roots.size(), i, thinkTime))
            .toList();
    all.forEach(SelfVerifyingMountWorkload::begin);
    return all;
  }

  private static String sqlite(Path directory, String database, String statements)
      throws IOException {
    return ExternalToolRunner.run(
        directory, List.of("sqlite3", "-bail", "-cmd", ".timeout 140000", database, statements));
  }

  @Override
  boolean measuresPauses() {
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
        () -> indeterminate.add(number));
  }

  /** Reads without locks, since all writers are paused. */
  @Override
  void compare(Path mountedRoot) throws IOException {
    String output =
        sqlite(
            mountedRoot,
            "file:" + DATABASE + "?immutable=1",
            "pragma integrity_check; select n from numbers where n % "
                + writers
                + " = "
                + remainder);
    List<String> lines = output.lines().toList();
    TreeSet<Long> missing = new TreeSet<>(committed);
    TreeSet<Long> surplus = new TreeSet<>();
    for (String line : lines.subList(1, lines.size())) {
      long number = Long.parseLong(line);
      if (!missing.remove(number) && !indeterminate.contains(number)) {
        surplus.add(number);
      }
    }
    if (!lines.getFirst().equals("ok") || !missing.isEmpty() || !surplus.isEmpty()) {
      throw new DataMismatchException(
          "%s: integrity check says %s, missing %s, not expected %s"
              .formatted(mountedRoot.resolve(DATABASE), lines.getFirst(), missing, surplus));
    }
  }
}
