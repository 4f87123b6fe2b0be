package io.troupe.fuse.takeover;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Reads a process's details from proc(5), because {@link ProcessHandle.Info} truncates long command
 * lines.
 */
public record ProcessInfo(Path directory) {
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

  private List<String> strings(String file) throws IOException {
    String text = new String(Files.readAllBytes(directory.resolve(file)), StandardCharsets.UTF_8);
    return List.of(text.replaceFirst("\0$", "").split("\0", -1));
  }
}
