package io.troupe.gateway.backlog;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The inodes and names whose buffered changes the MRC has refused, so that the programs that use
 * them get EIO and no others do. Confined to the gateway actor.
 */
public final class RejectedMetadataChangeTracker {
  /**
   * The limit of each set, enough for several full write-back queues. The oldest entries are
   * dropped first.
   */
  private static final int MAX_ENTRIES = 1 << 14;

  private record EntryName(long directory, Name name) {}

  private final SequencedSet<Long> neverCreated = new LinkedHashSet<>();
  private final SequencedSet<Long> unreported = new LinkedHashSet<>();

  /** Names that a program believes to have created, and that may be another client's by now. */
  private final SequencedSet<EntryName> names = new LinkedHashSet<>();

  private long batches;
  private Consumer<Set<Long>> listener = inodes -> {};

  /** Sets the listener for the inodes of each refusal. */
  public void onRefusal(Consumer<Set<Long>> listener) {
    this.listener = listener;
  }

  /** The error of a call on an affected inode. */
  public static <T> Result<T> error(long inode) {
    return Result.failed(
        Errno.EIO,
        "the MRC has refused buffered changes of inode "
            + inode
            + "; see event=conflict in the mount's log, and look for its file in lost+found");
  }

  /** The number of batches with refused changes so far. */
  public long batches() {
    return batches;
  }

  /**
   * Records changes, in their order.
   *
   * @param isCertain false if an older MRC has reported a conflict without naming the change
   * @param isSetAside whether their inodes exist in lost+found, and so remain usable
   */
  void add(List<BufferedMetadataChange.Mutation> changes, boolean isCertain, boolean isSetAside) {
    for (BufferedMetadataChange.Mutation change : changes) {
      change.guardedBy().forEach(inode -> remember(unreported, inode));
      remember(unreported, change.inode());
      if (isCertain) {
        trackNames(change, isSetAside);
      }
    }
    batches++;
    listener.accept(
        changes.stream().map(BufferedMetadataChange.Mutation::inode).collect(Collectors.toSet()));
  }

  private void trackNames(BufferedMetadataChange.Mutation change, boolean isSetAside) {
    switch (change) {
      case BufferedMetadataChange.Make c -> {
        if (!isSetAside) {
          remember(neverCreated, c.inode());
        }
        remember(names, new EntryName(c.parent(), c.name()));
      }
      case BufferedMetadataChange.Link c -> remember(names, new EntryName(c.parent(), c.name()));
      case BufferedMetadataChange.Rename c -> {
        names.remove(new EntryName(c.parent(), c.name()));
        remember(names, new EntryName(c.newParent(), c.newName()));
      }
      case BufferedMetadataChange.Unlink c -> names.remove(new EntryName(c.parent(), c.name()));
      case BufferedMetadataChange.RemoveDirectory c ->
          names.remove(new EntryName(c.parent(), c.name()));
      case BufferedMetadataChange.SetAttributes _,
          BufferedMetadataChange.AddXattr _,
          BufferedMetadataChange.SetSizeMark _,
          BufferedMetadataChange.ReportSize _ -> {}
    }
  }

  private static <T> void remember(SequencedSet<T> set, T entry) {
    set.addLast(entry);
    if (set.size() > MAX_ENTRIES) {
      set.removeFirst();
    }
  }

  /** Whether the inode's creation was refused, so that every call on it fails. */
  public boolean isLost(long inode) {
    return batches != 0 && neverCreated.contains(inode);
  }

  /** Whether no fsync of the inode has reported its refused changes yet. */
  public boolean isUnreported(long inode) {
    return unreported.contains(inode);
  }

  /** The existing inodes for which {@link #isUnreported} holds. */
  public List<Long> unreportedInodes() {
    return unreported.stream().filter(inode -> !neverCreated.contains(inode)).toList();
  }

  /** Returns and clears {@link #isUnreported}, for an fsync that reports the refusal now. */
  public boolean takeUnreported(long inode) {
    return unreported.remove(inode);
  }

  /** Forgets that the creation of a name was refused; returns whether it was. */
  boolean forgetName(long directory, Name name) {
    return batches != 0 && names.remove(new EntryName(directory, name));
  }
}
