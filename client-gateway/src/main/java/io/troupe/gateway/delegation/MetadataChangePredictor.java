package io.troupe.gateway.delegation;

import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Computes the result of one metadata change from the cache, if that result is certain: all
 * affected inodes are cached under exclusive delegations, and the change succeeds. Failures are
 * left to the MRC. It changes no state; no I/O, no clock.
 */
public final class MetadataChangePredictor {

  /** The number and data placement for a new inode. */
  public record Place(long inode, ReplicaLocationList xlocs) {}

  // Far below the MRC's limits for an inode, and small enough for a batch.
  private static final int MAX_ADDED_XATTRS = 16;
  private static final int MAX_XATTR_BYTES = 1024;
  private static final int MAX_XATTR_NAME_BYTES = 255;

  private final DelegatedMetadataCache cache;
  private final int partition;
  private final FileTime now;
  private final OptionalInt uid;
  private final Optional<WriteBackPermissionPredictor> rights;
  private final Set<Long> unclaimed = new LinkedHashSet<>(0);

  /** Supplies inodes to claim in addition to those that the change needs. */
  private IntFunction<List<Long>> prefetchCandidates = max -> List.of();

  MetadataChangePredictor(
      DelegatedMetadataCache cache,
      int partition,
      FileTime now,
      OptionalInt uid,
      Optional<WriteBackPermissionPredictor> rights) {
    this.uid = uid;
    this.rights = rights;
    this.cache = cache;
    this.partition = partition;
    this.now = now;
  }

  /** Returns the inodes for which the change lacks an exclusive delegation. */
  Set<Long> unclaimed() {
    return unclaimed;
  }

  /** Returns the inodes that the next changes are likely to need. */
  List<Long> prefetchCandidates(int max) {
    return prefetchCandidates.apply(max);
  }

  /** Returns the attributes if this client has an exclusive delegation on the inode. */
  private Optional<Attributes> ifClaimed(long inode) {
    return PartitionId.numberOf(inode) == partition && cache.isClaimed(inode)
        ? cache.attributes(inode).filter(a -> a.nlink() > 0)
        : Optional.empty();
  }

  /** Like {@link #ifClaimed}, but records a missing delegation so that it is requested. */
  private Optional<Attributes> requireClaim(long inode) {
    if (PartitionId.numberOf(inode) == partition && cache.lacksClaim(inode)) {
      unclaimed.add(inode);
    }
    return ifClaimed(inode);
  }

  private Optional<Attributes> directory(long inode) {
    return requireClaim(inode).filter(Attributes::isDirectory);
  }

  private Optional<Attributes> target(long directory, Name name) {
    long inode = cache.target(directory, name);
    return inode > 0 ? requireClaim(inode) : Optional.empty();
  }

  /**
   * Plans the creation of an inode.
   *
   * @param mode includes the file type
   * @param reservations is called only if all other conditions hold
   */
  public Optional<PredictedMetadataChange> make(
      long parent,
      Name name,
      int mode,
      int rdev,
      Caller caller,
      Optional<byte[]> target,
      Supplier<Optional<Place>> reservations) {
    Optional<Attributes> directory = directory(parent);
    if (directory.isEmpty() || cache.target(parent, name) != 0) {
      return Optional.empty();
    }
    return reservations
        .get()
        .map(
            reserved -> {
              Attributes newInode =
                  AttributeUpdateRules.ofNewInode(
                      directory.get(),
                      reserved.inode(),
                      mode,
                      rdev,
                      rights.map(r -> r.visibleOwner(caller)).orElse(caller),
                      target.map(t -> t.length).orElse(0),
                      now);
              Optional<ReplicaLocationList> xlocs =
                  Optional.of(reserved.xlocs()).filter(x -> newInode.isRegular());
              Caller owner =
                  rights
                      .map(r -> r.ownerOfNew(directory.get(), caller))
                      .orElseGet(() -> new Caller(newInode.uid(), newInode.gid()));
              InodeQuotaOwnership scope =
                  new InodeQuotaOwnership(owner.uid(), owner.gid(), newInode.trees());
              return new PredictedMetadataChange(
                  new BufferedMetadataChange.Make(
                      now, parent, name, newInode.inode(), mode, rdev, caller, xlocs, target),
                  List.of(
                      newInode,
                      AttributeUpdateRules.afterEntryChange(
                          directory.get(), newInode.isDirectory() ? 1 : 0, now)),
                  List.of(new DelegatedMetadataTable.Entry(parent, name, newInode.inode())),
                  Optional.of(new PredictedMetadataChange.Cost(parent, scope, Amount.ONE_FILE)));
            });
  }

