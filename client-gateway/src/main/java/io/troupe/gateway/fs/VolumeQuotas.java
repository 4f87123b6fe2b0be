package io.troupe.gateway.fs;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.SubtreeHardLinkCount;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.UpgradeRequired;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Administers the subtrees and quotas of a volume. Its methods block, for minutes in a large
 * volume, and throw an {@link FsException}; each may be repeated after a failure.
 */
public final class VolumeQuotas {
  /** The time within which clients and MRCs learn of a new feature. */
  private static final Duration PROPAGATION_DELAY = Duration.ofSeconds(3);

  private static final Duration POLL = Duration.ofMillis(200);

  /** Bounds the walks of a subtree in which other clients keep moving files. */
  private static final int MAX_WALKS = 10;

  /** Hard-linked files per walk: about 60 MB. */
  private static final int MAX_COUNTED = 500_000;

  private final VolumeId volume;
  private final ClusterRpcClient cluster;
  private final MetadataRpcClient mrc;
  private final InodeFileSystem fs;

  VolumeQuotas(
      VolumeId volume, ClusterRpcClient cluster, MetadataRpcClient mrc, InodeFileSystem fs) {
    this.volume = volume;
    this.cluster = cluster;
    this.mrc = mrc;
    this.fs = fs;
  }

  private static <T> T await(CompletionStage<Result<T>> stage) {
    return stage.toCompletableFuture().join().orThrow();
  }

  private RegisteredVolume record() {
    if (!ClusterFeature.ACCESS_CONTROL.isEnabled(cluster.view())) {
      await(UpgradeRequired.refusal());
    }
    return cluster
        .view()
        .volume(volume)
        .orElseThrow(() -> new FsException(Errno.ESTALE, "the volume was removed"));
  }

  /**
   * Permanently makes a directory the root of a subtree. Everything below it is accounted to it,
   * and nothing can be moved or linked across its boundary.
   */
  public void enclose(long directory) {
    var unused = record();
    if (!SnapshotInodeNumbers.isLive(directory)) {
      throw new FsException(
          Errno.EROFS,
          "cannot set a quota on, or restrict an access key to, a directory in .snapshots");
    }
    if (!await(fs.getAttributes(directory)).isDirectory()) {
      throw new FsException(
          Errno.ENOTDIR,
          "cannot set a quota on, or restrict an access key to, a path that is not a directory");
    }
    if (directory == FileId.ROOT_INODE) {
      return;
    }
    markSubtree(directory, 0, List.of(directory));
    for (int walks = 1; markDescendants(directory) > 0; walks++) {
      if (walks == MAX_WALKS) {
        throw new FsException(
            Errno.EAGAIN,
            "cannot set up the directory for a quota or a restricted access key: other clients keep"
                + " moving files in it; try again");
      }
    }
    if (ClusterFeature.RESILIENCE.isEnabled(cluster.view())) {
      countLinks(directory);
    }
    sync();
  }

  /**
   * Records the parent directory of files that an older release created. A gate needs it to decide
   * whether a user may reach them. From {@link ProtocolVersions#RESILIENCE} on, the MRCs do this by
   * themselves.
   */
  public void noteDirectories() {
    var unused = record();
    if (!ClusterFeature.RESILIENCE.isEnabled(cluster.view())) {
      var unusedCount = markDescendants(FileId.ROOT_INODE);
      sync();
    }
  }

  private void sync() {
    record()
        .partitionIds()
        .forEach(partition -> await(mrc.<Done>ask(partition, VolumeCommand.Sync::new)));
  }

  /** Returns how many inodes were not in the tree yet. New ones inherit it from their directory. */
  private long markDescendants(long tree) {
    long[] found = {0};
    walk(
        tree,
        (directory, all) ->
            found[0] +=
                markSubtree(
                    tree,
                    directory,
                    all.stream()
                        .filter(a -> !a.trees().contains(tree))
                        .map(Attributes::inode)
                        .toList()));
    return found[0];
  }

  /** A walk misses a directory that is moved meanwhile, so a count needs two walks that agree. */
  private void countLinks(long tree) {
    long after = 0;
    NavigableMap<Long, SubtreeHardLinkCount> counts;
    do {
      counts = linkCounts(tree, after);
      if (counts.isEmpty()) {
        return;
      }
      Map<Long, SubtreeHardLinkCount> recounted = linkCounts(tree, after);
      counts.values().stream()
          .filter(count -> count.equals(recounted.get(count.inode())))
          .collect(Collectors.groupingBy(count -> PartitionId.ofInode(volume, count.inode())))
          .forEach((partition, agreed) -> send(partition, tree, agreed));
      after = counts.lastKey();
    } while (counts.size() == MAX_COUNTED);
  }

