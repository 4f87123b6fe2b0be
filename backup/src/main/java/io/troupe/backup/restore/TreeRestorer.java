package io.troupe.backup.restore;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.backup.BackupException;
import io.troupe.backup.Futures;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.AffectedPath;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogInode;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.TreeWalker;
import io.troupe.backup.repository.Repository;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Restores one backup, or continues its restore. The calling thread walks the directories and
 * creates them; other threads write the files.
 */
public final class TreeRestorer {
  /**
   * Replaces the name {@code .snapshots} in a volume that reserves it. A number follows if the
   * directory has this name too.
   */
  public static final String SUBSTITUTE_NAME = ".snapshots.restored";

  /** The directories that may wait for files in flight. */
  private static final int MAX_DEFERRED = 16_384;

  /**
   * The result of a restore.
   *
   * @param skippedEntries the names whose inode is not in the backup
   * @param renamedEntries the entries named {@code .snapshots}; see {@link #SUBSTITUTE_NAME}
   */
  public record Outcome(long inodes, long skippedEntries, long renamedEntries) {}

  /**
   * A directory of the new volume.
   *
   * @param isNew false if an earlier run may have written to it
   */
  private record Directory(CatalogInode saved, long inode, int inheritedReplicas, boolean isNew) {}

  private final Repository repository;
  private final Manifest manifest;
  private final LeafCache cache;
  private final RestoreTarget target;
  private final InodeFileSystem fs;
  private final Progress progress;

  /** The new inode numbers of the directories that have a quota; 0 until they are created. */
  private final Map<Long, Long> quotaDirectories = new HashMap<>();

  private long renamedEntries;

  public TreeRestorer(
      Repository repository, Manifest manifest, RestoreTarget target, Progress progress) {
    this.repository = repository;
    this.manifest = manifest;
    this.cache = new LeafCache(repository);
    this.target = target;
    this.fs = target.fileSystem();
    this.progress = progress;
  }

  /**
   * Restores the tree and the quotas from the checkpoint on, and makes them durable. The caller
   * removes the checkpoint.
   *
   * @param onAffected receives each path that damage affects, on any thread, even if an earlier run
   *     has reported it
   */
  public Outcome run(
      RestoreCheckpoint checkpoint, RestoreOptions options, Consumer<AffectedPath> onAffected)
      throws InterruptedException {
    if (checkpoint.job().snapshotNumber() != manifest.snapshotNumber()) {
      throw new BackupException(
          "this restore was started from another copy of %s, which has a different backup %d; give that copy as the destination"
              .formatted(repository, manifest.sequence()));
    }
    progress.expectBytes(manifest.fileBytes());
    manifest.volume().quotas().stream()
        .map(Quota::account)
        .filter(account -> account.kind() == Account.Kind.DIRECTORY)
        .forEach(account -> quotaDirectories.put(account.id(), 0L));
    TreeWalker walker = new TreeWalker(manifest, cache, onAffected);
    CatalogInode root = walker.root();
    WorkDirectory work = new WorkDirectory(fs, repository.id());
    checkpoint.reload();
    boolean isSameWalk = isInWalk(checkpoint.position());
    if (!(isSameWalk && checkpoint.position().isEnd()) && RestoreCheckpoint.isOpenToUsers(fs)) {
      throw new BackupException(
          "the volume's root directory is open to users, and the restore would overwrite their changes; if you want that, run chmod 0 on the root directory first");
    }
    if (!isSameWalk) {
      checkpoint.save(RestorePosition.START);
    }
    boolean reservesDefaultName = manifest.volume().hasDefaultSnapshotDirectory();
    if (!reservesDefaultName) {
      // The backup may have entries named .snapshots, and older ones with the volume's own name.
      target.setSnapshotDirectory(SnapshotDirectoryNames.OFF);
    }
    try (ChunkLoader loader = new ChunkLoader(repository)) {
      work.removeLinks(loader);
      Catalog catalog = new Catalog(manifest.shares(), cache);
      DirectoryWriter writer =
          new DirectoryWriter(
              walker,
              loader,
              new FileRestoreQueue(
                  fs, catalog, loader, work, checkpoint, options, progress, onAffected));
      walker.walk(new Directory(root, fs.root(), 0, false), writer);
      writer.finishListed();
      work.removeLinks(loader);
      checkpoint.save(writer.position.end());
    }
    if (!reservesDefaultName) {
      target.setSnapshotDirectory(manifest.volume().snapshotDirectory());
    }
    restoreQuotas();
    work.remove();
    InodeMetadata.apply(fs, fs.root(), root);
    progress.addFile();
    Futures.await(fs.sync());
    return new Outcome(progress.files(), walker.danglingEntries(), renamedEntries);
  }

