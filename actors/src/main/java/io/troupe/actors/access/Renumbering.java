package io.troupe.actors.access;

import io.troupe.actors.delegation.Claimed;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.CreatedFile;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.FileDescription;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Translates uids and gids between an untrusted client and the cluster.
 *
 * @param otherGroup the group of inodes that a mapped user creates with an unmapped gid
 */
public record Renumbering(IdMap uids, IdMap gids, int otherGroup) {
  public static Optional<Renumbering> of(Grant grant) {
    return grant
        .users()
        .map(
            u ->
                new Renumbering(
                    u.uids(), u.gids(), grant.isLogin() ? u.gids().toCluster(0) : IdMap.NOBODY));
  }

  // ---- client to cluster

  public Caller in(Caller c) {
    boolean isKnown = uids.find(c.uid()).isPresent();
    return new Caller(
        uids.toCluster(c.uid()),
        isKnown ? gids.find(c.gid()).orElse(otherGroup) : IdMap.NOBODY,
        c.masked());
  }

  /**
   * Translates a change; empty if it names an unmapped id other than the owner shown to the client.
   */
  public Optional<AttributeChange> in(AttributeChange change, Attributes of) {
    OptionalInt uid = in(uids, change.uid(), of.uid());
    OptionalInt gid = in(gids, change.gid(), of.gid());
    if (uid.isPresent() != change.uid().isPresent()
        || gid.isPresent() != change.gid().isPresent()) {
      return Optional.empty();
    }
    AttributeChange owned = uid.isPresent() ? change.withUid(uid.getAsInt()) : change;
    return Optional.of(gid.isPresent() ? owned.withGid(gid.getAsInt()) : owned);
  }

  private static OptionalInt in(IdMap map, OptionalInt wanted, int now) {
    if (wanted.isEmpty()) {
      return wanted;
    }
    return wanted.getAsInt() == out(map, now) ? OptionalInt.of(now) : map.find(wanted.getAsInt());
  }

  /** Translates an ACL; empty if it is malformed, or names an unmapped or ambiguous id. */
  public Optional<byte[]> in(byte[] acl) {
    return Acl.decode(acl)
        .filter(
            a ->
                a.equals(
                    a.renumbered(
                        uid -> uids.isOfOne(uid) ? uid : ~uid,
                        gid -> gids.isOfOne(gid) ? gid : ~gid)))
        .map(a -> a.renumbered(uids::toCluster, gids::toCluster).encode());
  }

  // ---- cluster to client

  /** Translates an id. Root stays root if id 0 is unmapped on both sides. */
  private static int out(IdMap map, int id) {
    return id == 0 && !map.reaches(0) && map.find(0).isEmpty() ? 0 : map.toClient(id);
  }

  public byte[] outAcl(byte[] acl) {
    return Acl.decode(acl)
        .map(a -> a.renumbered(uid -> out(uids, uid), gid -> out(gids, gid)).encode())
        .orElse(acl);
  }

  /** Translates the owners in a reply of any type. */
  public Object out(Object value) {
    return switch (value) {
      case Attributes a -> out(a);
      case FileDescription d -> out(d);
      case CreatedFile c -> new CreatedFile(out(c.file()), c.created());
      case Claimed c -> new Claimed(c.inodes().stream().map(this::out).toList(), c.at());
      case DirectoryPage p ->
          new DirectoryPage(
              p.entries().stream()
                  .map(e -> new DirectoryEntry(e.name(), e.cookie(), out(e.attributes())))
                  .toList(),
              p.parent(),
              p.last(),
              p.next());
      default -> value;
    };
  }

  /** The owner that the client sees for an owner in the cluster. */
  public Caller shown(Caller owner) {
    return new Caller(out(uids, owner.uid()), out(gids, owner.gid()), owner.masked());
  }

  private Attributes out(Attributes a) {
    return a.withOwner(out(uids, a.uid()), out(gids, a.gid()));
  }

  private FileDescription out(FileDescription d) {
    return new FileDescription(
        out(d.attributes()), d.xlocs(), d.pendingCut(), d.newFileReplicas(), d.hasNoOtherOpener());
  }
}
