package io.troupe.bench.codes;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.LocalDisk;
import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.cluster.StoredFiles;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * SeaweedFS with a master and one volume server for each OSD, on the host of the benchmark's
 * cluster. Its code is always 10+4.
 */
final class SeaweedFsPeer implements AutoCloseable {
  static final String PROGRAM = "weed";
  private static final String COLLECTION = "bench";
  private static final int SHARDS = 14;

  /** ec.encode skips a volume that has received no data. */
  private static final int MIN_VOLUME_BYTES = 4096;

  private static final int PARITY_SHARDS = 4;
  private static final int MASTER_PORT = 9333;
  private static final int FIRST_VOLUME_PORT = 8080;
  private static final Duration START_LIMIT = Duration.ofSeconds(60);

  /**
   * ec.encode skips a volume that was written in the last second, as far as the master knows from
   * the heartbeats.
   */
  private static final Duration HEARTBEAT_WAIT = Duration.ofSeconds(6);

  private final BenchCluster cluster;
  private final Path state;
  private final String address;
  private final LocalDisk disk;

  /** The volume servers by their number, followed by the master. */
  private final Map<Integer, TimedProcess> processes = new TreeMap<>();

  /** The size of each volume before it was coded, by the name of its files. */
  private final Map<String, Long> volumeBytes = new TreeMap<>();

  SeaweedFsPeer(BenchCluster cluster, Path state) throws IOException {
    this.cluster = cluster;
    this.state = Files.createDirectory(state);
    this.address = cluster.metadata().getFirst().host().address();
    this.disk =
        new LocalDisk(
            IntStream.range(0, cluster.osds().size())
                .mapToObj(i -> state.resolve("server" + i))
                .toList());
  }

  void start() throws IOException, InterruptedException {
    int servers = disk.directories().size();
    processes.put(
        servers,
        TimedProcess.start(
            state,
            weed(
                "master",
                "-ip=" + address,
                "-port=" + MASTER_PORT,
                "-peers=none",
                "-telemetry=false",
                "-mdir=" + Files.createDirectory(state.resolve("master")))));
    for (int i = 0; i < servers; i++) {
      startServer(i);
    }
    awaitServers();
  }

  void upload(int mib) throws IOException, InterruptedException {
    StampedFiles files = new StampedFiles(Files.createDirectory(state.resolve("source")), 0, mib);
    files.write();
    TimedProcess.run(
        state,
        weed(
            "upload",
            "-master=" + master(),
            "-collection=" + COLLECTION,
            "-dir=" + files.directory()));
    BenchTempDirectory.delete(files.directory());
    withSuffix(disk, "dat").stream()
        .filter(file -> file.toFile().length() >= MIN_VOLUME_BYTES)
        .forEach(file -> volumeBytes.put(volumeOf(file), file.toFile().length()));
    DataMismatchException.throwUnless(
        bytesOf(volumeBytes.keySet()) >= files.bytes(), "SeaweedFS has not stored all data");
    System.out.printf(
        "  SeaweedFS has volumes of %s MiB%n",
        volumeBytes.values().stream().map(bytes -> bytes / StampedFiles.MIB).toList());
    Thread.sleep(HEARTBEAT_WAIT);
  }

  CodingWork encode() throws IOException, InterruptedException {
    double seconds =
        time("ec.encode -collection=" + COLLECTION + " -fullPercent=0.0001 -quietFor=1s");
    List<Path> shards = shards(disk);
    DataMismatchException.throwUnless(
        shards.stream().map(Path::getFileName).distinct().count()
            == (long) SHARDS * volumeBytes.size(),
        "ec.encode has left " + shards.size() + " shards of " + volumeBytes.size() + " volumes");
    return new CodingWork(bytesOf(volumeBytes.keySet()), StoredFiles.bytes(shards), seconds);
  }

  /** Restarts a server without its shards, and rebuilds them. */
  CodingWork rebuild() throws IOException, InterruptedException {
    int victim = chooseVictim();
    List<Path> shards = shardsOf(victim);
    long lostBytes = StoredFiles.bytes(shards);
    Collection<StoredFiles.Content> lost = StoredFiles.contents(shards).values();
    Objects.requireNonNull(processes.remove(victim)).close();
    BenchTempDirectory.delete(disk.directories().get(victim));
    startServer(victim);
    Thread.sleep(HEARTBEAT_WAIT);
    awaitServers();
    double seconds = time("ec.rebuild -collection=" + COLLECTION + " -apply");
    DataMismatchException.throwUnless(
        StoredFiles.contents(shards(disk)).values().containsAll(lost),
        "ec.rebuild has not restored the lost shards");
    return new CodingWork(
        bytesOf(shards.stream().map(SeaweedFsPeer::volumeOf).collect(Collectors.toSet())),
        lostBytes,
        seconds);
  }