  /** Whether the walk is still the one of the run that has saved the position. */
  private boolean isInWalk(RestorePosition saved) {
    if (saved.equals(RestorePosition.START)) {
      return true;
    }
    RestorePosition[] reached = {RestorePosition.START};
    new TreeWalker(manifest, cache, _ -> {})
        .forEach(
            entry -> {
              if (reached[0].entry() < saved.entry()) {
                reached[0] = reached[0].next(entry);
              }
            });
    return saved.equals(saved.isEnd() ? reached[0].end() : reached[0].atChunk(saved.chunk()));
  }

  private final class DirectoryWriter implements TreeWalker.Visitor<Directory> {
    private final TreeWalker walker;
    private final ChunkLoader loader;
    private final FileRestoreQueue files;
    private final List<Directory> listed = new ArrayList<>();
    private RestorePosition position = RestorePosition.START;

    DirectoryWriter(TreeWalker walker, ChunkLoader loader, FileRestoreQueue files) {
      this.walker = walker;
      this.loader = loader;
      this.files = files;
    }

    @Override
    public Directory directory(Directory parent, TreeWalker.Entry entry) {
      position = position.next(entry);
      Name name = restoredName(entry);
      Optional<Attributes> existing = find(parent, name);
      Attributes directory =
          existing.orElseGet(
              () ->
                  Futures.await(
                      fs.makeDirectory(
                          parent.inode(), name, 0700, InodeMetadata.owner(entry.saved()))));
      return new Directory(
          entry.saved(), directory.inode(), parent.saved().newFileReplicas(), existing.isEmpty());
    }

    @Override
    public void file(Directory parent, TreeWalker.Entry entry) {
      position = position.next(entry);
      Name name = restoredName(entry);
      files.add(parent.inode(), name, entry, position, find(parent, name));
    }

    private Optional<Attributes> find(Directory parent, Name name) {
      return parent.isNew() ? Optional.empty() : WorkDirectory.find(fs, parent.inode(), name);
    }

    private Name restoredName(TreeWalker.Entry entry) {
      if (!entry.name().equals(SnapshotInodeNumbers.DIRECTORY_NAME)
          || !manifest.volume().hasDefaultSnapshotDirectory()) {
        return entry.name();
      }
      renamedEntries++;
      return walker.freeName(entry.parent(), SUBSTITUTE_NAME);
    }

    @Override
    public void enter(Directory directory) {
      int replicas = directory.saved().newFileReplicas();
      quotaDirectories.replace(directory.saved().attributes().inode(), directory.inode());
      if (!directory.isNew()) {
        removeDefaultAcl(directory);
      }
      // A create is buffered only if the client knows that the name is free.
      Futures.await(fs.readDirectory(directory.inode(), 0, 1));
      if (replicas != directory.inheritedReplicas()) {
        target.setNewFileReplicas(
            directory.inode(), replicas == 0 ? manifest.volume().policy().replicas() : replicas);
      }
    }

    /** An earlier run may have set the ACL, which the files of this run must not inherit. */
    private void removeDefaultAcl(Directory directory) {
      if (directory.saved().xattrs().stream().anyMatch(xattr -> xattr.name().equals(Acl.DEFAULT))) {
        Result<Done> removed = Futures.join(fs.removeXattr(directory.inode(), Acl.DEFAULT));
        if (!(removed instanceof Result.Failed<Done> failed && failed.errno() == Errno.ENODATA)) {
          var unused = removed.orThrow();
        }
      }
    }

    @Override
    public void leave(Directory directory) {
      if (directory.inode() != fs.root()) {
        listed.add(directory);
      }
      if (listed.size() >= MAX_DEFERRED) {
        finishListed();
      }
    }

    void finishListed() {
      files.awaitAll();
      listed.forEach(
          directory ->
              loader.start(
                  () -> {
                    InodeMetadata.apply(fs, directory.inode(), directory.saved());
                    progress.addFile();
                  }));
      listed.clear();
      loader.awaitAll();
    }
  }

  /** Quotas come last, because a volume may hold more than its limits allow. */
  private void restoreQuotas() throws InterruptedException {
    for (Quota quota : manifest.volume().quotas()) {
      Account account = quota.account();
      if (account.kind() != Account.Kind.DIRECTORY) {
        target.setQuota(account, quota.limit());
      } else {
        long directory = quotaDirectories.getOrDefault(account.id(), 0L);
        if (directory != 0) {
          target.setQuota(Account.ofDirectory(directory), quota.limit());
        }
      }
    }
  }
}
