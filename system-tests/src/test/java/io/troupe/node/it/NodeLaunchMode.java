package io.troupe.node.it;

import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Selects whether a test runs a node in its own process or in the test's JVM. */
enum NodeLaunchMode {
  /** For a node that the test kills or freezes. */
  OWN_PROCESS,

  /**
   * For a node that is neither killed nor frozen. The test's JVM has already loaded and compiled
   * its code, which saves most of its processor time. It uses the same sockets and streams as a
   * process. With {@code -Pfull} it gets a process too.
   */
  TEST_JVM;

  /** Starts {@code troupe ARGS} and returns once a line with the mark was printed. */
  TroupeProcess start(String readyMark, List<String> args) throws IOException {
    return this == TEST_JVM && !TestSizeSelector.isFull()
        ? TroupeProcess.startInJvm(readyMark, args)
        : TroupeProcess.start(readyMark, args);
  }

  /** Starts {@code troupe node} and returns once it is running. */
  TroupeProcess startNode(Path data, String roles, int port, String... more) throws IOException {
    List<String> args =
        new ArrayList<>(List.of("node", "--roles", roles, "--data", data.toString()));
    args.addAll(List.of("--port", Integer.toString(port)));
    args.addAll(List.of(more));
    return start("is running", args);
  }
}
