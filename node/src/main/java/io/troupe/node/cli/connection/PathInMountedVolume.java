package io.troupe.node.cli.connection;

import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A local path inside a mounted volume. */
public record PathInMountedVolume(Path real, TroupeMountTable.Mount mount) {
  public static PathInMountedVolume of(Path path) throws IOException {
    Path real = path.toRealPath();
    return new PathInMountedVolume(
        real,
        TroupeMountTable.read()
            .containing(real)
            .orElseThrow(
                () -> new CommandFailedException(path + " is not in a mounted Troupe volume")));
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
