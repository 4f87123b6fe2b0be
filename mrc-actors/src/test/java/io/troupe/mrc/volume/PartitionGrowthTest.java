package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.SnapshotScanPage;
import io.troupe.actors.volume.VolumeCommand;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PartitionGrowthTest {
  private SimPartitionedVolume volume = create(1);

  private static SimPartitionedVolume create(int seed) {
    var created = new SimPartitionedVolume(new Random(seed), 1, ProtocolVersions.NEWEST);
    created.runFor(100);
    return created;
  }

  private static long in(int partition) {
    return (long) partition << PartitionId.INODE_BITS;
  }

  private int ready() {
    return volume.<Integer>askAndWait(0, r -> new VolumeCommand.CountPartitions(true, r)).orThrow();
  }

  private void grow(int total) {
    assertThat(ready()).isEqualTo(volume.nodes.size());
    while (volume.nodes.size() < total) {
      volume.nodes.add(volume.new Node(volume.nodes.size()));
    }
  }

  private void run(int seconds) {
    for (int i = 0; i < seconds; i++) {
      volume.publishView(20);
      volume.runFor(1_000);
    }
  }

  private Result<Attributes> mkdir(long parent) {
    return volume.askAndWait(
        parent, r -> new VolumeCommand.MakeDirectory(parent, volume.name(), 0777, Caller.ROOT, r));
  }

  private void limitFiles(long files) {
    assertThat(
            volume
                .<Boolean>askAndWait(
                    0, r -> new VolumeCommand.SetQuota(Account.VOLUME, new Amount(0, files), r))
                .orThrow())
        .isTrue();
  }

  private int snapshot(long token) {
    while (true) {
      Optional<SnapshotInfo> taken =
          volume
              .<Optional<SnapshotInfo>>askAndWait(
                  0,
                  r ->
                      new VolumeCommand.Snapshots(
                          new SnapshotRequest.Create(
                              "s" + token, SnapshotInfo.Origin.MANUAL, token, r)))
              .orThrow();
      if (taken.isPresent()) {
        return taken.get().number();
      }
    }
  }

  private Result<Attributes> stat(int snapshot, long inode) {
    return volume.askAndWait(
        inode, r -> new VolumeCommand.At(snapshot, new VolumeCommand.GetAttributes(inode, r)));
  }

  private Result<SnapshotScanPage<SnapshotInodeChange>> scan(
      int partition, int snapshot, int since, boolean hasCounted) {
    return volume.askAndWait(
        in(partition),
        r ->
            new VolumeCommand.Snapshots(
                new SnapshotRequest.ScanInodes(
                    snapshot, since, 0, Optional.empty(), r, hasCounted)));
  }

  private static Errno errno(Result<?> result) {
    return ((Result.Failed<?>) result).errno();
  }

  @Test
  void anAddedPartitionGetsNothingBeforeItIsReady() {
    grow(3);
    assertThat(errno(volume.<VolumeUsage>askAndWait(in(1), VolumeCommand.GetUsage::new)))
        .isEqualTo(Errno.EAGAIN);
    volume.faultsEnd = 1;
    volume.drops = asked -> asked instanceof VolumeCommand.Snapshots;
    run(1);
    for (int i = 0; i < 10; i++) {
      assertThat(mkdir(FileId.ROOT_INODE).orThrow().inode()).isLessThan(in(1));
    }

    volume.faultsEnd = 0;
    run(5);

    assertThat(ready()).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void quotasAndSnapshotsCoverAddedPartitionsDespiteFaults(int seed) {
    volume = create(seed);
    limitFiles(30);
    int before = snapshot(1);
    grow(3);
    volume.injectFaultsFor(3_000);
    run(20);

    long directory = volume.directoryIn(2);
    assertThat(errno(stat(before, directory))).isEqualTo(Errno.ENOENT);
    stat(snapshot(2), directory).orThrow();
    assertThat(IntStream.range(0, 30).mapToObj(i -> mkdir(directory)).toList().getLast())
        .extracting(PartitionGrowthTest::errno)
        .isEqualTo(Errno.EDQUOT);
    limitFiles(40); // by a client that knows only the first partition
    assertThat(volume.node(directory).namespace().quotas().quota(Account.VOLUME).limit().files())
        .isEqualTo(40);
  }

  @Test
  void aSnapshotThatOverlapsTheGrowthIsInEveryPartition() {
    for (int millis = 0; millis < 60; millis += 3) {
      volume = create(millis);
      grow(2);
      volume.after(millis, () -> volume.publishView(20));
      int meanwhile = snapshot(1);
      run(6);

      assertThat(errno(stat(meanwhile, volume.directoryIn(1)))).isEqualTo(Errno.ENOENT);
    }
  }

  @Test
  void aWatchOfOnlyTheOldPartitionsFindsAGap() {
    long position =
        volume.<Notices>askAndWait(0, r -> new VolumeCommand.Watch(0, false, r)).orThrow().next();
    grow(2);
    run(6);

    assertThat(
            volume
                .<Notices>askAndWait(0, r -> new VolumeCommand.Watch(position, false, r))
                .orThrow()
                .first())
        .isNotEqualTo(position);
  }

  @Test
  void deepDirectoriesLeaveALargePartition() {
    long deep = mkdir(mkdir(volume.directoryIn(0)).orThrow().inode()).orThrow().inode();
    grow(3);
    run(6);
    for (int expected = 0; expected < 3; expected++) {
      deep = mkdir(deep).orThrow().inode();
      assertThat(PartitionId.numberOf(deep)).isEqualTo(expected);
      for (int i = 0; i < 20; i++) {
        volume.file(deep, volume.name());
      }
      run(7);
    }
  }

  @Test
  void anOlderClientCannotScanOnceAnAddedPartitionIsReady() {
    int taken = snapshot(1);
    grow(2);
    scan(0, taken, 0, false).orThrow();

    run(1);
    volume.nodes.getFirst().losePower();

    assertThat(errno(scan(0, taken, 0, false))).isEqualTo(Errno.EOPNOTSUPP);
    scan(0, taken, 0, true).orThrow();
  }

  @Test
  void newMastersWithAnOldViewIncludeAddedPartitionsInSnapshots() {
    int before = snapshot(1);
    grow(2);
    run(1);
    long directory = volume.directoryIn(1);

    volume.nodes.forEach(SimPartitionedVolume.Node::losePower);
    volume.nodes.forEach(node -> node.process.server.tick()); // finishes the mkdir
    volume.runFor(1_000);
    long file = volume.file(directory, volume.name());

    assertThat(ready()).isEqualTo(2);
    assertThat(scan(1, snapshot(2), before, true).orThrow().items())
        .extracting(SnapshotInodeChange::inode)
        .containsExactly(directory, file);
    assertThat(scan(1, before, 0, true).orThrow().items()).isEmpty();
  }
}
