package io.troupe.node.it;

import io.troupe.testkit.TestConditionPoller;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Commits numbered transactions through a database's command line client, until it is closed. Each
 * transaction adds a row to the table {@code log}, and stores its number in the table {@code
 * latest}.
 */
final class SqlTransactionWriter implements AutoCloseable {
  static final String SCHEMA =
      "CREATE TABLE log(id INTEGER PRIMARY KEY, text TEXT); CREATE INDEX by_text ON log(text); CREATE TABLE latest(id INTEGER); INSERT INTO latest VALUES(0);";

  /**
   * Returns the same number three times if the database has exactly the transactions up to that
   * number.
   */
  static final String COUNTS = "SELECT count(*), max(id), (SELECT id FROM latest) FROM log;";

  private static final int CHECKPOINT_EVERY = 25;
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private final Process client;
  private final FutureTask<Boolean> loop;
  private final AtomicInteger acknowledged = new AtomicInteger();
  private volatile boolean isClosed;

  /**
   * Starts the client.
   *
   * @param setup statements to run first
   * @param checkpoint the statement that writes the log back to the tables
   */
  SqlTransactionWriter(List<String> command, String setup, String checkpoint) throws IOException {
    client =
        new ProcessBuilder(command)
            .directory(Path.of("/").toFile())
            .redirectErrorStream(true)
            .start();
    loop = new FutureTask<>(() -> commit(setup, checkpoint));
    Thread.ofPlatform().daemon().start(loop);
  }

  private boolean commit(String setup, String checkpoint) throws IOException {
    try (Writer in = client.outputWriter(StandardCharsets.UTF_8)) {
      in.write(setup + SCHEMA + "\n");
      for (int id = 1; !isClosed; id++) {
        in.write(
            "BEGIN; INSERT INTO log VALUES(%d, '%s'); UPDATE latest SET id = %d; COMMIT; SELECT 'committed';%n"
                .formatted(id, UUID.randomUUID().toString().repeat(20), id));
        in.flush();
        awaitCommit();
        acknowledged.set(id);
        if (id % CHECKPOINT_EVERY == 0) {
          in.write(checkpoint + "\n");
        }
      }
    }
    return true;
  }

  private void awaitCommit() throws IOException {
    BufferedReader out = client.inputReader(StandardCharsets.UTF_8);
    StringBuilder other = new StringBuilder();
    for (String line = out.readLine(); !"committed".equals(line); line = out.readLine()) {
      if (line == null) {
        throw new IOException("the database's client has exited:" + other);
      }
      other.append('\n').append(line);
    }
  }

  /** Returns the number of the last transaction whose commit has returned. */
  int acknowledged() {
    return acknowledged.get();
  }

  /** Waits for further commits. */
  void awaitCommits(int count) throws InterruptedException, ExecutionException {
    int wanted = acknowledged() + count;
    TestConditionPoller.holds(
        "transaction " + wanted + " is committed",
        LIMIT,
        () -> loop.isDone() || acknowledged() >= wanted);
    if (loop.isDone()) {
      loop.get();
    }
  }

  @Override
  public void close() {
    isClosed = true;
    try {
      TestConditionPoller.holds("the database's client exits", LIMIT, () -> !client.isAlive());
    } finally {
      client.destroyForcibly();
    }
  }
}
