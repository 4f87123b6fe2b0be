package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.EntityProbes;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.UncommittedRecordOverlay;
import io.troupe.sharding.ShardedEntityIds;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the reaper over in-memory records, against a scripted Volume and scripted OSDs. */
final class DeletedFileReaperTest {
  private static final Duration TICK = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final MrcSettings SETTINGS =
      MrcSettingsFixtures.create(256, 100, 2, TICK, Duration.ofSeconds(15), TIMEOUT, 10, 10);
  private static final OsdId FIRST = new OsdId(new UUID(7, 1));
  private static final OsdId SECOND = new OsdId(new UUID(7, 2));
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(3, 3)), 0);
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;

  private final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
  private EntityProbes entityProbes;
  private volatile ActorRef<DeletedFileReaper.Command> reaper;
  private int names;

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir);
  }

  @BeforeEach
  void spawn() {
    entityProbes = new EntityProbes(node);
    node.online(FIRST, SECOND);
    reaper = reaper(alwaysSyncedVolume(), SETTINGS);
    change(
        n -> n.lifecycle().initialize(new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0)));
  }

  /** Wraps the Volume's probe so that sync requests are confirmed immediately. */
  private ActorRef<VolumeCommand> alwaysSyncedVolume() {
    ActorRef<VolumeCommand> probe = entityProbes.volume.ref();
    return node.kit()
        .spawn(
            Behaviors.receiveMessage(
                command -> {
                  if (command instanceof VolumeEntity.SyncForReaper) {
                    reaper.tell(new DeletedFileReaper.Synced(true));
                  } else {
                    probe.tell(command);
                  }
                  return Behaviors.same();
                }));
  }

  private ActorRef<DeletedFileReaper.Command> reaper(
      ActorRef<VolumeCommand> volume, MrcSettings settings) {
    return node.kit()
        .spawn(
            DeletedFileReaper.create(
                PARTITION,
                new NamespaceReader(PARTITION, records),
                volume,
                entityProbes.entities(),
                settings));
  }

  @AfterEach
  void kill() {
    node.kill(reaper);
  }

  private void change(Consumer<NamespaceWriter> operation, OsdId... osds) {
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(records);
    StripingPolicy striping = new StripingPolicy(4096, Math.max(1, osds.length));
    ReplicaLocationList on =
        new ReplicaLocationList(
            1,
            List.of(
                new ReplicaLocation(striping, osds.length == 0 ? List.of(FIRST) : List.of(osds))));
    operation.accept(
        new NamespaceWriter(PARTITION, overlay, FileTime.EPOCH, inode -> Result.ok(on)));
    records.commit(overlay);
  }

  /** Creates an unlinked file that may be open. */
  private long orphan(OsdId... osds) {
    long[] inode = new long[1];
    change(
        n -> {
          Name name = Name.of("f" + ++names);
          inode[0] =
              n.creates()
                  .createFile(FileId.ROOT_INODE, name, 0644, Caller.ROOT, true)
                  .orThrow()
                  .file()
                  .attributes()
                  .inode();
          n.unlinks().unlink(FileId.ROOT_INODE, name).orThrow();
        },
        osds);
    return inode[0];
  }

  /** A file whose objects are to be deleted. */
  private long garbage(OsdId... osds) {
    long inode = orphan(osds);
    change(n -> n.unlinks().releaseOrphan(inode).orThrow());
    return inode;
  }

  @Test
  void survivesCorruptRecord() {
    long inode = garbage(FIRST);
    records.corrupt(PARTITION, inode);
    reaper.tell(new DeletedFileReaper.Begin());
    TestConditionPoller.holds(
        "the record is met", MrcNodeFixture.TIMEOUT, () -> !records.isCorruptionPending());

    node.advanceTime(TICK);

    expectDelete(FIRST, inode);
  }

  /** Expects the next OSD request to delete this file on this OSD. */
  private ReplicaCommand.Delete expectDelete(OsdId osd, long inode) {
    ShardingEnvelope<ReplicaCommand> e = entityProbes.expectReplicaCommand();
    assertThat(e.entityId())
        .isEqualTo(
            ShardedEntityIds.replica(osd, osd.node(), new FileId(PARTITION.volume(), inode)));
    return (ReplicaCommand.Delete) e.message();
  }

  private void expectReaped(long inode) {
    assertThat(entityProbes.volume.receiveMessage(MrcNodeFixture.TIMEOUT))
        .matches(m -> m instanceof VolumeEntity.Reaped r && r.file().inode() == inode);
    change(n -> n.removeGarbage(inode));
  }

  /** Asserts that the reaper sends no OSD request after it has handled its messages. */
  private void expectNoDelete() {
    node.awaitHandled(reaper);
    entityProbes.replicas.expectNoMessage(Duration.ofMillis(50));
  }

  private void begin() {
    reaper.tell(new DeletedFileReaper.Begin());
  }

  @Test
  void recordIsRemovedWhenAllOsdsHaveReplied() {
    long file = garbage(FIRST, SECOND);
    begin();
    ReplicaCommand.Delete first = expectDelete(FIRST, file);
    ReplicaCommand.Delete second = expectDelete(SECOND, file);

    second.replyTo().tell(DONE);
    entityProbes.volume.expectNoMessage(Duration.ofMillis(50));
    first.replyTo().tell(DONE);

    expectReaped(file);
  }

  @Test
  void skipsDecommissionedOsd() {
    node.decommissioned(FIRST);
    long file = garbage(FIRST);

    begin();

    expectReaped(file);
  }

  @Test
  void newGarbageIsDeletedAfterBatchDelay() {
    begin();
    expectNoDelete();
    long file = garbage(FIRST);

    reaper.tell(
        new DeletedFileReaper.Discarded(new NamespaceReader(PARTITION, records).garbage(0, 10)));
    expectNoDelete();
    node.advanceTime(DeletedFileReaper.BATCH_DELAY);

    expectDelete(FIRST, file).replyTo().tell(DONE);
    expectReaped(file);
  }

  @Test
  void nothingIsDeletedBeforeItsRecordIsOnTheDisk() {
    kill();
    reaper = reaper(entityProbes.volume.ref(), SETTINGS);
    begin();
    node.awaitHandled(reaper);
    long first = garbage(FIRST);
    reaper.tell(
        new DeletedFileReaper.Discarded(new NamespaceReader(PARTITION, records).garbage(0, 10)));
    expectNoDelete();
    node.advanceTime(DeletedFileReaper.BATCH_DELAY);
    expectSyncRequest();
    expectNoDelete();

    // Garbage that arrives during a sync waits for the next one.
    long second = garbage(FIRST);
    reaper.tell(
        new DeletedFileReaper.Discarded(
            new NamespaceReader(PARTITION, records).garbage(first, 10)));
    node.advanceTime(DeletedFileReaper.BATCH_DELAY);
    expectNoDelete();
    reaper.tell(new DeletedFileReaper.Synced(true));
    expectDelete(FIRST, first).replyTo().tell(DONE);
    expectNoDelete();

    // The sync fails, so a later scan has to find the record.
    expectSyncRequest();
    reaper.tell(new DeletedFileReaper.Synced(false));
    expectReaped(first);
    expectNoDelete();
    node.advanceTime(TICK);
    expectSyncRequest();
    reaper.tell(new DeletedFileReaper.Synced(true));
    expectDelete(FIRST, second).replyTo().tell(DONE);
    expectReaped(second);
  }

  private void expectSyncRequest() {
    assertThat(entityProbes.volume.receiveMessage(MrcNodeFixture.TIMEOUT))
        .isEqualTo(new VolumeEntity.SyncForReaper());
  }

  @Test
  void fullBatchIsDeletedWithoutDelay() {
    begin();
    expectNoDelete();
    long first = garbage(FIRST);
    reaper.tell(
        new DeletedFileReaper.Discarded(new NamespaceReader(PARTITION, records).garbage(0, 10)));
    long second = garbage(FIRST);

    reaper.tell(
        new DeletedFileReaper.Discarded(
            new NamespaceReader(PARTITION, records).garbage(first, 10)));

    expectDelete(FIRST, first);
    expectDelete(FIRST, second);
  }

  @Test
  void refusedDeleteIsRetriedOnAllOsds() {
    long file = garbage(FIRST, SECOND);
    begin();
    expectDelete(FIRST, file).replyTo().tell(DONE);
    expectDelete(SECOND, file).replyTo().tell(Result.failed(Errno.EIO, "disk"));
    expectNoDelete();

    node.advanceTime(TICK);

    expectDelete(FIRST, file).replyTo().tell(DONE);
    expectDelete(SECOND, file).replyTo().tell(DONE);
    expectReaped(file);
  }

  @Test
  void unansweredDeleteIsRetried() {
    long file = garbage(FIRST);
    begin();
    expectDelete(FIRST, file);

    node.advanceTime(TIMEOUT);
    expectNoDelete();
    node.advanceTime(TICK.minus(TIMEOUT));

    expectDelete(FIRST, file).replyTo().tell(DONE);
    expectReaped(file);
  }

  @Test
  void offlineOsdIsContactedWhenItReturns() {
    node.online(FIRST);
    long there = garbage(FIRST);
    long away = garbage(SECOND);
    begin();
    expectDelete(FIRST, there).replyTo().tell(DONE);
    expectReaped(there);
    expectNoDelete();

    node.advanceTime(TICK);
    expectNoDelete();
    node.online(FIRST, SECOND);
    node.advanceTime(TICK);

    expectDelete(SECOND, away).replyTo().tell(DONE);
    expectReaped(away);
  }

  @Test
  void limitsConcurrentDeletes() {
    List<Long> files = List.of(garbage(), garbage(), garbage(), garbage());
    begin();
    ReplicaCommand.Delete first = expectDelete(FIRST, files.get(0));
    expectDelete(FIRST, files.get(1));
    expectNoDelete();

    first.replyTo().tell(DONE);
    expectReaped(files.get(0));

    expectDelete(FIRST, files.get(2));
    expectNoDelete();
  }

  @Test
  void deleteInFlightIsNotRepeated() {
    long file = garbage();
    begin();
    expectDelete(FIRST, file);

    reaper.tell(new DeletedFileReaper.Rescan());
    reaper.tell(
        new DeletedFileReaper.Discarded(new NamespaceReader(PARTITION, records).garbage(0, 10)));

    expectNoDelete();
  }

  @Test
  void garbageIsFoundAfterARestart() {
    long file = garbage();
    begin();
    expectDelete(FIRST, file);
    node.kill(reaper);

    spawn();
    begin();

    expectDelete(FIRST, file).replyTo().tell(DONE);
    expectReaped(file);
  }

  @Test
  void filesOfOfflineOsdDoNotStarveOthers() {
    node.online(FIRST);
    for (int i = 0; i < 10_000; i++) {
      garbage(SECOND);
    }
    long there = garbage(FIRST);
    begin();

    // The scan reaches this file only after all earlier ones, which may take a while.
    ShardingEnvelope<ReplicaCommand> asked =
        entityProbes.replicas.awaitAssert(
            MrcNodeFixture.TIMEOUT,
            () -> {
              node.advanceTime(TICK);
              return entityProbes.replicas.receiveMessage(Duration.ofMillis(50));
            });
    assertThat(asked.entityId())
        .isEqualTo(
            ShardedEntityIds.replica(FIRST, FIRST.node(), new FileId(PARTITION.volume(), there)));
    ((ReplicaCommand.Delete) asked.message()).replyTo().tell(DONE);
    // On a busy machine the request has timed out above, and is repeated.
    boolean[] again = {false};
    VolumeCommand reaped =
        entityProbes.volume.awaitAssert(
            MrcNodeFixture.TIMEOUT,
            () -> {
              if (again[0]) {
                node.advanceTime(TICK);
                ShardingEnvelope<ReplicaCommand> more =
                    entityProbes.replicas.receiveMessage(Duration.ofMillis(50));
                ((ReplicaCommand.Delete) more.message()).replyTo().tell(DONE);
              }
              again[0] = true;
              return entityProbes.volume.receiveMessage(Duration.ofMillis(50));
            });
    assertThat(reaped)
        .matches(m -> m instanceof VolumeEntity.Reaped r && r.file().inode() == there);
    change(n -> n.removeGarbage(there));

    // The offline OSD's files are not forgotten.
    node.online(FIRST, SECOND);
    node.advanceTime(TICK);
    assertThat(entityProbes.expectReplicaCommand().entityId()).startsWith(SECOND.toString());
  }

  @Test
  void orphansAreRecheckedPeriodically() {
    TestProbe<VolumeCommand> volume = entityProbes.volume;
    orphan();
    orphan();

    begin();
    reaper.tell(new DeletedFileReaper.OpensKnown());
    volume.receiveSeveralMessages(2, MrcNodeFixture.TIMEOUT);
    node.advanceTime(TICK);
    volume.receiveSeveralMessages(2, MrcNodeFixture.TIMEOUT);

    volume.expectNoMessage(Duration.ofMillis(20));
  }

  @Test
  void orphansAreIgnoredUntilOpensAreKnown() {
    long orphan = orphan();
    long file = garbage(FIRST);
    begin();
    expectDelete(FIRST, file).replyTo().tell(DONE);
    expectReaped(file);
    node.advanceTime(TICK);
    entityProbes.volume.expectNoMessage(Duration.ofMillis(50));

    reaper.tell(new DeletedFileReaper.OpensKnown());

    assertThat(entityProbes.volume.receiveMessage(MrcNodeFixture.TIMEOUT))
        .isEqualTo(new VolumeEntity.RecheckOrphan(orphan));
  }

  @Test
  void manyOrphansAreRecheckedPageByPage() {
    for (int i = 0; i < 1_500; i++) {
      orphan();
    }

    begin();
    reaper.tell(new DeletedFileReaper.OpensKnown());
    entityProbes.volume.receiveSeveralMessages(1_000, MrcNodeFixture.TIMEOUT);
    node.advanceTime(TICK);
    entityProbes.volume.receiveSeveralMessages(500, MrcNodeFixture.TIMEOUT);
    entityProbes.volume.expectNoMessage(Duration.ofMillis(20));
    node.advanceTime(TICK);
    entityProbes.volume.receiveSeveralMessages(1_000, MrcNodeFixture.TIMEOUT);
  }

  /** Creates enough garbage on the first OSD for a bulk delete. */
  private List<Long> garbageForBulkDelete() {
    kill();
    reaper =
        reaper(
            alwaysSyncedVolume(),
            MrcSettingsFixtures.create(
                256, 100, 100, TICK, Duration.ofSeconds(15), TIMEOUT, 10, 10));
    return Stream.generate(() -> garbage(FIRST)).limit(DeletedFileReaper.MIN_BULK_DELETE).toList();
  }

  private ReplicaCommand.DeleteFiles expectBulkDelete(List<Long> files) {
    ReplicaCommand.DeleteFiles all =
        (ReplicaCommand.DeleteFiles) entityProbes.expectReplicaCommand().message();
    assertThat(all.inodes()).isEqualTo(files);
    return all;
  }

  private List<Object> reapedNext(int files) {
    return List.copyOf(entityProbes.volume.receiveSeveralMessages(files, MrcNodeFixture.TIMEOUT));
  }

  @Test
  void filesSkippedByBulkDeleteAreDeletedIndividually() {
    List<Long> files = garbageForBulkDelete();
    List<Long> unused = files.subList(1, files.size());
    node.upgraded();
    begin();

    expectBulkDelete(files).replyTo().tell(Result.ok(unused));

    assertThat(reapedNext(unused.size()))
        .map(m -> ((VolumeEntity.Reaped) m).file().inode())
        .containsExactlyInAnyOrderElementsOf(unused);
    expectDelete(FIRST, files.getFirst()).replyTo().tell(DONE);
    expectReaped(files.getFirst());
  }

  @Test
  void refusedBulkDeleteRemovesNoRecord() {
    List<Long> files = garbageForBulkDelete();
    node.upgraded();
    begin();

    expectBulkDelete(files).replyTo().tell(Result.failed(Errno.EBUSY, "another one serves"));

    assertThat(entityProbes.replicas.receiveSeveralMessages(files.size(), MrcNodeFixture.TIMEOUT))
        .allMatch(e -> e.message() instanceof ReplicaCommand.Delete);
    entityProbes.volume.expectNoMessage(Duration.ofMillis(20));
  }
}
