package io.troupe.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.restore.RestoreTarget;
import io.troupe.backup.restore.TreeRestorer;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RestoreNamesTest {
  /** Keeps only paths, and refuses existing and reserved names as the client does. */
  private static final class PathTarget implements RestoreTarget {
    final Map<String, Long> inodes = new HashMap<>(Map.of("", MemoryVolume.ROOT));
    private final Map<Long, String> paths = new HashMap<>(Map.of(MemoryVolume.ROOT, ""));

    @Override
    public InodeFileSystem fileSystem() {
      return (InodeFileSystem)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {InodeFileSystem.class},
              (_, method, args) ->
                  switch (method.getName()) {
                    case "root" -> MemoryVolume.ROOT;
                    case "makeDirectory" ->
                        AsyncResultCombinators.ok(add((long) args[0], (Name) args[1], 0));
                    case "create" ->
                        AsyncResultCombinators.ok(
                            new OpenedFile(1, add((long) args[0], (Name) args[1], 0)));
                    case "link" ->
                        AsyncResultCombinators.ok(
                            add((long) args[1], (Name) args[2], (long) args[0]));
                    default -> AsyncResultCombinators.done();
                  });
    }

    private synchronized Attributes add(long parent, Name name, long linked) {
      String path = paths.get(parent) + "/" + name;
      long inode = linked != 0 ? linked : 100L + inodes.size();
      if (name.equals(SnapshotInodeNumbers.DIRECTORY_NAME)
          || inodes.putIfAbsent(path, inode) != null) {
        throw new FsException(Errno.EEXIST, path);
      }
      paths.put(inode, path);
      return new Attributes(
          inode, 0100600, 1, 0, 0, 0, 0, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH);
    }

    @Override
    public void setNewFileReplicas(long directory, int replicas) {}

    @Override
    public void setQuota(Account account, Amount limit) {}
  }

  @Test
  void restoresEntriesWithTheReservedNameUnderAFreeName() throws InterruptedException {
    MemoryVolume volume = new MemoryVolume();
    long directory = volume.addDirectory(MemoryVolume.ROOT, ".snapshots");
    long file = volume.addFile(MemoryVolume.ROOT, ".snapshots.restored", new byte[0]);
    volume.link(file, directory, ".snapshots");
    BackupFixture backups = new BackupFixture(volume, new MemoryDestination());
    Manifest manifest = backups.backUp().manifest().orElseThrow();
    PathTarget target = new PathTarget();

    TreeRestorer.Outcome outcome =
        new TreeRestorer(backups.repository(), manifest, target, new Progress()).run();

    assertThat(outcome.renamedEntries()).isEqualTo(2);
    assertThat(target.inodes)
        .containsOnlyKeys(
            "",
            "/.snapshots.restored",
            "/.snapshots.restored-2",
            "/.snapshots.restored-2/.snapshots.restored");
    assertThat(target.inodes.get("/.snapshots.restored-2/.snapshots.restored"))
        .isEqualTo(target.inodes.get("/.snapshots.restored"));
  }
}
