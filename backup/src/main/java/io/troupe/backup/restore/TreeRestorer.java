package io.troupe.backup.restore;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.backup.BackupException;
import io.troupe.backup.Futures;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogInode;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.repository.Repository;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Restores one backup. The calling thread walks the directories and creates them; other threads
 * write the files. Memory grows only with the directories that wait for their turn, and with the
 * hard-linked files whose other names are still to come.
 */
public final class TreeRestorer {
  /**
   * Replaces the name {@code .snapshots}, which old volumes may contain but no client can create. A
   * number follows if the directory has this name too.
   */
  public static final String SUBSTITUTE_NAME = ".snapshots.restored";

  /**
   * The entries that are sorted by inode number together, which is the order of the catalog and of
   * the packs.
   */
  private static final int MAX_SORTED_ENTRIES = 131_072;

  /** The links and directories that may wait for files in flight. */
  private static final int MAX_DEFERRED = 16_384;

  /**
   * The result of a restore.
   *
   * @param skippedEntries the names whose inode is not in the backup
   * @param renamedEntries the entries named {@code .snapshots}; see {@link #SUBSTITUTE_NAME}
   */
  public record Outcome(long inodes, long skippedEntries, long renamedEntries) {}

  private record Directory(CatalogInode saved, long inode, int inheritedReplicas) {}

  private record LinkedFile(CompletableFuture<Long> inode, int missingNames) {}

  private final Repository repository;
  private final Manifest manifest;
  private final Catalog catalog;
  private final RestoreTarget target;
  private final InodeFileSystem fs;
  private final Progress progress;
  private final Deque<Directory> unlisted = new ArrayDeque<>();
  private final Map<Long, LinkedFile> linkedFiles = new HashMap<>();
  private final List<Runnable> deferredLinks = new ArrayList<>();
  private final List<Directory> listed = new ArrayList<>();

  /** The new inode numbers of the directories that have a quota; 0 until they are created. */
  private final Map<Long, Long> quotaDirectories = new HashMap<>();

  private long skippedEntries;
  private long renamedEntries;

  public TreeRestorer(
      Repository repository, Manifest manifest, RestoreTarget target, Progress progress) {
    this.repository = repository;
    this.manifest = manifest;
    this.catalog = new Catalog(manifest.shares(), new LeafCache(repository));
    this.target = target;
    this.fs = target.fileSystem();
    this.progress = progress;
  }

  /** Restores the tree and the quotas, and makes them durable. */
  public Outcome run() throws InterruptedException {
    progress.expectBytes(manifest.fileBytes());
    manifest.volume().quotas().stream()
        .map(Quota::account)
        .filter(account -> account.kind() == Account.Kind.DIRECTORY)
        .forEach(account -> quotaDirectories.put(account.id(), 0L));
    unlisted.push(
        new Directory(
            catalog
                .inode(FileId.ROOT_INODE)
                .orElseThrow(
                    () ->
                        new BackupException(
                            "backup "
                                + manifest.name()
                                + " has no root directory; restore another one with --at")),
            fs.root(),
            0));
    try (ChunkLoader loader = new ChunkLoader(repository)) {
      while (!unlisted.isEmpty()) {
        fill(unlisted.pop(), loader);
      }
      finishDeferred(loader);
    }
    Futures.await(fs.sync());
    restoreQuotas();
    Futures.await(fs.sync());
    return new Outcome(progress.files(), skippedEntries, renamedEntries);
  }

  private void fill(Directory directory, ChunkLoader loader) {
    long savedInode = directory.saved().attributes().inode();
    int replicas = directory.saved().newFileReplicas();
    quotaDirectories.replace(savedInode, directory.inode());
    // A create is buffered only if the client knows that the name is free.
    Futures.await(fs.readDirectory(directory.inode(), 0, 1));
    if (replicas != directory.inheritedReplicas()) {
      target.setNewFileReplicas(
          directory.inode(), replicas == 0 ? manifest.volume().policy().replicas() : replicas);
    }
    for (Iterator<CatalogItem> entries = catalog.entries(savedInode, 0); entries.hasNext(); ) {
      List<SnapshotEntryChange.Link> links = new ArrayList<>();
      while (entries.hasNext() && links.size() < MAX_SORTED_ENTRIES) {
        links.add(entries.next().asEntry());
      }
      links.sort(Comparator.comparingLong(SnapshotEntryChange.Link::inode));
      List<Directory> children = new ArrayList<>();
      for (SnapshotEntryChange.Link link : links) {
        Optional<CatalogInode> saved = catalog.inode(link.inode());
        if (saved.isEmpty()) {
          skippedEntries++;
        } else if (saved.get().attributes().isDirectory()) {
          children.add(
              new Directory(
                  saved.get(),
                  Futures.await(
                          fs.makeDirectory(
                              directory.inode(),
                              restoredName(savedInode, link.name()),
                              0700,
                              InodeMetadata.owner(saved.get())))
                      .inode(),
                  replicas));
        } else {
          restoreFile(
              directory.inode(), restoredName(savedInode, link.name()), saved.get(), loader);
        }
      }
      children.reversed().forEach(unlisted::push);
    }
    listed.add(directory);
    if (listed.size() >= MAX_DEFERRED) {
      finishDeferred(loader);
    }
  }

  private Name restoredName(long savedDirectory, Name saved) {
    if (!saved.equals(SnapshotInodeNumbers.DIRECTORY_NAME)) {
      return saved;
    }
    renamedEntries++;
    Name name = Name.of(SUBSTITUTE_NAME);
    for (int number = 2; catalog.lookup(savedDirectory, name).isPresent(); number++) {
      name = Name.of(SUBSTITUTE_NAME + "-" + number);
    }
    return name;
  }

  private void restoreFile(long parent, Name name, CatalogInode saved, ChunkLoader loader) {
    Attributes attributes = saved.attributes();
    LinkedFile first = linkedFiles.remove(attributes.inode());
    if (first != null) {
      if (first.missingNames() > 1) {
        linkedFiles.put(
            attributes.inode(), new LinkedFile(first.inode(), first.missingNames() - 1));
      }
      deferredLinks.add(() -> Futures.await(fs.link(Futures.join(first.inode()), parent, name)));
      if (deferredLinks.size() >= MAX_DEFERRED) {
        finishDeferred(loader);
      }
      return;
    }
    RestoredFile file = new RestoredFile(fs, parent, name, saved, progress);
    if (attributes.nlink() > 1) {
      linkedFiles.put(attributes.inode(), new LinkedFile(file.inode(), attributes.nlink() - 1));
    }
    loader.add(file, catalog.chunks(attributes.inode(), 0));
  }

  private void finishDeferred(ChunkLoader loader) {
    loader.awaitAll();
    deferredLinks.forEach(loader::start);
    deferredLinks.clear();
    loader.awaitAll();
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
