package io.troupe.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.backup.catalog.AffectedPath;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.create.BackupCreator;
import io.troupe.backup.create.BackupOptions;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.maintenance.BackupPruner;
import io.troupe.backup.maintenance.BackupVerifier;
import io.troupe.backup.mount.BackupFileSystem;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.restore.RestoreCheckpoint;
import io.troupe.backup.restore.RestoreOptions;
import io.troupe.backup.restore.TreeRestorer;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.io.Timer;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Backs up a {@link MemoryVolume} with small packs and leaves, and reads backups through {@link
 * BackupFileSystem}.
 */
record BackupFixture(MemoryVolume volume, Repository repository) {
  static final int MIB = 1 << 20;
  static final InstantSource CLOCK = InstantSource.system();
  static final Timer NO_TIMER =
      new Timer() {
        @Override
        public long nanos() {
          return 0;
        }

        @Override
        public void after(Duration delay, Runnable action) {}
      };

  BackupFixture(MemoryVolume volume, Destination destination) {
    this(volume, Repository.openOrCreate(destination, Optional.empty(), "volume-1"));
  }

  static byte[] randomBytes(long seed, int count) {
    byte[] bytes = new byte[count];
    new SplittableRandom(seed).nextBytes(bytes);
    return bytes;
  }

  static BackupOptions options(Share share, Duration checkpointInterval) {
    return new BackupOptions(share, false, checkpointInterval, 2 * MIB, 1024, false);
  }

  BackupCreator.Outcome backUp() {
    return backUp(Share.WHOLE);
  }

  BackupCreator.Outcome backUp(Share share) {
    return backUp(options(share, Duration.ofHours(1)));
  }

  BackupCreator.Outcome backUp(BackupOptions options) {
    return backUp(options, CLOCK, _ -> {});
  }

  BackupCreator.Outcome backUp(
      BackupOptions options, InstantSource clock, Consumer<String> notices) {
    return new BackupCreator(repository, volume, clock, notices)
        .run(MemoryVolume.DESCRIPTION, options, new Progress());
  }

  BackupVerifier.Report verify() {
    return new BackupVerifier(repository, new Progress()).run(CLOCK, (_, _) -> {});
  }

  /** Restores a backup or continues its restore, and returns the reported paths. */
  Set<AffectedPath> restore(String backup, MemoryRestoreTarget target, RestoreOptions options)
      throws InterruptedException {
    Manifest manifest = find(backup);
    RestoreCheckpoint.Job job = new RestoreCheckpoint.Job(repository, manifest, "");
    RestoreCheckpoint checkpoint =
        RestoreCheckpoint.read(target.fileSystem())
            .or(() -> RestoreCheckpoint.begin(target.fileSystem(), job))
            .orElseThrow();
    Set<AffectedPath> affected = ConcurrentHashMap.newKeySet();
    new TreeRestorer(repository, manifest, target, new Progress())
        .run(checkpoint, options, affected::add);
    checkpoint.remove();
    return affected;
  }

  BackupPruner.Outcome prune(String keep) {
    return prune(keep, false);
  }

  BackupPruner.Outcome prune(String keep, boolean isForced) {
    return new BackupPruner(repository, new Progress())
        .run(RetentionPolicy.parse(keep), isForced, CLOCK);
  }

  Manifest find(String name) {
    return new ManifestStore(repository).find(name, ZoneOffset.UTC);
  }

  BackupFileSystem mount() {
    return new BackupFileSystem(repository, CLOCK, NO_TIMER);
  }

  /** Describes each path of a backup, given as for {@code --at}. */
  Map<String, String> tree(String backup) {
    BackupFileSystem fs = mount();
    return tree(fs, Futures.await(fs.lookup(fs.root(), Name.of(find(backup).name()))));
  }

  static Map<String, String> tree(InodeFileSystem fs, Attributes top) {
    Map<String, String> tree = new TreeMap<>();
    describe(fs, top, "", tree);
    return tree;
  }

  private static void describe(
      InodeFileSystem fs, Attributes a, String path, Map<String, String> tree) {
    byte[] content =
        a.type() == FileType.SYMLINK
            ? Futures.await(fs.readLink(a.inode()))
            : new byte[(int) a.sizeBytes()];
    if (a.isRegular()) {
      long handle = Futures.await(fs.open(a.inode(), false)).handle();
      Arrays.fill(content, (byte) 1);
      assertThat(Futures.await(fs.read(handle, 0, MemorySegment.ofArray(content))))
          .isEqualTo(content.length);
      Futures.await(fs.release(handle));
    }
    tree.put(
        path,
        MemoryVolume.describe(
            a,
            content,
            Futures.await(fs.listXattrs(a.inode())).stream()
                .map(
                    name ->
                        new SnapshotInode.Xattr(name, Futures.await(fs.getXattr(a.inode(), name))))
                .toList()));
    for (long cookie = 0; a.isDirectory(); ) {
      DirectoryPage page = Futures.await(fs.readDirectory(a.inode(), cookie, 7));
      for (DirectoryEntry entry : page.entries()) {
        assertThat(Futures.await(fs.lookup(a.inode(), entry.name()))).isEqualTo(entry.attributes());
        describe(fs, entry.attributes(), path + "/" + entry.name(), tree);
      }
      if (page.last()) {
        break;
      }
      cookie = page.next();
    }
  }

  /** Returns a volume with one of each kind of file. */
  static MemoryVolume sampleVolume() {
    MemoryVolume volume = new MemoryVolume();
    long directory = volume.addDirectory(MemoryVolume.ROOT, "dir");
    long text = volume.addFile(directory, "text", "secret words ".repeat(500).getBytes(UTF_8));
    volume.link(text, MemoryVolume.ROOT, "hard");
    volume.setXattr(text, "user.colour", "red");
    volume.add(directory, "link", 0120777, "text".getBytes(UTF_8));
    volume.addFile(directory, "empty", new byte[0]);
    long sparse = volume.addFile(MemoryVolume.ROOT, "sparse", new byte[6 * MIB]);
    volume.write(sparse, 2 * MIB - 9, randomBytes(1, 100));
    for (int i = 0; i < 40; i++) {
      volume.addFile(directory, "small" + i, randomBytes(i, 100 + i));
    }
    return volume;
  }
}
