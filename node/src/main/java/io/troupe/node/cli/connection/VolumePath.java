package io.troupe.node.cli.connection;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.cli.output.CommandFailedException;

/** A directory of a volume on the command line: {@code home} or {@code home:/projects/a}. */
public record VolumePath(String volume, String path) {
  public static final String LABEL = "VOLUME[:/PATH]";

  public static VolumePath parse(String text) {
    int colon = text.indexOf(":/");
    return colon < 0
        ? new VolumePath(text, "/")
        : new VolumePath(text.substring(0, colon), text.substring(colon + 1));
  }

  public TroupeVolume open(CliConnection troupe) throws InterruptedException {
    try {
      return troupe.await(troupe.client().openVolume(volume));
    } catch (FsException e) {
      if (e.errno() == Errno.ENOENT && volume.matches(".*[:/].*")) {
        throw new CommandFailedException(
            "no volume " + volume + "; name a directory as VOLUME:/PATH", e);
      }
      throw e;
    }
  }

  /** Returns the directory's inode, or throws if the path is not a directory. */
  public long directory(CliConnection troupe, TroupeVolume opened) throws InterruptedException {
    Attributes found;
    try {
      found = troupe.await(opened.stat(path));
    } catch (FsException e) {
      if (e.errno() == Errno.ENOENT) {
        throw new CommandFailedException(
            "volume " + volume + " has no " + path + ": create it first", e);
      }
      throw e;
    }
    if (!found.isDirectory()) {
      throw new CommandFailedException(this + " is not a directory");
    }
    return found.inode();
  }

  @Override
  public String toString() {
    return path.equals("/") ? volume : volume + ":" + path;
  }
}
