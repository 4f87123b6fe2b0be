package io.troupe.bench.faults;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/**
 * Takes snapshots and makes backups while faults are injected. A snapshot must never change, and a
 * backup must restore to a tree that equals its snapshot. A command may fail during a fault, but
 * not between faults.
 */
final class SnapshotBackupChecker implements AutoCloseable {
  /** Every third fault hits a backup, and the others hit a new snapshot. */
  private static final int BACKUP_EVERY = 3;

  /** Taken before the first fault, and kept to the end. */
  private static final String FIRST = "first";

  private final BenchCluster cluster;
  private final String volume;
  private final Path place;
  private final String destination;
  private final ExecutorService background =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());

  /** The snapshots that must exist, as they were first read. */
  private final Map<String, TreeFingerprint> snapshots = new LinkedHashMap<>();

  /** The backups that have not been restored yet, with the trees of their snapshots. */
  private final Map<String, TreeFingerprint> backups = new LinkedHashMap<>();

  /** Snapshots that were verified, and are removed during the next fault. */
  private final Set<String> expired = new LinkedHashSet<>();

  /** The output of the command that runs during a fault; empty if it failed. */
  private Future<Optional<String>> running = CompletableFuture.completedFuture(Optional.empty());

  private boolean isBackingUp;
  private int reads;
  private int taken;
  private int restored;
  private int failedCommands;

  SnapshotBackupChecker(BenchCluster cluster, String volume, Path place) {
    this.cluster = cluster;
    this.volume = volume;
    this.place = place;
    this.destination = place.resolve("backups").toString();
  }

  /** Takes the snapshot that has to outlast all faults. */
  void takeFirst() throws IOException, InterruptedException {
    troupe("snapshot", "create", volume, FIRST);
  }

  void readFirst() throws IOException {
    remember(FIRST);
  }

  /** Starts the commands that the next fault disturbs. */
  void beforeFault(int round) {
    isBackingUp = round % BACKUP_EVERY == 0;
    running =
        background.submit(
            () -> {
              Optional<String> output =
                  isBackingUp
                      ? attempt(backup())
                      : attempt("snapshot", "create", volume, "round-" + round);
              if (!expired.isEmpty()) {
                attempt(removal(expired));
              }
              return output;
            });
  }

  /** Reads what those commands have created. */
  void afterFault(int round) throws IOException, InterruptedException {
    Optional<String> output = awaitBackground();
    if (isBackingUp) {
      if (output.isPresent()) {
        rememberBackup(output.get());
      }
    } else if (output.isPresent() || Files.exists(directoryOf("round-" + round))) {
      remember("round-" + round);
    }
    if (!expired.isEmpty()) {
      expired.retainAll(listed());
    }
  }

  /** Reads all snapshots again, makes a backup, and restores each new backup. */
  void verify() throws IOException, InterruptedException {
    for (Map.Entry<String, TreeFingerprint> snapshot : snapshots.entrySet()) {
      snapshot
          .getValue()
          .requireEqual(read(snapshot.getKey()), "snapshot " + snapshot.getKey() + " has changed");
    }
    // The first and the newest snapshot stay, so that each removal is between two others.
    snapshots.keySet().stream()
        .limit(Math.max(0, snapshots.size() - 1))
        .filter(name -> !name.equals(FIRST))
        .forEach(expired::add);
    snapshots.keySet().removeAll(expired);
    rememberBackup(troupe(backup()));
    for (Map.Entry<String, TreeFingerprint> backup : backups.entrySet()) {
      String copy = "restored" + restored++;
      troupe("backup", "restore", destination, copy, "--at", backup.getKey());
      try (BenchCluster.TemporaryMount mount = cluster.mountTemporarily(copy)) {
        backup
            .getValue()
            .requireEqual(
                TreeFingerprint.of(mount.path()),
                "backup " + backup.getKey() + " differs from its snapshot");
      }
      troupe("rmvol", "--force", copy);
    }
    backups.clear();
  }

  /** Removes the remaining snapshots, and returns a summary. */
  String finish() throws IOException, InterruptedException {
    expired.addAll(snapshots.keySet());
    if (!expired.isEmpty()) {
      troupe(removal(expired));
    }
    return "%d taken, read again and removed; %d backups restored; %d commands failed during a fault"
        .formatted(taken, restored, failedCommands);
  }

  private String[] removal(Set<String> names) {
    return Stream.concat(Stream.of("snapshot", "remove", volume), names.stream())
        .toArray(String[]::new);
  }

  private void remember(String snapshot) throws IOException {
    snapshots.put(snapshot, read(snapshot));
    taken++;
  }

  /** The volume keeps the snapshot of the newest backup until the next backup. */
  private void rememberBackup(String output) throws IOException {
    Config report = json(output);
    backups.put(report.getString("backup.name"), read(report.getString("snapshot")));
  }

  private String[] backup() {
    return new String[] {"backup", "create", volume, destination, "--json"};
  }

  private List<String> listed() throws IOException, InterruptedException {
    return json(troupe("snapshot", "list", volume, "--no-sizes", "--json"))
        .getConfigList("snapshots")
        .stream()
        .map(s -> s.getString("name"))
        .toList();
  }

  /** Skips the warnings in a command's output. */
  private static Config json(String output) {
    return ConfigFactory.parseString(
        output.lines().filter(line -> line.startsWith("{")).findFirst().orElseThrow());
  }

  /** The mounts take turns. */
  private TreeFingerprint read(String snapshot) throws IOException {
    reads++;
    return TreeFingerprint.of(directoryOf(snapshot));
  }

  private Path directoryOf(String snapshot) {
    return cluster
        .mounts()
        .get(reads % cluster.mounts().size())
        .resolve(".snapshots")
        .resolve(snapshot);
  }

  private String troupe(String... subcommand) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    if (Arrays.equals(subcommand, backup())) {
      // A killed mount gives status 3. So does unreadable data, but that also fails the restore.
      command.addAll(List.of("sh", "-c", "\"$@\" || [ $? = 3 ]", "sh"));
    }
    command.addAll(cluster.commandLine(subcommand));
    return TimedProcess.run(place, command).output();
  }

  private Optional<String> attempt(String... subcommand) throws InterruptedException {
    try {
      return Optional.of(troupe(subcommand));
    } catch (IOException e) {
      failedCommands++;
      System.out.println(
          "    "
              + subcommand[0]
              + " "
              + subcommand[1]
              + " failed during the fault: "
              + String.valueOf(e.getMessage()).replaceFirst("(?s) \\(status .*", ""));
      return Optional.empty();
    }
  }

  private Optional<String> awaitBackground() throws IOException, InterruptedException {
    try {
      return running.get();
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    }
  }

  @Override
  public void close() {
    background.shutdownNow();
  }
}