  public Optional<PredictedMetadataChange> link(long inode, long parent, Name name) {
    Optional<Attributes> directory = directory(parent);
    Optional<Attributes> linked =
        requireClaim(inode)
            .filter(a -> !a.isDirectory() && a.nlink() < AttributeUpdateRules.MAX_LINKS);
    if (directory.isEmpty()
        || linked.isEmpty()
        || !directory.get().trees().equals(linked.get().trees())
        || cache.target(parent, name) != 0) {
      return Optional.empty();
    }
    return Optional.of(
        new PredictedMetadataChange(
            new BufferedMetadataChange.Link(now, parent, name, inode, uid),
            List.of(
                AttributeUpdateRules.afterLinkChange(linked.get(), 1, now),
                AttributeUpdateRules.afterEntryChange(directory.get(), 0, now)),
            List.of(new DelegatedMetadataTable.Entry(parent, name, inode)),
            Optional.empty()));
  }

  /** Only the MRC knows whether the other names of a file lie outside its subtrees. */
  private static boolean mayLeaveTree(Attributes file) {
    return file.nlink() > 1 && !file.trees().isEmpty();
  }

  public Optional<PredictedMetadataChange> unlink(long parent, Name name) {
    Optional<Attributes> directory = directory(parent);
    Optional<Attributes> found =
        target(parent, name).filter(a -> !a.isDirectory() && !mayLeaveTree(a));
    prefetchCandidates = max -> cache.claimableSiblings(parent, name, max);
    if (directory.isEmpty() || found.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new PredictedMetadataChange(
            new BufferedMetadataChange.Unlink(now, parent, name, found.get().inode(), uid),
            List.of(
                AttributeUpdateRules.afterLinkChange(found.get(), -1, now),
                AttributeUpdateRules.afterEntryChange(directory.get(), 0, now)),
            List.of(new DelegatedMetadataTable.Entry(parent, name, 0)),
            Optional.empty()));
  }

  public Optional<PredictedMetadataChange> removeDirectory(long parent, Name name) {
    long inode = cache.target(parent, name);
    if (inode <= 0 || !cache.isEmpty(inode)) {
      return Optional.empty();
    }
    Optional<Attributes> directory = directory(parent);
    Optional<Attributes> found = directory(inode);
    if (directory.isEmpty() || found.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new PredictedMetadataChange(
            new BufferedMetadataChange.RemoveDirectory(now, parent, name, inode, uid),
            List.of(
                found.get().withLinks(0),
                AttributeUpdateRules.afterEntryChange(directory.get(), -1, now)),
            List.of(new DelegatedMetadataTable.Entry(parent, name, 0)),
            Optional.empty()));
  }

  /**
   * Plans a rename. Only the MRC can decide whether a directory may change its parent or be
   * replaced.
   */
  public Optional<PredictedMetadataChange> rename(
      long parent, Name name, long newParent, Name newName, boolean mayReplace) {
    Optional<Attributes> from = directory(parent);
    Optional<Attributes> to = directory(newParent);
    Optional<Attributes> found =
        target(parent, name).filter(a -> !a.isDirectory() || parent == newParent);
    prefetchCandidates = max -> cache.claimableSiblings(parent, name, max);
    if (from.isEmpty()
        || to.isEmpty()
        || found.isEmpty()
        || !from.get().trees().equals(to.get().trees())) {
      return Optional.empty();
    }
    Attributes moved = found.get();
    long existing = cache.target(newParent, newName);
    Optional<Attributes> replaced =
        target(newParent, newName)
            .filter(
                a ->
                    mayReplace
                        && !a.isDirectory()
                        && !mayLeaveTree(a)
                        && !moved.isDirectory()
                        && existing != moved.inode());
    if (existing != 0 && replaced.isEmpty()) {
      return Optional.empty();
    }
    List<Attributes> inodes = new ArrayList<>(4);
    inodes.add(AttributeUpdateRules.afterLinkChange(moved, 0, now));
    inodes.add(AttributeUpdateRules.afterEntryChange(from.get(), 0, now));
    inodes.add(AttributeUpdateRules.afterEntryChange(to.get(), 0, now));
    replaced.ifPresent(a -> inodes.add(AttributeUpdateRules.afterLinkChange(a, -1, now)));
    return Optional.of(
        new PredictedMetadataChange(
            new BufferedMetadataChange.Rename(
                now, parent, name, moved.inode(), newParent, newName, existing, uid),
            inodes,
            List.of(
                new DelegatedMetadataTable.Entry(parent, name, 0),
                new DelegatedMetadataTable.Entry(newParent, newName, moved.inode())),
            Optional.empty()));
  }

  /**
   * Requests no missing delegation, because that would take as long as sending the change itself.
   */
  public Optional<PredictedMetadataChange> setAttributes(long inode, AttributeChange change) {
    return ifClaimed(inode)
        .filter(a -> change.newFileReplicas() == 0)
        .map(
            a ->
                new PredictedMetadataChange(
                    new BufferedMetadataChange.SetAttributes(
                        now,
                        inode,
                        change,
                        uid,
                        Optional.of(change.replacedIn(rights.map(r -> r.inCluster(a)).orElse(a)))),
                    List.of(AttributeUpdateRules.afterSetAttributes(a, change, now)),
                    List.of(),
                    Optional.empty()));
  }