  private void send(PartitionId partition, long tree, List<SubtreeHardLinkCount> counts) {
    for (int from = 0; from < counts.size(); from += VolumeCommand.MAX_ENCLOSED) {
      List<SubtreeHardLinkCount> batch =
          counts.subList(from, Math.min(counts.size(), from + VolumeCommand.MAX_ENCLOSED));
      await(mrc.<Done>ask(partition, r -> new VolumeCommand.CountLinks(tree, batch, r)));
    }
  }

  /** Counts the names of the next {@link #MAX_COUNTED} hard-linked files, by inode number. */
  private NavigableMap<Long, SubtreeHardLinkCount> linkCounts(long tree, long afterInode) {
    NavigableMap<Long, SubtreeHardLinkCount> counts = new TreeMap<>();
    walk(
        tree,
        (directory, all) -> {
          for (Attributes a : all) {
            if (!a.isDirectory() && a.nlink() > 1 && a.inode() > afterInode) {
              counts.merge(
                  a.inode(),
                  new SubtreeHardLinkCount(a.inode(), a.ctime(), 1),
                  (first, next) ->
                      new SubtreeHardLinkCount(first.inode(), first.ctime(), first.names() + 1));
              if (counts.size() > MAX_COUNTED) {
                counts.pollLastEntry();
              }
            }
          }
        });
    return counts;
  }

  /** Visits each page of entries below a directory. */
  private void walk(long top, BiConsumer<Long, List<Attributes>> visitor) {
    Deque<Long> directories = new ArrayDeque<>(List.of(top));
    while (!directories.isEmpty()) {
      long directory = directories.pop();
      for (Optional<DirectoryPage> page = page(directory, 0);
          page.isPresent();
          page = page.get().last() ? Optional.empty() : page(directory, page.get().next())) {
        List<Attributes> all =
            page.get().entries().stream().map(DirectoryEntry::attributes).toList();
        visitor.accept(directory, all);
        all.stream().filter(Attributes::isDirectory).forEach(a -> directories.push(a.inode()));
      }
    }
  }

  /** Returns empty if the directory was removed. */
  private Optional<DirectoryPage> page(long directory, long after) {
    // Half the limit, because the commit also carries each inode's old version for a snapshot.
    Result<DirectoryPage> page =
        fs.readDirectory(directory, after, VolumeCommand.MAX_ENCLOSED / 2)
            .toCompletableFuture()
            .join();
    return page instanceof Result.Failed<DirectoryPage> f && f.errno() == Errno.ENOENT
        ? Optional.empty()
        : Optional.of(page.orThrow());
  }

  private long markSubtree(long tree, long parent, List<Long> inodes) {
    inodes.stream()
        .collect(Collectors.groupingBy(inode -> PartitionId.ofInode(volume, inode)))
        .forEach(
            (partition, batch) ->
                await(
                    mrc.<Integer>ask(
                        partition, r -> new VolumeCommand.Enclose(tree, parent, batch, r))));
    return inodes.size();
  }

  /**
   * Sets a quota, which covers existing files and is enforced once this method returns. A directory
   * quota makes the directory a {@linkplain #enclose subtree}.
   */
  public void set(Account account, Amount limit) throws InterruptedException {
    RegisteredVolume volumeRecord = record();
    if (account.kind() == Account.Kind.DIRECTORY && !limit.isNone()) {
      enclose(account.id());
    }
    if (!volumeRecord.policy().features().contains(VolumeFeature.QUOTAS)) {
      if (limit.isNone()) {
        return;
      }
      await(
          mrc.mailbox().<Result<Done>>forward(new AdminRequest.EnableQuotas(volumeRecord.name())));
      Thread.sleep(PROPAGATION_DELAY);
    }
    // Reverse order: until the first partition has the limit, it lends any amount to the others.
    for (PartitionId partition : volumeRecord.partitionIds().reversed()) {
      while (!await(
          mrc.<Boolean>ask(partition, r -> new VolumeCommand.SetQuota(account, limit, r)))) {
        Thread.sleep(POLL);
      }
    }
    if (!limit.isNone()) {
      // allowances granted under the old limit must expire
      Thread.sleep(VolumeCommand.ALLOWANCE_VALIDITY);
    }
  }

  /** All accounts that have a limit or use anything; none before the volume's first quota. */
  public List<Quota> list() {
    return Quota.sum(record().partitionIds(), this::list);
  }

  private List<Quota> list(PartitionId partition, Optional<Account> after) {
    return await(mrc.ask(partition, r -> new VolumeCommand.ListQuotas(after, r)));
  }
}
