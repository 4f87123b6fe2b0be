package io.troupe.bench.cluster;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Starts all processes of a run from a shell that predates the mounts. A direct child would first
 * have to close this process's open files on the mounts, which would wait for the very nodes that
 * are being started.
 */
final class ShellProcessLauncher implements AutoCloseable {
  private static final String END = "end of command ";

  private final Process shell;
  private final Writer in;
  private final BufferedReader out;

  private ShellProcessLauncher(Process shell) {
    this.shell = shell;
    this.in = shell.outputWriter(StandardCharsets.UTF_8);
    this.out = shell.inputReader(StandardCharsets.UTF_8);
  }

  static ShellProcessLauncher open() throws IOException {
    return new ShellProcessLauncher(
        new ProcessBuilder("sh").redirectError(ProcessBuilder.Redirect.INHERIT).start());
  }

  /**
   * Runs a short command and waits for it.
   *
   * @throws IllegalStateException with the command's output, if it fails
   */
  void run(List<String> words) throws IOException {
    execute(quoted(words) + " < /dev/null 2>&1");
  }

  /** Runs a command whose arguments contain no spaces. */
  void run(String words) throws IOException {
    run(List.of(words.split(" ", -1)));
  }

  /** Runs a command, and appends its output to a file. */
  void run(List<String> words, Path log) throws IOException {
    execute(quoted(words) + " < /dev/null >> " + quoted(List.of(log.toString())) + " 2>&1");
  }

  /** Starts a background process. */
  ProcessHandle start(List<String> words, Path log) throws IOException {
    String command = quoted(words) + " < /dev/null >> " + quoted(List.of(log.toString())) + " 2>&1";
    long pid = Long.parseLong(execute("( " + command + " & echo $! )"));
    return ProcessHandle.of(pid)
        .orElseThrow(() -> new IllegalStateException("the process exited immediately, see " + log));
  }

  private synchronized String execute(String command) throws IOException {
    in.write(command + "\necho \"" + END + "$?\"\n");
    in.flush();
    StringBuilder output = new StringBuilder();
    for (String line = out.readLine(); line != null; line = out.readLine()) {
      if (line.startsWith(END)) {
        if (!line.equals(END + "0")) {
          throw new IllegalStateException(command + ": " + output);
        }
        return output.toString();
      }
      output.append(line);
    }
    throw new IOException("the shell that starts the benchmark's processes has exited");
  }

  private static String quoted(List<String> words) {
    return words.stream()
        .map(w -> "'" + w.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" "));
  }

  @Override
  public void close() {
    shell.destroy();
  }
}
