package io.troupe.node.cli;

import io.troupe.fuse.estate.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code troupe remount DIR}: the way of a crash, which is the one that is tried most. */
@Command(
    name = "remount",
    description =
        "Have a new process go on with a mount of \"troupe mount\", after an upgrade or a change of its configuration file. Files stay open and locked; programs notice a pause.",
    mixinStandardHelpOptions = true)
final class RemountCommand implements Callable<Integer> {
  private static final Duration LIMIT = Duration.ofSeconds(10);

  @Parameters(paramLabel = "DIR", description = "where the volume is mounted")
  private Path directory = Path.of("");

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path mount = directory.toRealPath();
    if (MountTable.read().at(mount).isEmpty()) {
      throw new CommandFailure("no Troupe volume is mounted on " + directory);
    }
    Server before =
        server(
            mount,
            "ends with its process, as those of nodes do, those of earlier versions and all before Linux 6.9");
    Optional<ProcessHandle> process =
        ProcessHandle.of(before.pid())
            .filter(p -> before.namespace().equals(Server.ofThisProcess().namespace()));
    if (process.isEmpty() || !process.get().destroyForcibly()) {
      throw new CommandFailure(
          "cannot end process %d, which serves %s; call this as its user, and in its container"
              .formatted(before.pid(), directory));
    }
    long end = System.nanoTime() + LIMIT.toNanos();
    Server now = before;
    while (now.equals(before) && System.nanoTime() - end < 0) {
      Thread.sleep(50);
      now = server(mount, "was not taken over: its log says why");
    }
    if (now.equals(before)) {
      throw new CommandFailure(
          "process " + before.pid() + " does not end; it still serves " + directory);
    }
    System.out.printf("Process %d serves %s now%n", now.pid(), directory);
    return 0;
  }

  private Server server(Path mount, String otherwise) {
    try {
      return Server.of(mount);
    } catch (IOException e) {
      throw new CommandFailure(
          "the mount on %s %s; unmount it and mount it again".formatted(directory, otherwise), e);
    }
  }
}
