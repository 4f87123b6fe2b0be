package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Keeps a buffered change from destroying another client's later work. While the holder has its
 * claim on an inode, there is no such work. Without the claim, the inode's ctime shows whether
 * another client has changed it since the change was buffered.
 *
 * @param mayReach whether the holder's key reaches an inode; no others are read
 */
record WriteBackConflictCheck(
    PartitionMetadataWriter tables,
    FileTime now,
    WriteBackClientContext owner,
    LongPredicate mayReach) {
  /**
   * The tolerated skew of a mount's clock. Changes that other clients make after the mount's lease
   * has expired are later than this margin.
   */
  private static final Duration CLOCK_SKEW = Duration.ofMillis(100);

  private static final int SET_ID_BITS = 06000;

  private static final Optional<String> NONE = Optional.empty();
  private static final Optional<String> ENTRY_CHANGED =
      Optional.of("the directory entry has changed since the client buffered its change");
  private static final Optional<String> INODE_CHANGED =
      Optional.of("another client has changed the inode since this change was buffered");
  private static final Optional<String> MAY_BE_CHANGED =
      Optional.of("the file is kept as it is, because an unresponsive client may have written it");

  /**
   * Returns why the change must not be applied. The operations themselves detect a taken name, a
   * missing parent and a directory that is not empty. Size reports commute with other changes.
   */
  Optional<String> conflictOf(BufferedMetadataChange.Mutation change) {
    return switch (change) {
      case BufferedMetadataChange.Unlink c -> ofRemoval(c.parent(), c.name(), c.inode(), c);
      case BufferedMetadataChange.RemoveDirectory c ->
          hasEntry(c.parent(), c.name(), c.inode()) ? NONE : ENTRY_CHANGED;
      case BufferedMetadataChange.Rename c when !hasEntry(c.parent(), c.name(), c.inode()) ->
          ENTRY_CHANGED;
      case BufferedMetadataChange.Rename c ->
          c.replaced() == 0 || isFree(c.newParent(), c.newName())
              ? NONE
              : ofRemoval(c.newParent(), c.newName(), c.replaced(), c);
      case BufferedMetadataChange.SetAttributes c ->
          mayReach.test(c.inode())
                  && ifPossiblyChanged(c.inode(), c).filter(a -> !commutes(c, a)).isPresent()
              ? (isChangedAfter(c.inode(), c) ? INODE_CHANGED : MAY_BE_CHANGED)
              : NONE;
      // An ACL also replaces the mode. The operation detects any other attribute of that name.
      case BufferedMetadataChange.AddXattr c ->
          Acl.isAclXattr(c.name())
                  && mayReach.test(c.inode())
                  && ifPossiblyChanged(c.inode(), c).filter(a -> !commutes(c, a)).isPresent()
              ? (isChangedAfter(c.inode(), c) ? INODE_CHANGED : MAY_BE_CHANGED)
              : NONE;
      case BufferedMetadataChange.Make _,
          BufferedMetadataChange.Link _,
          BufferedMetadataChange.SetSizeMark _,
          BufferedMetadataChange.ReportSize _ ->
          NONE;
    };
  }

  /**
   * Whether the change leaves the later work on an inode intact, because it replaces only values
   * that are still the same. A file that somebody else has changed must not become setuid or
   * setgid, nor lose those bits or pass them to another owner.
   */
  private static boolean commutes(BufferedMetadataChange.SetAttributes c, Attributes current) {
    AttributeChange change = c.change();
    boolean affectsSetId =
        change.uid().isPresent()
            || change.gid().isPresent()
            || change.clearPrivileges()
            || change.clearSetGid();
    int mode = change.mode().orElse(affectsSetId ? current.mode() : 0);
    return change.isOfReader()
        || (c.replaced().equals(Optional.of(change.replacedIn(current)))
            && (current.isDirectory() || (mode & SET_ID_BITS) == 0));
  }

  private boolean commutes(BufferedMetadataChange.AddXattr acl, Attributes current) {
    return current.mode() == acl.replacedMode()
        && (current.isDirectory() || !current.isSetUidOrSetGid())
        && tables.xattr(acl.inode(), acl.name()).isEmpty();
  }

  private Optional<String> ofRemoval(
      long directory, Name name, long inode, BufferedMetadataChange change) {
    if (!hasEntry(directory, name, inode)) {
      return ENTRY_CHANGED;
    }
    if (isChangedAfter(inode, change)) {
      return INODE_CHANGED;
    }
    return mayBeChanged(inode, change) ? MAY_BE_CHANGED : NONE;
  }

  /**
   * The ctime does not show the writes of a client that has not flushed its size reports. The MRC
   * may have forgotten such a client if the change is older than {@link
   * BufferedMetadataChange#KEPT}.
   */
  private boolean mayBeChanged(long inode, BufferedMetadataChange change) {
    return !owner.hasClaim(inode)
        && (owner.mayHaveUnflushedChanges(inode)
            || change
                .at()
                .toInstant()
                .isBefore(now.toInstant().minus(BufferedMetadataChange.KEPT)));
  }

  private Optional<Attributes> ifPossiblyChanged(long inode, BufferedMetadataChange change) {
    return mayBeChanged(inode, change)
        ? tables.inode(inode).map(InodeRecord::attributes)
        : ifChangedAfter(inode, change);
  }

  /** Whether the change removes a name that another client has removed too. */
  boolean isAlreadyDone(BufferedMetadataChange.Mutation change) {
    return (change instanceof BufferedMetadataChange.Unlink c && isFree(c.parent(), c.name()))
        || (change instanceof BufferedMetadataChange.RemoveDirectory d
            && isFree(d.parent(), d.name()));
  }

  /** Whether a rename's source is still what the holder saw, under the same name. */
  boolean hasUnchangedSource(BufferedMetadataChange.Rename c) {
    return hasEntry(c.parent(), c.name(), c.inode()) && !isChangedAfter(c.inode(), c);
  }

  private boolean hasEntry(long directory, Name name, long inode) {
    return mayRead(directory, name)
        && tables.dentry(directory, name).filter(d -> d.inode() == inode).isPresent();
  }

  private boolean isFree(long directory, Name name) {
    return mayRead(directory, name) && tables.dentry(directory, name).isEmpty();
  }

  private boolean mayRead(long directory, Name name) {
    if (!name.isValidEntry() || !mayReach.test(directory)) {
      return false;
    }
    tables.footprint().inodeRead(directory);
    return true;
  }

  private boolean isChangedAfter(long inode, BufferedMetadataChange change) {
    return ifChangedAfter(inode, change).isPresent();
  }

  private Optional<Attributes> ifChangedAfter(long inode, BufferedMetadataChange change) {
    if (owner.hasClaim(inode)) {
      return Optional.empty();
    }
    FileTime limit = FileTime.of(change.at().toInstant().plus(CLOCK_SKEW));
    return tables
        .inode(inode)
        .map(InodeRecord::attributes)
        .filter(a -> a.ctime().compareTo(limit) > 0);
  }

  /**
   * Applies a change, and keeps it from dating back inodes that others have changed since. That
   * would hide their work from the checks of the holder's next changes.
   */
  <T> T keepingLaterTimes(BufferedMetadataChange.Mutation change, Supplier<T> apply) {
    List<Attributes> later = new ArrayList<>(0);
    for (long inode : change.guardedBy()) {
      if (mayReach.test(inode)) {
        ifChangedAfter(inode, change).ifPresent(later::add);
      }
    }
    if (change instanceof BufferedMetadataChange.Rename c
        && hasEntry(c.parent(), c.name(), c.inode())) {
      ifChangedAfter(c.inode(), c).ifPresent(later::add);
    }
    T result = apply.get();
    boolean setsMtime = change instanceof BufferedMetadataChange.SetAttributes;
    later.forEach(before -> restoreTimes(before, setsMtime));
    return result;
  }

  private void restoreTimes(Attributes before, boolean setsMtime) {
    FileTime time = now.compareTo(before.ctime()) > 0 ? now : before.ctime();
    tables
        .inode(before.inode())
        .filter(r -> r.attributes().ctime().compareTo(before.ctime()) < 0)
        .ifPresent(
            r -> {
              Attributes a = r.attributes();
              boolean hasNewEntries =
                  !setsMtime && a.isDirectory() && !a.mtime().equals(before.mtime());
              tables.put(r.with(a.withTimes(a.atime(), hasNewEntries ? time : a.mtime(), time)));
            });
  }
}
