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
        "Restart the process of a troupe mount without unmounting, after an upgrade or a"
            + " change of its configuration file. Open files and locks survive; programs"
            + " see a short pause.",
    mixinStandardHelpOptions = true)
final class RemountCommand implements Callable<Integer> {
  private static final Duration LIMIT = Duration.ofSeconds(10);

  @Parameters(paramLabel = "DIR", description = "mount point")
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
            "cannot be taken over (this needs troupe mount of release 0.2 or later, and Linux"
                + " 6.9 or later)");
    Optional<ProcessHandle> process =
        ProcessHandle.of(before.pid())
            .filter(p -> before.namespace().equals(Server.ofThisProcess().namespace()));
    if (process.isEmpty() || !process.get().destroyForcibly()) {
      throw new CommandFailure(
          ("cannot stop process %d, which serves %s; run this command as the same user and"
                  + " in the same container")
              .formatted(before.pid(), directory));
    }
    long end = System.nanoTime() + LIMIT.toNanos();
    Server now = before;
    while (now.equals(before) && System.nanoTime() - end < 0) {
      Thread.sleep(50);
      now = server(mount, "was not taken over (see its log)");
    }
    if (now.equals(before)) {
      throw new CommandFailure(
          "process " + before.pid() + " has not exited and still serves " + directory);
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
