package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.QuotaScope;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributeRules;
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
public final class Forecast {
  /** The number and data placement for a new inode. */
  public record Place(long inode, XLocSet xlocs) {}

  private final HeldCache cache;
  private final int partition;
  private final FileTime now;
  private final OptionalInt uid;
  private final Optional<KeyRights> rights;
  private final Set<Long> unclaimed = new LinkedHashSet<>(0);

  /** Supplies inodes to claim in addition to those that the change needs. */
  private IntFunction<List<Long>> likely = most -> List.of();

  Forecast(
      HeldCache cache, int partition, FileTime now, OptionalInt uid, Optional<KeyRights> rights) {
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
  List<Long> likely(int most) {
    return likely.apply(most);
  }

  /** Returns the attributes if this client has an exclusive delegation on the inode. */
  private Optional<Attributes> claimed(long inode) {
    return PartitionId.numberOf(inode) == partition && cache.isClaimed(inode)
        ? cache.attributes(inode).filter(a -> a.nlink() > 0)
        : Optional.empty();
  }

  /** Like {@link #claimed}, but records a missing delegation so that it is requested. */
  private Optional<Attributes> wanted(long inode) {
    if (PartitionId.numberOf(inode) == partition && cache.lacksClaim(inode)) {
      unclaimed.add(inode);
    }
    return claimed(inode);
  }

  private Optional<Attributes> directory(long inode) {
    return wanted(inode).filter(Attributes::isDirectory);
  }

  private Optional<Attributes> target(long directory, Name name) {
    long inode = cache.target(directory, name);
    return inode > 0 ? wanted(inode) : Optional.empty();
  }

  /**
   * Plans the creation of an inode.
   *
   * @param mode includes the file type
   * @param places is called only if all other conditions hold
   */
  public Optional<Foreseen> make(
      long parent,
      Name name,
      int mode,
      int rdev,
      Caller caller,
      Optional<byte[]> target,
      Supplier<Optional<Place>> places) {
    Optional<Attributes> directory = directory(parent);
    if (directory.isEmpty() || cache.target(parent, name) != 0) {
      return Optional.empty();
    }
    return places
        .get()
        .map(
            place -> {
              Attributes made =
                  AttributeRules.made(
                      directory.get(),
                      place.inode(),
                      mode,
                      rdev,
                      rights.map(r -> r.shown(caller)).orElse(caller),
                      target.map(t -> t.length).orElse(0),
                      now);
              Optional<XLocSet> xlocs = Optional.of(place.xlocs()).filter(x -> made.isRegular());
              Caller owner =
                  rights
                      .map(r -> r.ownerOfNew(directory.get(), caller))
                      .orElseGet(() -> new Caller(made.uid(), made.gid()));
              QuotaScope scope = new QuotaScope(owner.uid(), owner.gid(), made.trees());
              return new Foreseen(
                  new Deferred.Make(
                      now, parent, name, made.inode(), mode, rdev, caller, xlocs, target),
                  List.of(
                      made,
                      AttributeRules.touched(directory.get(), made.isDirectory() ? 1 : 0, now)),
                  List.of(new Held.Entry(parent, name, made.inode())),
                  Optional.of(new Foreseen.Cost(parent, scope, Amount.ONE_FILE)));
            });
  }

  public Optional<Foreseen> link(long inode, long parent, Name name) {
    Optional<Attributes> directory = directory(parent);
    Optional<Attributes> linked =
        wanted(inode).filter(a -> !a.isDirectory() && a.nlink() < AttributeRules.MAX_LINKS);
    if (directory.isEmpty()
        || linked.isEmpty()
        || !directory.get().trees().equals(linked.get().trees())
        || cache.target(parent, name) != 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Foreseen(
            new Deferred.Link(now, parent, name, inode, uid),
            List.of(
                AttributeRules.linked(linked.get(), 1, now),
                AttributeRules.touched(directory.get(), 0, now)),
            List.of(new Held.Entry(parent, name, inode))));
  }

  /** Only the MRC knows whether the other names of a file lie outside its subtrees. */
  private static boolean mayLeaveTree(Attributes file) {
    return file.nlink() > 1 && !file.trees().isEmpty();
  }

  public Optional<Foreseen> unlink(long parent, Name name) {
    Optional<Attributes> directory = directory(parent);
    Optional<Attributes> found =
        target(parent, name).filter(a -> !a.isDirectory() && !mayLeaveTree(a));
    likely = most -> cache.beside(parent, name, most);
    if (directory.isEmpty() || found.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Foreseen(
            new Deferred.Unlink(now, parent, name, found.get().inode(), uid),
            List.of(
                AttributeRules.linked(found.get(), -1, now),
                AttributeRules.touched(directory.get(), 0, now)),
            List.of(new Held.Entry(parent, name, 0))));
  }

  public Optional<Foreseen> removeDirectory(long parent, Name name) {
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
        new Foreseen(
            new Deferred.RemoveDirectory(now, parent, name, inode, uid),
            List.of(found.get().withLinks(0), AttributeRules.touched(directory.get(), -1, now)),
            List.of(new Held.Entry(parent, name, 0))));
  }

