package io.troupe.node.cli.top;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.metrics.Load;
import io.troupe.actors.metrics.RecentLoads;
import io.troupe.fuse.transport.MountActivity;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Shows what one mount has answered: by operation, by process, and its slowest requests. */
final class MountScreen implements TopCommand.Screen {
  private static final int MAX_ATTRIBUTE_BYTES = 64 << 10;
  private static final String SLOW_FORMAT = "%9s %7s  %-12s %15s  %s%n";

  private record Program(int pid, String command) {
    /** The kernel names the calling thread, which may have ended. */
    static Program ofThread(int thread) {
      if (thread == 0) {
        return new Program(0, "(kernel)");
      }
      try {
        int pid =
            Files.readAllLines(Path.of("/proc/" + thread + "/status"), StandardCharsets.ISO_8859_1)
                .stream()
                .filter(line -> line.startsWith("Tgid:"))
                .mapToInt(line -> Integer.parseInt(line.substring("Tgid:".length()).strip()))
                .findFirst()
                .orElse(thread);
        byte[] name = Files.readAllBytes(Path.of("/proc/" + pid + "/comm"));
        return new Program(pid, new String(name, StandardCharsets.UTF_8).strip());
      } catch (IOException e) {
        return new Program(0, "(exited)");
      }
    }

    String text() {
      return pid == 0 ? command : command + " (pid " + pid + ")";
    }
  }

  private final MountActivity.Report report;
  private final Map<Integer, Program> byThread = new HashMap<>();

  private MountScreen(MountActivity.Report report) {
    this.report = report;
  }

  static MountScreen read(Path mount) throws IOException {
    ByteBuffer text = ByteBuffer.allocate(MAX_ATTRIBUTE_BYTES);
    try {
      Files.getFileAttributeView(mount, UserDefinedFileAttributeView.class)
          .read(MountActivity.ATTRIBUTE, text);
    } catch (FileSystemException e) {
      throw new CommandFailedException(
          "cannot read the activity of %s; it needs root or the user who mounted it, and a mount of release 0.4 or later"
              .formatted(mount),
          e);
    }
    return new MountScreen(
        MountActivity.Report.decode(
            new String(text.array(), 0, text.position(), StandardCharsets.UTF_8)));
  }

  private Program processOf(int thread) {
    return byThread.computeIfAbsent(thread, Program::ofThread);
  }

  private List<LoadTable> tables() {
    Map<Program, Map<String, Load>> processes = new HashMap<>();
    for (MountActivity.Calls calls : report.callers()) {
      processes
          .computeIfAbsent(processOf(calls.thread()), _ -> new HashMap<>())
          .merge(calls.operation(), calls.load(), Load::plus);
    }
    return List.of(
        new LoadTable(
            "operations",
            "OPERATION",
            report.operations().stream()
                .map(
                    c ->
                        new LoadTable.Row(
                            c.operation(), Map.of("operation", c.operation()), c.load()))
                .toList()),
        new LoadTable(
            "processes",
            "PROCESS",
            processes.entrySet().stream().map(e -> row(e.getKey(), e.getValue())).toList()));
  }

  private static LoadTable.Row row(Program process, Map<String, Load> byOperation) {
    String mostly = RecentLoads.busiest(byOperation, 1).getFirst().getKey();
    return new LoadTable.Row(
        process.text() + ", mostly " + mostly,
        Map.of("pid", process.pid(), "command", process.command(), "mainOperation", mostly),
        byOperation.values().stream().reduce(Load.NONE, Load::plus));
  }

  @Override
  public Map<String, Object> json(int maxRows) {
    Map<String, Object> all = new LinkedHashMap<>();
    tables().forEach(table -> all.put(table.key(), table.json(maxRows)));
    all.put(
        "slowest",
        report.slowest().stream()
            .limit(maxRows)
            .map(
                s ->
                    Map.of(
                        "operation", s.operation(),
                        "inode", s.inode(),
                        "latencyMicros", s.nanos() / 1_000,
                        "ageSeconds", TimeUnit.NANOSECONDS.toSeconds(s.ageNanos()),
                        "pid", processOf(s.thread()).pid(),
                        "command", processOf(s.thread()).command()))
            .toList());
    return all;
  }

  @Override
  public String text(int maxRows) {
    StringBuilder text = new StringBuilder();
    tables().forEach(table -> text.append(table.text(maxRows)).append(System.lineSeparator()));
    text.append(SLOW_FORMAT.formatted("SLOWEST", "AGO", "OPERATION", "INODE", "PROCESS"));
    report.slowest().stream()
        .limit(maxRows)
        .forEach(
            s ->
                text.append(
                    SLOW_FORMAT.formatted(
                        LoadTable.latency(s.nanos()),
                        TimeUnit.NANOSECONDS.toSeconds(s.ageNanos()) + " s",
                        s.operation(),
                        s.inode(),
                        FileNameTextEncoding.escape(processOf(s.thread()).text()))));
    return text.toString();
  }
}
