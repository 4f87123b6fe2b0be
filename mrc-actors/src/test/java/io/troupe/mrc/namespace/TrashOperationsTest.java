package io.troupe.mrc.namespace;

import static io.troupe.mrc.namespace.NamespaceFixture.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.ClusterViewFixtures;
import io.troupe.mrc.NodeRegistrationFixtures;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SpaceShortage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class TrashOperationsTest {
  private static final long CAPACITY = 1_000_000;

  private final NamespaceFixture volume = new NamespaceFixture();

  private long remove(String name, long bytes) {
    long file = volume.file(name);
    volume.grow(file, bytes);
    volume.commit(n -> n.unlinks().unlink(ROOT, Name.of(name)));
    volume.commit(n -> n.unlinks().releaseOrphan(file));
    return file;
  }

  private void enable() {
    volume.commit(n -> n.trash().setRetention(Duration.ofDays(1)));
  }

  private List<TrashEntry> entries() {
    return volume.namespace().listTrash(ROOT, Long.MAX_VALUE, 100).entries();
  }

  private static Result<?> restore(NamespaceWriter n, TrashEntry e) {
    return n.apply(
        new VolumeCommand.Restore(
            ROOT, e.removedMicros(), e.inode(), e.name(), SimActorRefs.to(_ -> {})),
        Optional.empty());
  }

  /** Purges for a view in which the OSD of all files, and another one, have this free space. */
  private void purgeEarly(long freeBytes, long freeOfOther) {
    ClusterView view =
        ClusterViewFixtures.create(
            ViewVersion.NONE,
            List.of(
                osd(NamespaceFixture.XLOCS.osdOf(0).node(), freeBytes),
                osd(new NodeId(new UUID(1, 1)), freeOfOther)),
            List.of());
    volume.commit(n -> Result.ok(n.trash().purge(0, Long.MAX_VALUE, SpaceShortage.of(view))));
  }

  private static RegisteredNode osd(NodeId node, long freeBytes) {
    return new RegisteredNode(
        NodeRegistrationFixtures.create(
            node, List.of(Role.OSD), "a:1", Optional.empty(), CAPACITY, freeBytes),
        true,
        0,
        0,
        false,
        false,
        0,
        false);
  }

  private List<Long> deletedFiles() {
    return volume.namespace().garbage(0, 100).stream()
        .map(PartitionMetadataReader.DeletedFile::inode)
        .toList();
  }

  @Test
  void isOffUnlessSet() {
    long file = remove("a", 100);

    assertThat(deletedFiles()).containsExactly(file);
    assertThat(volume.records(MetadataTableId.TRASH)).isZero();
  }

  @Test
  void keepsTheFileThatARenameReplaces() {
    enable();
    long old = volume.file("a");
    volume.file("b");

    volume.commit(
        n -> n.renames().rename(ROOT, Name.of("b"), ROOT, Name.of("a"), RenameMode.REPLACE));
    volume.commit(n -> n.unlinks().releaseOrphan(old));

    assertThat(entries()).extracting(TrashEntry::inode).containsExactly(old);
    assertThat(deletedFiles()).isEmpty();
  }

  @Test
  void aRemovalFreesQuotaAndARestoreNeedsIt() {
    enable();
    volume.commit(
        n -> {
          n.accounts().setLimit(Account.VOLUME, new Amount(1_000, 0));
          return Result.ok(n.accounts().countMore(100));
        });
    remove("a", 600);
    remove("b", 700);
    assertThat(volume.usedBytes()).isZero();
    assertThat(volume.namespace().trashUsage().bytes()).isEqualTo(1_300);
    List<TrashEntry> newestFirst = entries();

    volume.commit(n -> restore(n, newestFirst.getFirst()));

    volume.assertRefused(Errno.EDQUOT, n -> restore(n, newestFirst.getLast()));
    assertThat(volume.usedBytes()).isEqualTo(700);
    assertThat(volume.namespace().trashUsage().bytes()).isEqualTo(600);
  }

  @Test
  void aNearlyFullDiskGetsTheOldestFilesThatItNeeds() {
    enable();
    long first = remove("a", 30_000);
    long second = remove("b", 30_000);
    remove("c", 30_000);

    purgeEarly(CAPACITY / 10, 0);
    assertThat(deletedFiles()).isEmpty();

    purgeEarly(CAPACITY / 10 - 40_000, CAPACITY);
    assertThat(deletedFiles()).containsExactlyInAnyOrder(first, second);
  }
}
