package io.troupe.node.cli.process;

import io.troupe.fuse.mount.UnmountFlush;
import io.troupe.node.cli.connection.TroupeMountTable;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code troupe umount DIR}. */
@Command(
    name = "umount",
    description =
        "Flush and unmount a volume. A troupe mount or troupe up that served it then exits. If the"
            + " flush fails, the volume stays mounted and the exit status is 1.",
    mixinStandardHelpOptions = true)
public final class UnmountCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DIR", description = "mount point")
  private Path directory = Path.of("");

  @Option(names = "--flush-only", description = "flush the changes, but leave the volume mounted")
  private boolean flushOnly;

  @Override
  public Integer call() throws IOException, InterruptedException {
    TroupeMountTable.Mount mount =
        TroupeMountTable.read()
            .at(directory.toAbsolutePath().normalize())
            .orElseThrow(
                () -> new CommandFailedException("no Troupe volume is mounted on " + directory));
    flush(mount.directory());
    if (flushOnly) {
      return 0;
    }
    // Root can use umount(8); other users need the setuid helper of libfuse.
    String[] command =
        "root".equals(System.getProperty("user.name"))
            ? new String[] {
              "umount", "--internal-only", "--no-canonicalize", mount.directory().toString()
            }
            : new String[] {"fusermount3", "-u", mount.directory().toString()};
    Process p = new ProcessBuilder(command).inheritIO().start();
    if (!p.waitFor(30, TimeUnit.SECONDS)) {
      p.destroyForcibly();
      throw new CommandFailedException(
          ("%s of %s took longer than 30 s: the volume is not responding; stop the process"
                  + " that serves it, or detach it with umount -f -l %s")
              .formatted(command[0], directory, directory));
    }
    return p.exitValue() == 0 ? 0 : 1;
  }

  private static void flush(Path mountPoint) {
    switch (UnmountFlush.request(mountPoint)) {
      case UnmountFlush.Outcome.Flushed _ -> {}
      case UnmountFlush.Outcome.NotAsked(int errno) ->
          System.err.printf(
              "troupe: cannot ask the mount on %s to flush (errno %d): its process is dead, of an"
                  + " earlier release, or another user's%n",
              mountPoint, errno);
      case UnmountFlush.Outcome.Failed(String cause) ->
          throw new CommandFailedException(
              ("%s stays mounted, because its changes could not be flushed (%s); check troupe status"
                      + " and try again, or unmount it anyway with umount -f or fusermount3 -u")
                  .formatted(mountPoint, cause));
    }
  }
}
