package io.troupe.fuse.takeover;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Reads a process's details from proc(5), because {@link ProcessHandle.Info} truncates long command
 * lines, and looks up the user's name, which can block.
 */
public record ProcessInfo(Path directory) {
  /** The unit of times in proc(5), which does not depend on the kernel's own tick. */
  private static final Duration CLOCK_TICK = Duration.ofMillis(10);

  public static ProcessInfo current() {
    return new ProcessInfo(Path.of("/proc/self"));
  }

  public static ProcessInfo of(ProcessHandle process) {
    return new ProcessInfo(Path.of("/proc", Long.toString(process.pid())));
  }

  public List<String> commandLine() throws IOException {
    return strings("cmdline");
  }

  public Map<String, String> environment() throws IOException {
    return strings("environ").stream()
        .map(entry -> entry.split("=", 2))
        .filter(pair -> pair.length == 2)
        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (first, second) -> first));
  }

  public Path workingDirectory() {
    return directory.resolve("cwd");
  }

  public int uid() throws IOException {
    return (Integer) Files.getAttribute(directory, "unix:uid");
  }

  /** Returns the processor time that the process has used, or zero if it is unknown. */
  public Duration processorTime() {
    try {
      String stat = Files.readString(directory.resolve("stat"), StandardCharsets.ISO_8859_1);
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      long ticks = Long.parseLong(fields[11]) + Long.parseLong(fields[12]); // utime and stime
      return CLOCK_TICK.multipliedBy(ticks);
    } catch (IOException e) {
      return Duration.ZERO;
    }
  }

  private List<String> strings(String file) throws IOException {
    String text = new String(Files.readAllBytes(directory.resolve(file)), StandardCharsets.UTF_8);
    return List.of(text.replaceFirst("\0$", "").split("\0", -1));
  }
}
