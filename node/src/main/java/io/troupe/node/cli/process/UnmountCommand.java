package io.troupe.node.cli.process;

import io.troupe.node.cli.connection.TroupeMountTable;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code troupe umount DIR}. */
@Command(
    name = "umount",
    description = "Unmount a volume. A troupe mount or troupe up that served it then exits.",
    mixinStandardHelpOptions = true)
public final class UnmountCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DIR", description = "mount point")
  private Path directory = Path.of("");

  @Override
  public Integer call() throws IOException, InterruptedException {
    TroupeMountTable.Mount mount =
        TroupeMountTable.read()
            .at(directory.toAbsolutePath().normalize())
            .orElseThrow(
                () -> new CommandFailedException("no Troupe volume is mounted on " + directory));
    // Root can use umount(8); other users need the setuid helper of libfuse.
    String[] command =
        "root".equals(System.getProperty("user.name"))
            ? new String[] {"umount", mount.directory().toString()}
            : new String[] {"fusermount3", "-u", mount.directory().toString()};
    Process p = new ProcessBuilder(command).inheritIO().start();
    if (!p.waitFor(30, TimeUnit.SECONDS)) {
      p.destroyForcibly();
      throw new CommandFailedException(
          ("%s of %s took longer than 30 s: the volume is not responding; stop the process"
                  + " that serves it, or detach it with umount -l %s")
              .formatted(command[0], directory, directory));
    }
    return p.exitValue() == 0 ? 0 : 1;
  }
}
