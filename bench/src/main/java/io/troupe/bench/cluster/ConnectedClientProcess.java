package io.troupe.bench.cluster;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/**
 * A client program inside the cluster's network that answers requests line by line, so that a
 * request is timed without the start of a JVM.
 */
public final class ConnectedClientProcess implements AutoCloseable {
  /** The prefix that distinguishes a reply from the program's other output. */
  public static final String REPLY = "reply=";

  private final Process process;
  private final Writer requests;
  private final BufferedReader replies;

  public ConnectedClientProcess(BenchCluster cluster, Class<?> mainClass) throws IOException {
    process = new ProcessBuilder(cluster.commandLine(mainClass)).redirectErrorStream(true).start();
    requests = process.outputWriter(StandardCharsets.UTF_8);
    replies = process.inputReader(StandardCharsets.UTF_8);
  }

  /** Returns the reply, or throws with the program's output if it has ended. */
  public String request(String request) throws IOException {
    requests.write(request + "\n");
    requests.flush();
    StringBuilder other = new StringBuilder();
    for (String line = replies.readLine(); line != null; line = replies.readLine()) {
      if (line.startsWith(REPLY)) {
        return line.substring(REPLY.length());
      }
      other.append('\n').append(line);
    }
    throw new IOException("the request \"" + request + "\" failed:" + other);
  }

  @Override
  public void close() {
    process.destroy();
  }
}