  /**
   * Plans a rename. Only the MRC can decide whether a directory may change its parent or be
   * replaced.
   */
  public Optional<Foreseen> rename(
      long parent, Name name, long newParent, Name newName, boolean mayReplace) {
    Optional<Attributes> from = directory(parent);
    Optional<Attributes> to = directory(newParent);
    Optional<Attributes> found =
        target(parent, name).filter(a -> !a.isDirectory() || parent == newParent);
    likely = most -> cache.beside(parent, name, most);
    if (from.isEmpty()
        || to.isEmpty()
        || found.isEmpty()
        || !from.get().trees().equals(to.get().trees())) {
      return Optional.empty();
    }
    Attributes moved = found.get();
    long there = cache.target(newParent, newName);
    Optional<Attributes> replaced =
        target(newParent, newName)
            .filter(
                a ->
                    mayReplace
                        && !a.isDirectory()
                        && !mayLeaveTree(a)
                        && !moved.isDirectory()
                        && there != moved.inode());
    if (there != 0 && replaced.isEmpty()) {
      return Optional.empty();
    }
    List<Attributes> inodes = new ArrayList<>(4);
    inodes.add(AttributeRules.linked(moved, 0, now));
    inodes.add(AttributeRules.touched(from.get(), 0, now));
    inodes.add(AttributeRules.touched(to.get(), 0, now));
    replaced.ifPresent(a -> inodes.add(AttributeRules.linked(a, -1, now)));
    return Optional.of(
        new Foreseen(
            new Deferred.Rename(now, parent, name, moved.inode(), newParent, newName, there, uid),
            inodes,
            List.of(
                new Held.Entry(parent, name, 0),
                new Held.Entry(newParent, newName, moved.inode()))));
  }

  /**
   * Requests no missing delegation, because that would take as long as sending the change itself.
   */
  public Optional<Foreseen> setAttributes(long inode, AttributeChange change) {
    return claimed(inode)
        .filter(a -> change.newFileReplicas() == 0)
        .map(
            a ->
                new Foreseen(
                    new Deferred.SetAttributes(now, inode, change, uid),
                    List.of(AttributeRules.changed(a, change, now)),
                    List.of()));
  }

  /**
   * Plans a voucher from the mount's allowance.
   *
   * @param heldBytes the end offset that the writer's current voucher covers
   */
  public Optional<Foreseen> vouch(
      VolumeCommand.Writer writer, int epoch, long heldBytes, long reachBytes) {
    return claimed(writer.inode())
        .filter(
            a ->
                a.isRegular()
                    && a.truncateEpoch() == epoch
                    && reachBytes <= Attributes.MAX_SIZE_BYTES)
        .map(
            a -> {
              QuotaScope scope = QuotaScope.of(rights.map(r -> r.inCluster(a)).orElse(a));
              Amount more =
                  Amount.ofBytes(Math.max(0, reachBytes - Math.max(heldBytes, a.sizeBytes())));
              return new Foreseen(
                  new Deferred.Vouch(now, writer, reachBytes),
                  List.of(a),
                  List.of(),
                  Optional.of(new Foreseen.Cost(a.inode(), scope, more)));
            });
  }

  public Optional<Foreseen> returnVoucher(VolumeCommand.Writer writer, long reachBytes) {
    return claimed(writer.inode())
        .map(
            a ->
                new Foreseen(
                    new Deferred.ReturnVoucher(now, writer, reachBytes), List.of(a), List.of()));
  }

  public Optional<Foreseen> reportSize(
      long inode, int epoch, long sizeBytes, FileTime mtime, boolean clearPrivileges) {
    return claimed(inode)
        .filter(a -> a.isRegular() && a.truncateEpoch() == epoch)
        .map(a -> clearPrivileges ? AttributeRules.withoutPrivileges(a) : a)
        .map(
            a ->
                new Foreseen(
                    new Deferred.ReportSize(now, inode, epoch, sizeBytes, mtime, clearPrivileges),
                    List.of(AttributeRules.reported(a, sizeBytes, Optional.of(mtime), now)),
                    List.of()));
  }
}