  /** Plans to set an access ACL that only changes the mode, as {@code cp -a} does for each file. */
  public Optional<PredictedMetadataChange> setAccessAcl(long inode, Acl acl) {
    return ifClaimed(inode)
        .filter(_ -> cache.lacksXattr(inode, Acl.ACCESS, true))
        // A whole mode could restore privileges that an unreported write has cleared.
        .filter(a -> a.isDirectory() || (a.isRegular() && !a.isSetUidOrSetGid()))
        .map(a -> acl.deriveMode(a.mode() & FileType.PERMISSION_MASK))
        .filter(derived -> derived.acl().isEmpty())
        .flatMap(derived -> setAttributes(inode, AttributeChange.NONE.withMode(derived.mode())));
  }

  /**
   * Plans to give an inode that this mount has created a further user attribute, or an access ACL.
   */
  public Optional<PredictedMetadataChange> addXattr(long inode, Name name, byte[] value) {
    return ifClaimed(inode)
        .filter(a -> a.isRegular() || a.isDirectory())
        .filter(_ -> name.length() <= MAX_XATTR_NAME_BYTES && value.length <= MAX_XATTR_BYTES)
        .filter(
            _ ->
                cache
                    .xattrNames(inode)
                    .filter(names -> names.size() < MAX_ADDED_XATTRS && !names.contains(name))
                    .isPresent())
        .flatMap(a -> withXattr(a, name, value))
        .map(
            a ->
                new PredictedMetadataChange(
                    new BufferedMetadataChange.AddXattr(
                        now,
                        inode,
                        name,
                        value.clone(),
                        ifClaimed(inode).orElseThrow().mode(),
                        uid),
                    List.of(AttributeUpdateRules.afterLinkChange(a, 0, now)),
                    List.of(),
                    Optional.empty()));
  }

  private static Optional<Attributes> withXattr(Attributes a, Name name, byte[] value) {
    if (!name.equals(Acl.ACCESS)) {
      return Optional.of(a).filter(_ -> name.toString().startsWith("user."));
    }
    return Acl.decode(value)
        .map(acl -> acl.deriveMode(a.mode()))
        .filter(derived -> derived.acl().isPresent())
        .map(derived -> a.withMode(derived.mode()));
  }

  /**
   * Plans a voucher from the mount's allowance.
   *
   * @param heldBytes the end offset that the writer's current voucher covers
   */
  public Optional<PredictedMetadataChange> vouch(
      VolumeCommand.Writer writer, int epoch, long heldBytes, long reachBytes) {
    return ifClaimed(writer.inode())
        .filter(
            a ->
                a.isRegular()
                    && a.truncateEpoch() == epoch
                    && reachBytes <= Attributes.MAX_SIZE_BYTES)
        .map(
            a -> {
              InodeQuotaOwnership scope =
                  InodeQuotaOwnership.of(rights.map(r -> r.inCluster(a)).orElse(a));
              Amount more =
                  Amount.ofBytes(Math.max(0, reachBytes - Math.max(heldBytes, a.sizeBytes())));
              return new PredictedMetadataChange(
                  new BufferedMetadataChange.Vouch(now, writer, reachBytes),
                  List.of(a),
                  List.of(),
                  Optional.of(new PredictedMetadataChange.Cost(a.inode(), scope, more)));
            });
  }

  public Optional<PredictedMetadataChange> returnVoucher(
      VolumeCommand.Writer writer, long reachBytes) {
    return ifClaimed(writer.inode())
        .map(
            a ->
                new PredictedMetadataChange(
                    new BufferedMetadataChange.ReturnVoucher(now, writer, reachBytes),
                    List.of(a),
                    List.of(),
                    Optional.empty()));
  }

  public Optional<PredictedMetadataChange> reportSize(
      long inode,
      int epoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges,
      Optional<Long> gaplessFrom,
      Optional<FileTime> removesMark) {
    return ifClaimed(inode)
        .filter(a -> a.isRegular() && a.truncateEpoch() == epoch)
        .map(a -> clearPrivileges ? AttributeUpdateRules.withoutPrivileges(a) : a)
        .map(
            a ->
                new PredictedMetadataChange(
                    new BufferedMetadataChange.ReportSize(
                        now,
                        inode,
                        epoch,
                        sizeBytes,
                        mtime,
                        clearPrivileges,
                        gaplessFrom,
                        removesMark),
                    List.of(
                        AttributeUpdateRules.afterSizeReport(
                            a, sizeBytes, Optional.of(mtime), now)),
                    List.of(),
                    Optional.empty()));
  }

  public Optional<PredictedMetadataChange> setSizeMark(long inode, FileTime id) {
    return ifClaimed(inode)
        .map(
            a ->
                new PredictedMetadataChange(
                    new BufferedMetadataChange.SetSizeMark(now, inode, id),
                    List.of(a),
                    List.of(),
                    Optional.empty()));
  }
}
