package io.troupe.osd.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.actors.volume.VolumePolicy;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A path leads through directories of several partitions, each of which knows its own names. */
final class InodePathResolverTest {
  private static final long OTHER = 1L << PartitionId.INODE_BITS;
  private static final long DIRECTORY = OTHER + 1;
  private static final long BELOW = 7;
  private static final long FILE = 8;
  private static final long UNNAMED = 9;

  private static final RegisteredVolume VOLUME =
      new RegisteredVolume(
          new VolumeId(new UUID(1, 2)),
          "home",
          new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0),
          Collections.nCopies(2, PartitionRecord.first(List.of(new NodeId(new UUID(3, 4))))),
          VolumeRecord.State.ACTIVE);

  private record Entry(long directory, String name, long inode) {}

  /** Sorted by key. */
  private static final List<Entry> ENTRIES =
      List.of(
          new Entry(FileId.ROOT_INODE, "other", 100),
          new Entry(FileId.ROOT_INODE, "d", DIRECTORY),
          new Entry(BELOW, "file", FILE),
          new Entry(DIRECTORY, "x", 101),
          new Entry(DIRECTORY, "below", BELOW));

  private static final Map<Long, Long> PARENTS =
      Map.of(DIRECTORY, FileId.ROOT_INODE, BELOW, DIRECTORY);

  /** Examines one name per call. An entry's cookie is its position in the list. */
  private static Result<InodeNameLookupResult> find(
      PartitionId partition, long inode, long directory, long cookie) {
    if (directory == 0
        && PARENTS.containsKey(inode)
        && PartitionId.numberOf(inode) == partition.number()) {
      return Result.ok(new InodeNameLookupResult(Optional.empty(), PARENTS.get(inode), 0, false));
    }
    for (int i = 0; i < ENTRIES.size(); i++) {
      Entry e = ENTRIES.get(i);
      boolean isAfterCursor =
          e.directory() > directory || (e.directory() == directory && i + 1 > cookie);
      if (PartitionId.numberOf(e.directory()) == partition.number() && isAfterCursor) {
        Optional<Name> name = Optional.of(Name.of(e.name())).filter(n -> e.inode() == inode);
        return Result.ok(new InodeNameLookupResult(name, e.directory(), i + 1, false));
      }
    }
    return Result.ok(new InodeNameLookupResult(Optional.empty(), directory, cookie, true));
  }

  @Test
  void thePathLeadsThroughPartitions() throws InterruptedException {
    InodePathResolver search = new InodePathResolver(InodePathResolverTest::find, VOLUME);

    assertThat(search.pathOf(FILE)).isEqualTo(Result.ok("/d/below/file"));
    assertThat(search.pathOf(DIRECTORY)).isEqualTo(Result.ok("/d"));
  }

  @Test
  void unnamedInodeScansEachPartitionOnce() throws InterruptedException {
    int[] asked = {0};
    InodePathResolver search =
        new InodePathResolver(
            (partition, inode, directory, cookie) -> {
              asked[0]++;
              return find(partition, inode, directory, cookie);
            },
            VOLUME);

    assertThat(search.pathOf(UNNAMED))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ENOENT));
    assertThat(asked[0]).isEqualTo(ENTRIES.size() + 2);
  }

  /** An MRC serves no other request while it scans, and a partition may have a billion names. */
  @Test
  void searchPausesForMostOfTheTime() throws InterruptedException {
    long[] busy = {0};
    InodePathResolver search =
        new InodePathResolver(
            (partition, inode, directory, cookie) -> {
              long begun = System.nanoTime();
              TimeUnit.MILLISECONDS.sleep(5);
              busy[0] += System.nanoTime() - begun;
              return find(partition, inode, directory, cookie);
            },
            VOLUME);

    long begun = System.nanoTime();
    assertThat(search.pathOf(UNNAMED)).isInstanceOf(Result.Failed.class);

    assertThat(System.nanoTime() - begun).isGreaterThan(3 * busy[0]);
  }

  @Test
  void unreachableMrcFailsTheSearch() throws InterruptedException {
    InodePathResolver search =
        new InodePathResolver((p, i, d, c) -> Result.failed(Errno.EAGAIN), VOLUME);

    assertThat(search.pathOf(FILE)).isEqualTo(Result.failed(Errno.EAGAIN));
  }
}
