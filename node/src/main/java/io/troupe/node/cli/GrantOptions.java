package io.troupe.node.cli;

import io.troupe.actors.access.Grant;
import io.troupe.actors.access.IdMap;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.gateway.client.TroupeVolume;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** What {@code troupe client create} is told that a key allows. */
final class GrantOptions {

  enum Mode {
    RO,
    RW
  }

  @Option(
      names = "--volume",
      paramLabel = VolumePath.LABEL,
      description =
          "the one volume that it mounts, or a directory that it sees as the root of that; nothing is moved or linked into or out of that directory from then on (default: all volumes)")
  private @Nullable String volume;

  @Option(
      names = "--rights",
      paramLabel = "ro|rw",
      description = "whether it changes anything (default: rw)")
  private Mode rights = Mode.RW;

  @Option(
      names = "--map-users",
      paramLabel = "MAP",
      converter = MapConverter.class,
      description =
          "which users of its machine are which of the cluster, as 1000=2001,1100-1199; all others, root too, are nobody")
  private @Nullable IdMap users;

  @Option(
      names = "--map-groups",
      paramLabel = "MAP",
      converter = MapConverter.class,
      description = "the same of groups (default: as the users)")
  private @Nullable IdMap groups;

  @Option(
      names = "--squash-root",
      description = "all users and groups as they are, but root is nobody")
  private boolean squashesRoot;

  @Option(
      names = "--trusted",
      description =
          "trust it as a node, which a client of an earlier version needs; goes with no limit")
  private boolean isTrusted;

  static final class MapConverter implements ITypeConverter<IdMap> {
    @Override
    public IdMap convert(String text) {
      try {
        return IdMap.parse(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }

  /** Empty for one that is trusted. A directory is made a tree for it. */
  Optional<Grant> grant(Supplier<Outside> cluster) throws InterruptedException {
    Optional<Grant.Users> who = users();
    if (isTrusted && (volume != null || rights == Mode.RO || who.isPresent())) {
      throw new CommandFailure("a key with --trusted has no limits");
    }
    if (isTrusted) {
      return Optional.empty();
    }
    Optional<Grant.Place> place = Optional.empty();
    if (volume != null || who.isPresent()) {
      try (Outside troupe = cluster.get()) {
        place = volume == null ? place : Optional.of(place(troupe, VolumePath.parse(volume)));
        if (who.isPresent() && place.filter(p -> p.root() != FileId.ROOT_INODE).isEmpty()) {
          noteDirectories(troupe, place.map(Grant.Place::volume));
        }
      }
    }
    return Optional.of(new Grant(rights == Mode.RW, place, who, false));
  }

  private Optional<Grant.Users> users() {
    if (users == null && !squashesRoot) {
      if (groups != null) {
        throw new CommandFailure(
            "--map-groups goes with --map-users or --squash-root: root may act for any group");
      }
      return Optional.empty();
    }
    IdMap uids = users == null ? IdMap.WITHOUT_ROOT : users;
    if (squashesRoot && (uids.reaches(0) || uids.find(0).isPresent())) {
      throw new CommandFailure("--map-users maps root, and --squash-root says that it is nobody");
    }
    return Optional.of(new Grant.Users(uids, groups == null ? uids : groups));
  }

  private static Grant.Place place(Outside troupe, VolumePath named) throws InterruptedException {
    try (TroupeVolume opened = troupe.await(troupe.client().openVolume(named.volume()))) {
      long root = named.directory(troupe, opened);
      opened.quotas().enclose(root);
      return Grant.Place.called(named.toString(), opened.id(), root);
    }
  }

  /** Of that volume, or of all. */
  private static void noteDirectories(Outside troupe, Optional<VolumeId> only)
      throws InterruptedException {
    for (VolumeRecord v : troupe.ask(troupe.client()::volumes)) {
      if (v.state() == VolumeRecord.State.ACTIVE && only.orElse(v.id()).equals(v.id())) {
        try (TroupeVolume opened = troupe.await(troupe.client().openVolume(v.name()))) {
          opened.quotas().noteDirectories();
        }
      }
    }
  }
}
