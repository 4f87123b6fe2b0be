package io.troupe.node.cli.volume;

import io.troupe.node.cli.connection.PathInMountedVolume;
import io.troupe.node.cli.connection.TroupeMountTable;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code troupe info PATH}: shows the metadata and layout of a file in a mounted volume. */
@Command(
    name = "info",
    description = "Show a file's inode, size, striping and replicas, and the OSD of each object.",
    mixinStandardHelpOptions = true)
public final class FileInfoCommand implements Callable<Integer> {
  @Parameters(paramLabel = "PATH", description = "file or directory in a mounted volume")
  private Path path = Path.of("");

  @Option(
      names = "--inode",
      paramLabel = "N",
      description = "search below PATH for this inode; logs identify files by volume and inode")
  private @Nullable Long inode;

  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT]",
      description = "accepted and ignored, because the mount supplies the information")
  @Nullable String node;

  @Override
  public Integer call() throws IOException {
    Path real = inode == null ? path.toRealPath() : find(path.toRealPath(), inode);
    TroupeMountTable.Mount mount =
        TroupeMountTable.read()
            .containing(real)
            .orElseThrow(
                () -> new CommandFailedException(path + " is not in a mounted Troupe volume"));
    String info = PathInMountedVolume.info(real);
    System.out.println("path       " + real);
    System.out.println("volume     " + mount.volume());
    System.out.print(info);
    return 0;
  }

  /** Returns the first path found that has the given inode. */
  private static Path find(Path below, long inode) throws IOException {
    try (Stream<Path> all = Files.walk(below)) {
      for (Path p : (Iterable<Path>) all::iterator) {
        if (Files.getAttribute(p, "unix:ino", LinkOption.NOFOLLOW_LINKS).equals(inode)) {
          return p;
        }
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    throw new CommandFailedException("no file below " + below + " has inode " + inode);
  }
}
