package io.troupe.actors.permission;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.delegation.ExclusiveDelegationGrant;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.DirectoryPage;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Translates uids and gids between an untrusted client and the cluster.
 *
 * @param fallbackGroup the group of inodes that a mapped user creates with an unmapped gid
 */
public record UserIdTranslator(UidGidMap uids, UidGidMap gids, int fallbackGroup) {
  public static Optional<UserIdTranslator> of(ClientKeyPermissions grant) {
    return grant
        .users()
        .map(
            u ->
                new UserIdTranslator(
                    u.uids(),
                    u.gids(),
                    grant.isLogin() ? u.gids().toCluster(0) : UidGidMap.NOBODY));
  }

  // ---- client to cluster

  public Caller toCluster(Caller c) {
    boolean isKnown = uids.find(c.uid()).isPresent();
    return new Caller(
        uids.toCluster(c.uid()),
        isKnown ? gids.find(c.gid()).orElse(fallbackGroup) : UidGidMap.NOBODY,
        c.masked());
  }

  /**
   * Translates a change; empty if it names an unmapped id other than the owner shown to the client.
   */
  public Optional<AttributeChange> toCluster(AttributeChange change, Attributes of) {
    OptionalInt uid = toCluster(uids, change.uid(), of.uid());
    OptionalInt gid = toCluster(gids, change.gid(), of.gid());
    if (uid.isPresent() != change.uid().isPresent()
        || gid.isPresent() != change.gid().isPresent()) {
      return Optional.empty();
    }
    AttributeChange owned = uid.isPresent() ? change.withUid(uid.getAsInt()) : change;
    return Optional.of(gid.isPresent() ? owned.withGid(gid.getAsInt()) : owned);
  }

  private static OptionalInt toCluster(UidGidMap map, OptionalInt wanted, int now) {
    if (wanted.isEmpty()) {
      return wanted;
    }
    return wanted.getAsInt() == toClient(map, now)
        ? OptionalInt.of(now)
        : map.find(wanted.getAsInt());
  }

  /** Translates an ACL; empty if it is malformed, or names an unmapped or ambiguous id. */
  public Optional<byte[]> toCluster(byte[] acl) {
    return Acl.decode(acl)
        .filter(
            a ->
                a.equals(
                    a.mapIds(
                        uid -> uids.isOfOne(uid) ? uid : ~uid,
                        gid -> gids.isOfOne(gid) ? gid : ~gid)))
        .map(a -> a.mapIds(uids::toCluster, gids::toCluster).encode());
  }

  // ---- cluster to client

  /** Translates an id. Root stays root if id 0 is unmapped on both sides. */
  private static int toClient(UidGidMap map, int id) {
    return id == 0 && !map.reaches(0) && map.find(0).isEmpty() ? 0 : map.toClient(id);
  }

  public byte[] aclToClient(byte[] acl) {
    return Acl.decode(acl)
        .map(a -> a.mapIds(uid -> toClient(uids, uid), gid -> toClient(gids, gid)).encode())
        .orElse(acl);
  }

  /** Translates the owners in a reply of any type. */
  public Object toClient(Object value) {
    return switch (value) {
      case Attributes a -> toClient(a);
      case AttributesAndLayout d -> toClient(d);
      case CreateFileReply c -> new CreateFileReply(toClient(c.file()), c.created());
      case ExclusiveDelegationGrant c ->
          new ExclusiveDelegationGrant(c.inodes().stream().map(this::toClient).toList(), c.at());
      case DirectoryPage p ->
          new DirectoryPage(
              p.entries().stream()
                  .map(e -> new DirectoryEntry(e.name(), e.cookie(), toClient(e.attributes())))
                  .toList(),
              p.parent(),
              p.last(),
              p.next());
      case TrashPage p -> p.with(p.entries().stream().map(this::toClient).toList());
      default -> value;
    };
  }

  /** The owner that the client sees for an owner in the cluster. */
  public Caller ownerToClient(Caller owner) {
    return new Caller(toClient(uids, owner.uid()), toClient(gids, owner.gid()), owner.masked());
  }

  private TrashEntry toClient(TrashEntry e) {
    return new TrashEntry(
        e.name(),
        e.inode(),
        e.removedMicros(),
        toClient(uids, e.directoryOwner()),
        e.directoryMtime(),
        e.attributes().map(this::toClient),
        e.isNameInUse());
  }

  private Attributes toClient(Attributes a) {
    return a.withOwner(toClient(uids, a.uid()), toClient(gids, a.gid()));
  }

  private AttributesAndLayout toClient(AttributesAndLayout d) {
    return new AttributesAndLayout(
        toClient(d.attributes()),
        d.xlocs(),
        d.pendingCut(),
        d.newFileReplicas(),
        d.hasNoOtherOpener(),
        d.newFileCode(),
        d.gaplessBytes(),
        d.hasNoSilentOpener());
  }
}
