package io.troupe.node.cli.process;

import io.troupe.fuse.takeover.MountProcessId;
import io.troupe.fuse.takeover.RemountProtocol;
import io.troupe.node.cli.connection.TroupeMountTable;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.ErrorMessageFormatter;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.compat.OldReleaseRemounter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code troupe remount DIR}: replaces the process of a mount by one that is already connected. */
@Command(
    name = "remount",
    description =
        "Restart the process of a troupe mount without unmounting, after an upgrade or a"
            + " change of its configuration file. Open files and locks survive; programs"
            + " see a short pause.",
    mixinStandardHelpOptions = true)
public final class RemountCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DIR", description = "mount point")
  private Path directory = Path.of("");

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path mount = directory.toRealPath();
    if (TroupeMountTable.read().at(mount).isEmpty()) {
      throw new CommandFailedException("no Troupe volume is mounted on " + directory);
    }
    MountProcessId before =
        server(
            mount,
            "cannot be taken over (this needs troupe mount of release 0.2 or later, and Linux"
                + " 6.9 or later)");
    Optional<String> failure;
    try {
      failure =
          RemountProtocol.isSupportedBy(mount)
              ? RemountProtocol.send(mount, before)
              : OldReleaseRemounter.run(mount, before, MountTakeoverSettings.START_LIMIT);
    } catch (IOException e) {
      failure =
          Optional.of(ErrorMessageFormatter.of(e).orElse(e.toString()) + "; see the mount's log");
    }
    if (failure.isPresent()) {
      throw new CommandFailedException("cannot remount " + directory + ": " + failure.get());
    }
    MountProcessId now = server(mount, "was not taken over (see its log)");
    if (json) {
      System.out.println(JsonOutput.of(Map.of("pid", now.pid())));
    } else {
      System.out.printf("Process %d serves %s now%n", now.pid(), directory);
    }
    return 0;
  }

  private MountProcessId server(Path mount, String otherwise) {
    try {
      return MountProcessId.of(mount);
    } catch (IOException e) {
      throw new CommandFailedException(
          "the mount on %s %s; unmount it and mount it again".formatted(directory, otherwise), e);
    }
  }
}
