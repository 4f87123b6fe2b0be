package io.troupe.node.cli;

import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.client.TroupeVolume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A path of this machine that lies in a mounted volume. */
record MountedPath(Path real, MountTable.Mount mount) {
  static MountedPath of(Path path) throws IOException {
    Path real = path.toRealPath();
    return new MountedPath(
        real,
        MountTable.read()
            .holding(real)
            .orElseThrow(() -> new CommandFailure(path + " is not in a mounted Troupe volume")));
  }

  /** From the root of the volume. */
  String inVolume() {
    return "/" + mount.directory().relativize(real);
  }

  /** As the cluster has it: a mount may show a part of a volume, or that of another cluster. */
  Attributes in(Outside troupe, TroupeVolume volume) throws IOException, InterruptedException {
    Object inode = Files.getAttribute(real, "unix:ino");
    Attributes known = troupe.await(volume.stat(inVolume()));
    if (!inode.equals(known.inode())) {
      throw new CommandFailure(
          real
              + " does not match the file at that path in this cluster; pass the mount's cluster"
              + " with --node");
    }
    return known;
  }
}
