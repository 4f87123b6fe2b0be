package io.troupe.fuse.cache;

import io.troupe.actors.id.PartitionId;
import io.troupe.fuse.protocol.Validity;
import io.troupe.fuse.transport.Notifier;
import io.troupe.fuse.transport.PageDrops;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.delegation.OuterCache;
import io.troupe.gateway.fs.InodeFileSystem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/**
 * The kernel's caches of one mount. Each kind notes what it gives before it looks at the delegation
 * once more, and a recall comes here after it has taken the delegation: one of both sees the other.
 * Thread-safe.
 */
public final class KernelCache implements OuterCache {
  /** The kernel counts from when it takes a reply in, in ticks of up to 10 ms. */
  static final long SLACK_NANOS = Duration.ofMillis(100).toNanos();

  private final Delegations delegations;
  private final ShownAttributes attributes;
  private final ShownNames names;
  private final ShownPages pages;
  private final KernelSizes sizes;
  private final DirectoryNames directories = new DirectoryNames();
  private final RenameFollower renames;

  /**
   * Of a kernel that has nothing yet.
   *
   * @param entries the longest that a name is valid
   * @param inodes likewise attributes
   * @param expiresNames whether the kernel knows FUSE_EXPIRE_ONLY; asked after INIT
   */
  public KernelCache(
      InodeFileSystem fs,
      Notifier notifier,
      PageDrops drops,
      Validity entries,
      Validity inodes,
      BooleanSupplier expiresNames) {
    this.delegations = fs.delegations();
    this.sizes = new KernelSizes(notifier, drops);
    this.renames = new RenameFollower(fs, notifier, directories);
    this.attributes = new ShownAttributes(delegations, notifier, drops, inodes);
    this.names = new ShownNames(delegations, notifier, entries, expiresNames, directories, renames);
    this.pages = new ShownPages(delegations, drops);
  }

  /** Whether it hears of what others change. */
  public boolean isCoherent() {
    return delegations.areTaken();
  }

  public ShownAttributes attributes() {
    return attributes;
  }

  public ShownNames names() {
    return names;
  }

  public ShownPages pages() {
    return pages;
  }

  public KernelSizes sizes() {
    return sizes;
  }

  public DirectoryNames directories() {
    return directories;
  }

  public RenameFollower renames() {
    return renames;
  }

  /** Names last: with its last one the kernel may drop an inode, as if it did not have it yet. */
  @Override
  public CompletionStage<Void> recalled(List<Long> subjects, boolean changed) {
    List<CompletableFuture<Void>> dropped = new ArrayList<>();
    for (long subject : subjects) {
      attributes.recalled(subject).ifPresent(dropped::add);
      pages.recalled(subject).ifPresent(dropped::add);
    }
    dropped.add(names.recalled(subjects, changed));
    return CompletableFuture.allOf(dropped.toArray(CompletableFuture<?>[]::new));
  }

  /** Pages are not waited for: reads that have them locked may wait for the end of this. */
  @Override
  public CompletionStage<Void> lost(int partition) {
    LongPredicate isThere = inode -> PartitionId.numberOf(inode) == partition;
    List<CompletableFuture<Void>> dropped = new ArrayList<>();
    attributes.inodes(isThere).forEach(inode -> attributes.recalled(inode).ifPresent(dropped::add));
    pages.inodes(isThere).forEach(pages::recalled);
    dropped.add(names.recalled(names.subjects(isThere), false));
    return CompletableFuture.allOf(dropped.toArray(CompletableFuture<?>[]::new));
  }

  /** The same, completed at that time at the latest. */
  static CompletableFuture<Void> until(CompletableFuture<Void> dropped, long nanos) {
    long left = nanos - System.nanoTime();
    if (left <= 0) {
      dropped.complete(null);
    }
    return dropped.completeOnTimeout(null, left, TimeUnit.NANOSECONDS);
  }
}