  /** Returns the server with the most shards among those whose loss the code survives. */
  private int chooseVictim() throws IOException {
    int victim = -1;
    int most = 0;
    for (int i = 0; i < disk.directories().size(); i++) {
      List<Path> shards = shardsOf(i);
      if (shards.size() > most
          && shards.stream()
              .collect(Collectors.groupingBy(SeaweedFsPeer::volumeOf))
              .values()
              .stream()
              .allMatch(ofVolume -> ofVolume.size() <= PARITY_SHARDS)) {
        victim = i;
        most = shards.size();
      }
    }
    DataMismatchException.throwUnless(
        victim >= 0,
        "SeaweedFS has spread its shards so that it cannot lose any server; repeat the row");
    return victim;
  }

  /** Returns the seconds of a command on a cold cache, less those of a session without it. */
  private double time(String command) throws IOException, InterruptedException {
    disk.evict();
    double idle = Math.min(shell("").seconds(), shell("").seconds());
    TimedProcess.Outcome outcome = shell(command);
    Files.writeString(
        state.resolve(command.substring(0, command.indexOf(' ')) + ".log"), outcome.output());
    System.out.printf(
        "  weed shell: %s took %.2f s, an empty session %.2f s, and a sync afterwards %.2f s%n",
        command, outcome.seconds(), idle, disk.sync());
    return outcome.seconds() - idle;
  }

  private void startServer(int number) throws IOException {
    processes.put(
        number,
        TimedProcess.start(
            state,
            weed(
                "volume",
                "-ip=" + address,
                "-port=" + (FIRST_VOLUME_PORT + number),
                "-master=" + master(),
                "-max=100",
                "-dir=" + Files.createDirectory(disk.directories().get(number)))));
  }

  private void awaitServers() throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(START_LIMIT);
    String listed = "";
    while (!IntStream.range(0, disk.directories().size())
        .mapToObj(this::server)
        .allMatch(listed::contains)) {
      for (TimedProcess process : processes.values()) {
        if (!process.isAlive() || deadline.hasExpired()) {
          throw new IOException(
              "SeaweedFS did not start: " + process.await(Duration.ZERO).output());
        }
      }
      TimeUnit.MILLISECONDS.sleep(500);
      listed = TimedProcess.run(state, session("cluster.check"), START_LIMIT).output();
    }
  }

  private TimedProcess.Outcome shell(String command) throws IOException, InterruptedException {
    return TimedProcess.run(state, session("lock\n" + command + "\nunlock"));
  }

  private List<String> session(String commands) {
    return Stream.concat(
            Stream.of("sh", "-c", "echo \"$0\" | \"$@\"", commands),
            weed("shell", "-master=" + master()).stream())
        .toList();
  }

  /**
   * The master may create as many volumes as there are servers, and ec.encode codes them in
   * parallel.
   */
  private List<String> weed(String... arguments) {
    return cluster.onFirstHost(
        Stream.concat(
                Stream.of(
                    "env",
                    "WEED_MASTER_VOLUME_GROWTH_COPY_1=" + disk.directories().size(),
                    PROGRAM,
                    "-logdir=" + state),
                Stream.of(arguments))
            .toList());
  }

  private String master() {
    return address + ":" + MASTER_PORT;
  }

  private String server(int number) {
    return address + ":" + (FIRST_VOLUME_PORT + number);
  }

  private long bytesOf(Set<String> volumes) {
    return volumes.stream().mapToLong(volume -> volumeBytes.getOrDefault(volume, 0L)).sum();
  }

  private List<Path> shardsOf(int server) throws IOException {
    return shards(new LocalDisk(List.of(disk.directories().get(server))));
  }

  private static List<Path> shards(LocalDisk servers) throws IOException {
    return withSuffix(servers, "ec[0-9]{2}");
  }

  private static List<Path> withSuffix(LocalDisk servers, String pattern) throws IOException {
    return servers.files().stream()
        .filter(file -> file.getFileName().toString().matches(".*\\." + pattern))
        .toList();
  }

  private static String volumeOf(Path file) {
    return file.getFileName().toString().replaceFirst("\\..*", "");
  }

  @Override
  public void close() throws IOException {
    for (TimedProcess process : processes.values()) {
      process.close();
    }
  }
}
