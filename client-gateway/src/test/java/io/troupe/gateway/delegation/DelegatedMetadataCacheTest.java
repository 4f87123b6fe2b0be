package io.troupe.gateway.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import java.util.EnumSet;
import java.util.List;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.testkit.typed.internal.FunctionRef;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import scala.runtime.BoxedUnit;

/** A directory in partition 0 has a subdirectory in partition 1. */
final class DelegatedMetadataCacheTest {
  private static final long DIRECTORY = 2;
  private static final long CHILD = (1L << PartitionId.INODE_BITS) + 2;

  private final DelegatedMetadataCache cache =
      new DelegatedMetadataCache(EnumSet.allOf(DelegationClientSafetyRule.class));

  private static Attributes directory(long inode) {
    FileTime time = FileTime.EPOCH;
    return new Attributes(inode, FileType.DIRECTORY.bits(), 2, 0, 0, 0, 0, 0, time, time, time);
  }

  private static <T> ActorRef<T> nobody() {
    return new FunctionRef<>(
        new RootActorPath(Address.apply("pekko", "test"), "/").child("nobody"),
        (message, self) -> BoxedUnit.UNIT);
  }

  @Test
  void aNewDirectoryIsTheClientsOwnOnlyUntilItsFirstRecall() {
    cache.beginLease(0);
    var mkdir = new VolumeCommand.MakeDirectory(1, Name.of("d"), 0755, Caller.ROOT, nobody());
    cache.endChange(cache.beginChange(0, mkdir), Result.ok(directory(DIRECTORY)), true);
    assertThat(cache.isOwnDirectory(DIRECTORY)).isTrue();
    assertThat(cache.isOwnDirectory(1)).isFalse();

    cache.onRecall(
        new DelegationRecall(1, DelegationRecall.Cause.CHANGED, List.of(DIRECTORY), List.of()));
    cache.onReadReply(
        0,
        cache.stamp(),
        new VolumeCommand.ReadDirectory(DIRECTORY, 0, 10, nobody()),
        Result.ok(new DirectoryPage(List.of(), 1, true)));

    assertThat(cache.isEmpty(DIRECTORY)).isTrue();
    assertThat(cache.isOwnDirectory(DIRECTORY)).isFalse();
  }

  @Test
  void anIncompleteDirectoryIsNoLongerTheClientsOwn() {
    DelegatedMetadataTable table = new DelegatedMetadataTable();
    table.insert(DIRECTORY).isOwnDirectory = true;
    table.insert(DIRECTORY, Name.of("child"), CHILD);

    table.invalidate(DelegationCacheKeys.ofName(DIRECTORY, Name.of("child")));

    assertThat(table.inode(DIRECTORY).orElseThrow().isOwnDirectory).isFalse();
  }

  @Test
  void aPageNeedsTheLeasesOfAllItsPartitions() {
    Attributes child = directory(CHILD);
    DirectoryPage page =
        new DirectoryPage(List.of(new DirectoryEntry(Name.of("child"), 3, child)), 1, true);
    cache.beginLease(0);
    cache.beginLease(1);

    cache.onReadReply(
        0,
        cache.stamp(),
        new VolumeCommand.ReadDirectory(DIRECTORY, 0, 10, nobody()),
        Result.ok(page));
    cache.onReadReply(
        1, cache.stamp(), new VolumeCommand.GetAttributes(CHILD, nobody()), Result.ok(child));

    assertThat(cache.page(DIRECTORY, 0, 10, inode -> true)).contains(page);
    assertThat(cache.page(DIRECTORY, 0, 10, inode -> inode != CHILD)).isEmpty();
    assertThat(cache.page(DIRECTORY, 0, 10, inode -> inode != DIRECTORY)).isEmpty();
  }
}
