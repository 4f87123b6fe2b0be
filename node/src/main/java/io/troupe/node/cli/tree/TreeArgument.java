package io.troupe.node.cli.tree;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.PathInMountedVolume;
import io.troupe.node.cli.connection.TroupeMountTable;
import io.troupe.node.cli.connection.VolumePath;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A path on the command line, in a mount or as {@code VOLUME[:/PATH]}. It need not exist.
 *
 * @param names the path from the root that the key shows
 * @param rootText what precedes these names in the output
 * @param mounted the deepest directory of the path that exists, if the path is in a mount
 */
record TreeArgument(
    String volume, List<Name> names, String rootText, Optional<PathInMountedVolume> mounted) {
  static final String DESCRIPTION = "a path in a mounted volume, or " + VolumePath.LABEL;

  /** Outlasts a failover, and the eviction of a dead mount. */
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  static TreeArgument parse(String text) throws IOException {
    if (text.isEmpty()) {
      throw new CommandFailedException("the path is empty; give " + DESCRIPTION);
    }
    if (!text.matches("(?s)[^/]+:/.*")) {
      Path path = Path.of(text).toAbsolutePath();
      Path directory = existingDirectory(path);
      if (text.contains("/")
          || text.startsWith(".")
          || TroupeMountTable.read().containing(directory.toRealPath()).isPresent()) {
        return inMount(PathInMountedVolume.of(directory), directory, path);
      }
    }
    VolumePath named = VolumePath.parse(text);
    return new TreeArgument(
        named.volume(), namesOf(Path.of(named.path())), named.volume() + ":", Optional.empty());
  }

  /** The last name may be a symbolic link, which is not followed. */
  private static Path existingDirectory(Path absolute) {
    Path directory = absolute;
    if (!Files.isDirectory(absolute, LinkOption.NOFOLLOW_LINKS)) {
      do {
        directory = Objects.requireNonNull(directory.getParent());
      } while (!Files.isDirectory(directory));
    }
    return directory;
  }

  private static TreeArgument inMount(PathInMountedVolume mounted, Path directory, Path path) {
    Path inVolume = Path.of(mounted.inVolume());
    if (!path.equals(directory)) {
      inVolume = inVolume.resolve(path.subpath(directory.getNameCount(), path.getNameCount()));
    }
    return new TreeArgument(
        mounted.mount().volume(),
        namesOf(inVolume),
        mounted.mount().directory().toString(),
        Optional.of(mounted));
  }

  private static List<Name> namesOf(Path absolute) {
    List<Name> names = new ArrayList<>();
    absolute
        .normalize()
        .forEach(n -> names.add(Name.of(FileNameTextEncoding.encode(n.toString()))));
    return names;
  }

  /** Returns the path of an entry, for the output. */
  static String child(String directory, Name name) {
    return directory + "/" + FileNameTextEncoding.decode(name.bytes());
  }

  String text() {
    String text = rootText;
    for (Name name : names) {
      text = child(text, name);
    }
    return names.isEmpty() && mounted.isEmpty() ? text + "/" : text;
  }

  ClusterAddressOptions cluster(ClusterAddressOptions given) {
    return mounted.map(given::orThatOf).orElse(given);
  }

  /** Finds the volume, and checks that a mount shows the same files as this connection. */
  VolumeAdmin open(CliConnection troupe) throws IOException, InterruptedException {
    RegisteredVolume found =
        troupe
            .await(troupe.admin().clusterView())
            .volume(volume)
            .orElseThrow(
                () ->
                    new CommandFailedException(
                        "no volume %s; give %s"
                            .formatted(FileNameTextEncoding.quote(volume), DESCRIPTION)));
    VolumeAdmin admin = troupe.admin().volume(found.id(), TIMEOUT);
    if (mounted.isPresent()) {
      Path real = mounted.get().real();
      Object inode = Files.getAttribute(real, "unix:ino");
      if (!(resolve(admin, namesOf(Path.of(mounted.get().inVolume())))
              instanceof Result.Ok<Long>(Long known))
          || !inode.equals(known)) {
        throw new CommandFailedException(
            real
                + " does not match that path in volume "
                + volume
                + "; use the --key and --node of the mount");
      }
    }
    return admin;
  }

  /** Returns the live inode at a path, without following symbolic links. */
  static Result<Long> resolve(VolumeAdmin admin, List<Name> names) {
    Result<Long> inode = Result.ok(admin.root());
    for (Name name : names) {
      if (inode instanceof Result.Ok<Long>(Long directory)) {
        inode = DirectoryTasks.await(admin.lookup(directory, name)).map(Attributes::inode);
      }
    }
    return inode;
  }
}
