package io.troupe.node.cli.connection;

import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.List;
import java.util.Optional;

/** A local path inside a mounted volume. */
public record PathInMountedVolume(Path real, TroupeMountTable.Mount mount) {
  /** The virtual attribute of the FUSE bridge, without its {@code user.} prefix. */
  private static final String INFO_ATTRIBUTE = "troupe.info";

  private static final String NODES = "nodes ";

  public static PathInMountedVolume of(Path path) throws IOException {
    Path real = path.toRealPath();
    return new PathInMountedVolume(
        real,
        TroupeMountTable.read()
            .containing(real)
            .orElseThrow(
                () -> new CommandFailedException(path + " is not in a mounted Troupe volume")));
  }

  /** Returns the text that the FUSE bridge shows for a file in a mount. */
  public static String info(Path real) throws IOException {
    UserDefinedFileAttributeView view =
        Files.getFileAttributeView(real, UserDefinedFileAttributeView.class);
    // The value may grow between the size query and the read.
    ByteBuffer text = ByteBuffer.allocate(2 * view.size(INFO_ATTRIBUTE));
    view.read(INFO_ATTRIBUTE, text);
    return new String(text.array(), 0, text.position(), StandardCharsets.UTF_8);
  }

  /**
   * Returns the addresses of the mount's cluster; empty if the mount does not tell, as before 0.4.
   */
  Optional<String> nodes() {
    for (Path directory :
        List.of(mount.directory(), Files.isDirectory(real) ? real : real.resolveSibling("."))) {
      try {
        return info(directory)
            .lines()
            .filter(line -> line.startsWith(NODES))
            .map(line -> line.substring(NODES.length()).strip())
            .findAny();
      } catch (IOException e) {
        // The user may be allowed to read only the other directory.
      }
    }
    return Optional.empty();
  }

  /** Returns the path from the volume's root. */
  public String inVolume() {
    return "/" + mount.directory().relativize(real);
  }

  /**
   * Fetches the attributes from the cluster and checks that the inode matches. The mount may show
   * only a subtree, or a volume of another cluster.
   */
  public Attributes verifyAndStat(CliConnection troupe, TroupeVolume volume)
      throws IOException, InterruptedException {
    Object inode = Files.getAttribute(real, "unix:ino");
    Attributes known = troupe.await(volume.stat(inVolume()));
    if (!inode.equals(known.inode())) {
      throw new CommandFailedException(
          real
              + " does not match the file at that path in this cluster; if the mount belongs"
              + " to another cluster, name one of its nodes with --node");
    }
    return known;
  }
}
