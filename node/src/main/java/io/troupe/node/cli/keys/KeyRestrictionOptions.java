package io.troupe.node.cli.keys;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.VolumePath;
import io.troupe.node.cli.output.CommandFailedException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code troupe client create} that restrict the key. */
final class KeyRestrictionOptions {

  enum Mode {
    RO,
    RW
  }

  @Option(
      names = "--volume",
      paramLabel = VolumePath.LABEL,
      description =
          "restrict the key to one volume, or to one directory that the client sees as the"
              + " root; files can then no longer be renamed or linked into or out of that"
              + " directory (default: all volumes)")
  private @Nullable String volume;

  @Option(
      names = "--rights",
      paramLabel = "ro|rw",
      description = "read-only or read-write access (default: rw)")
  private Mode rights = Mode.RW;

  @Option(
      names = "--map-users",
      paramLabel = "MAP",
      converter = MapConverter.class,
      description =
          "map the client's user ids to the cluster's, such as 1000=2001,1100-1199;"
              + " unmapped users, including root, become nobody")
  private @Nullable UidGidMap users;

  @Option(
      names = "--map-groups",
      paramLabel = "MAP",
      converter = MapConverter.class,
      description = "map group ids in the same way (default: the map of --map-users)")
  private @Nullable UidGidMap groups;

  @Option(
      names = "--squash-root",
      description = "map root to nobody and keep all other user and group ids")
  private boolean squashesRoot;

  @Option(
      names = "--trusted",
      description =
          "give the client the full privileges of a node; cannot be combined with restrictions")
  private boolean isTrusted;

  static final class MapConverter implements ITypeConverter<UidGidMap> {
    @Override
    public UidGidMap convert(String text) {
      try {
        return UidGidMap.parse(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }

  /**
   * Returns the restriction, or empty for a trusted key. A directory given with {@code --volume}
   * becomes the root of a subtree.
   */
  Optional<ClientKeyPermissions> grant(Supplier<CliConnection> cluster)
      throws InterruptedException {
    Optional<ClientKeyPermissions.Users> idMapping = users();
    if (isTrusted && (volume != null || rights == Mode.RO || idMapping.isPresent())) {
      throw new CommandFailedException(
          "--trusted cannot be combined with options that restrict the key");
    }
    if (isTrusted) {
      return Optional.empty();
    }
    Optional<ClientKeyPermissions.Place> place = Optional.empty();
    if (volume != null || idMapping.isPresent()) {
      try (CliConnection troupe = cluster.get()) {
        place = volume == null ? place : Optional.of(place(troupe, VolumePath.parse(volume)));
        if (idMapping.isPresent() && place.filter(p -> p.root() != FileId.ROOT_INODE).isEmpty()) {
          recordParentDirectories(troupe, place.map(ClientKeyPermissions.Place::volume));
        }
      }
    }
    return Optional.of(new ClientKeyPermissions(rights == Mode.RW, place, idMapping, false));
  }

  private Optional<ClientKeyPermissions.Users> users() {
    if (users == null && !squashesRoot) {
      if (groups != null) {
        throw new CommandFailedException(
            "--map-groups requires --map-users or --squash-root, because root can act as any"
                + " group");
      }
      return Optional.empty();
    }
    UidGidMap uids = users == null ? UidGidMap.WITHOUT_ROOT : users;
    if (squashesRoot && (uids.reaches(0) || uids.find(0).isPresent())) {
      throw new CommandFailedException("--map-users maps root, which conflicts with --squash-root");
    }
    return Optional.of(new ClientKeyPermissions.Users(uids, groups == null ? uids : groups));
  }

  static ClientKeyPermissions.Place place(CliConnection troupe, VolumePath named)
      throws InterruptedException {
    try (TroupeVolume opened = named.open(troupe)) {
      long root = named.directory(troupe, opened);
      opened.quotas().enclose(root);
      return ClientKeyPermissions.Place.called(named.toString(), opened.id(), root);
    }
  }

  /**
   * Backfills the parent directory of files created by earlier versions, in the given volume or in
   * all volumes. A gate needs it to check a mapped user's permissions.
   */
  private static void recordParentDirectories(CliConnection troupe, Optional<VolumeId> only)
      throws InterruptedException {
    for (RegisteredVolume v : troupe.awaitWithRetry(troupe.client()::clusterView).volumes()) {
      if (v.state() == VolumeRecord.State.ACTIVE && only.orElse(v.id()).equals(v.id())) {
        try (TroupeVolume opened = troupe.await(troupe.client().openVolume(v.name()))) {
          opened.quotas().noteDirectories();
        }
      }
    }
  }
}
