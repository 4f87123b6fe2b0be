package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.Around;
import io.troupe.mrc.TestNode;
import io.troupe.mrc.namespace.MapRecords;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Overlay;
import io.troupe.sharding.EntityIds;
import io.troupe.testkit.Eventually;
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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the reaper over in-memory records, against a scripted Volume and scripted OSDs. */
final class ReaperTest {
  private static final Duration TICK = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final VolumeSettings SETTINGS =
      new VolumeSettings(256, 100, 100, 2, TICK, Duration.ofSeconds(15), TIMEOUT, 10, 10);
  private static final OsdId FIRST = new OsdId(new UUID(7, 1));
  private static final OsdId SECOND = new OsdId(new UUID(7, 2));
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(3, 3)), 0);
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  @TempDir static Path dir;
  private static TestNode node;

  private final MapRecords records = new MapRecords();
  private Around around;
  private volatile ActorRef<Reaper.Command> reaper;
  private int names;

  @BeforeAll
  static void start() {
    node = TestNode.start(dir);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @BeforeEach
  void spawn() {
    around = new Around(node);
    node.online(FIRST, SECOND);
    reaper = reaper(withEverythingOnItsDisk(), SETTINGS);
    change(n -> n.initialize(new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0)));
  }

  /** Wraps the Volume's probe so that sync requests are confirmed immediately. */
  private ActorRef<VolumeCommand> withEverythingOnItsDisk() {
    ActorRef<VolumeCommand> probe = around.volume.ref();
    return node.kit()
        .spawn(
            Behaviors.receiveMessage(
                command -> {
                  if (command instanceof VolumeEntity.SyncForReaper) {
                    reaper.tell(new Reaper.Synced(true));
                  } else {
                    probe.tell(command);
                  }
                  return Behaviors.same();
                }));
  }

  private ActorRef<Reaper.Command> reaper(ActorRef<VolumeCommand> volume, VolumeSettings settings) {
    return node.kit()
        .spawn(
            Reaper.create(
                PARTITION, new Namespace(PARTITION, records), volume, around.entities(), settings));
  }

  @AfterEach
  void kill() {
    node.kill(reaper);
  }

  private void change(Consumer<NamespaceChange> operation, OsdId... osds) {
    Overlay overlay = new Overlay(records);
    StripingPolicy striping = new StripingPolicy(4096, Math.max(1, osds.length));
    XLocSet on =
        new XLocSet(
            1,
            List.of(
                new ReplicaLocation(striping, osds.length == 0 ? List.of(FIRST) : List.of(osds))));
    operation.accept(
        new NamespaceChange(PARTITION, overlay, FileTime.EPOCH, inode -> Result.ok(on)));
    records.commit(overlay);
  }

  /** Creates an unlinked file that may be open. */
  private long orphan(OsdId... osds) {
    long[] inode = new long[1];
    change(
        n -> {
          Name name = Name.of("f" + ++names);
          inode[0] =
              n.createFile(FileId.ROOT_INODE, name, 0644, Caller.ROOT, true)
                  .orThrow()
                  .file()
                  .attributes()
                  .inode();
          n.unlink(FileId.ROOT_INODE, name).orThrow();
        },
        osds);
    return inode[0];
  }

  /** A file whose objects are to be deleted. */
  private long garbage(OsdId... osds) {
    long inode = orphan(osds);
    change(n -> n.releaseOrphan(inode).orThrow());
    return inode;
  }

  @Test
  void aRecordThatCannotBeReadIsNotTheEndOfAllOthers() {
    long inode = garbage(FIRST);
    records.damage(PARTITION, inode);
    reaper.tell(new Reaper.Begin());
    Eventually.holds("the record is met", TestNode.LIMIT, () -> !records.isDamaged());

    node.pass(TICK);

    asked(FIRST, inode);
  }

  /** Expects the next OSD request to delete this file on this OSD. */
  private ReplicaCommand.Delete asked(OsdId osd, long inode) {
    ShardingEnvelope<ReplicaCommand> e = around.replicaGets();
    assertThat(e.entityId())
        .isEqualTo(EntityIds.replica(osd, osd.node(), new FileId(PARTITION.volume(), inode)));
    return (ReplicaCommand.Delete) e.message();
  }

  private void reaped(long inode) {
    assertThat(around.volume.receiveMessage(TestNode.LIMIT))
        .isEqualTo(new VolumeEntity.Reaped(inode));
    change(n -> n.removeGarbage(inode));
  }

  /** Asserts that the reaper sends no OSD request after it has handled its messages. */
  private void askedNothing() {
    around.replicas.expectNoMessage(Duration.ofMillis(50));
  }

  private void begin() {
    reaper.tell(new Reaper.Begin());
  }

  @Test
  void aRecordGoesWhenAllReplicasHaveAnswered() {
    long file = garbage(FIRST, SECOND);
    begin();
    ReplicaCommand.Delete first = asked(FIRST, file);
    ReplicaCommand.Delete second = asked(SECOND, file);

    second.replyTo().tell(DONE);
    around.volume.expectNoMessage(Duration.ofMillis(50));
    first.replyTo().tell(DONE);

    reaped(file);
  }

  @Test
  void nobodyWaitsForAnOsdThatIsLostForGood() {
    node.givenUp(FIRST);
    long file = garbage(FIRST);

    begin();

    reaped(file);
  }

  @Test
  void garbageThatItIsToldOfIsDeletedWhenMoreHadTimeToCome() {
    begin();
    askedNothing();
    long file = garbage(FIRST);

    reaper.tell(new Reaper.Discarded(new Namespace(PARTITION, records).garbage(0, 10)));
    askedNothing();
    node.pass(Reaper.COLLECTING);

    asked(FIRST, file).replyTo().tell(DONE);
    reaped(file);
  }

  @Test
  void nothingIsDeletedBeforeItsRecordIsOnTheDisk() {
    kill();
    reaper = reaper(around.volume.ref(), SETTINGS);
    begin();
    long first = garbage(FIRST);
    reaper.tell(new Reaper.Discarded(new Namespace(PARTITION, records).garbage(0, 10)));
    askedNothing();
    node.pass(Reaper.COLLECTING);
    settles();
    askedNothing();

    // Garbage that arrives during a sync waits for the next one.
    long second = garbage(FIRST);
    reaper.tell(new Reaper.Discarded(new Namespace(PARTITION, records).garbage(first, 10)));
    node.pass(Reaper.COLLECTING);
    askedNothing();
    reaper.tell(new Reaper.Synced(true));
    asked(FIRST, first).replyTo().tell(DONE);
    askedNothing();

    // The sync fails, so a later scan has to find the record.
    settles();
    reaper.tell(new Reaper.Synced(false));
    reaped(first);
    askedNothing();
    node.pass(TICK);
    settles();
    reaper.tell(new Reaper.Synced(true));
    asked(FIRST, second).replyTo().tell(DONE);
    reaped(second);
  }

  private void settles() {
    assertThat(around.volume.receiveMessage(TestNode.LIMIT))
        .isEqualTo(new VolumeEntity.SyncForReaper());
  }

  @Test
  void enoughGarbageIsDeletedAtOnce() {
    begin();
    askedNothing();
    long first = garbage(FIRST);
    reaper.tell(new Reaper.Discarded(new Namespace(PARTITION, records).garbage(0, 10)));
    long second = garbage(FIRST);

    reaper.tell(new Reaper.Discarded(new Namespace(PARTITION, records).garbage(first, 10)));

    asked(FIRST, first);
    asked(FIRST, second);
  }

  @Test
  void aDeleteThatOneReplicaRefusedIsAskedAgainOfAll() {
    long file = garbage(FIRST, SECOND);
    begin();
    asked(FIRST, file).replyTo().tell(DONE);
    asked(SECOND, file).replyTo().tell(Result.failed(Errno.EIO, "disk"));
    askedNothing();

    node.pass(TICK);

    asked(FIRST, file).replyTo().tell(DONE);
    asked(SECOND, file).replyTo().tell(DONE);
    reaped(file);
  }

  @Test
  void aDeleteThatWasNotAnsweredIsAskedAgain() {
    long file = garbage(FIRST);
    begin();
    asked(FIRST, file);

    node.pass(TIMEOUT);
    askedNothing();
    node.pass(TICK.minus(TIMEOUT));

    asked(FIRST, file).replyTo().tell(DONE);
    reaped(file);
  }

  @Test
  void anOsdThatIsAwayIsAskedOnceItIsBack() {
    node.online(FIRST);
    long there = garbage(FIRST);
    long away = garbage(SECOND);
    begin();
    asked(FIRST, there).replyTo().tell(DONE);
    reaped(there);
    askedNothing();

    node.pass(TICK);
    askedNothing();
    node.online(FIRST, SECOND);
    node.pass(TICK);

    asked(SECOND, away).replyTo().tell(DONE);
    reaped(away);
  }

  @Test
  void aBoundedNumberIsUnderWayAtATime() {
    List<Long> files = List.of(garbage(), garbage(), garbage(), garbage());
    begin();
    ReplicaCommand.Delete first = asked(FIRST, files.get(0));
    asked(FIRST, files.get(1));
    askedNothing();

    first.replyTo().tell(DONE);
    reaped(files.get(0));

    asked(FIRST, files.get(2));
    askedNothing();
  }

  @Test
  void whatIsUnderWayIsNotAskedTwice() {
    long file = garbage();
    begin();
    asked(FIRST, file);

    reaper.tell(new Reaper.Rescan());
    reaper.tell(new Reaper.Discarded(new Namespace(PARTITION, records).garbage(0, 10)));

    askedNothing();
  }

  @Test
  void garbageIsFoundAfterARestart() {
    long file = garbage();
    begin();
    asked(FIRST, file);
    node.kill(reaper);

    spawn();
    begin();

    asked(FIRST, file).replyTo().tell(DONE);
    reaped(file);
  }

  @Test
  void tenThousandFilesOfAnAbsentOsdHoldUpNobody() {
    node.online(FIRST);
    for (int i = 0; i < 10_000; i++) {
      garbage(SECOND);
    }
    long there = garbage(FIRST);
    begin();

    // The scan reaches this file only after all earlier ones, which may take a while.
    ShardingEnvelope<ReplicaCommand> asked =
        around.replicas.awaitAssert(
            TestNode.LIMIT,
            () -> {
              node.pass(TICK);
              return around.replicas.receiveMessage(Duration.ofMillis(50));
            });
    assertThat(asked.entityId())
        .isEqualTo(EntityIds.replica(FIRST, FIRST.node(), new FileId(PARTITION.volume(), there)));
    ((ReplicaCommand.Delete) asked.message()).replyTo().tell(DONE);
    // On a busy machine the request has timed out above, and is repeated.
    boolean[] again = {false};
    VolumeCommand reaped =
        around.volume.awaitAssert(
            TestNode.LIMIT,
            () -> {
              if (again[0]) {
                node.pass(TICK);
                ShardingEnvelope<ReplicaCommand> more =
                    around.replicas.receiveMessage(Duration.ofMillis(50));
                ((ReplicaCommand.Delete) more.message()).replyTo().tell(DONE);
              }
              again[0] = true;
              return around.volume.receiveMessage(Duration.ofMillis(50));
            });
    assertThat(reaped).isEqualTo(new VolumeEntity.Reaped(there));
    change(n -> n.removeGarbage(there));

    // The offline OSD's files are not forgotten.
    node.online(FIRST, SECOND);
    node.pass(TICK);
    assertThat(around.replicaGets().entityId()).startsWith(SECOND.toString());
  }

  @Test
  void filesWithoutANameAreRemindedOfAgainAndAgain() {
    TestProbe<VolumeCommand> volume = around.volume;
    orphan();
    orphan();

    begin();
    reaper.tell(new Reaper.OpensKnown());
    volume.receiveSeveralMessages(2, TestNode.LIMIT);
    node.pass(TICK);
    volume.receiveSeveralMessages(2, TestNode.LIMIT);

    volume.expectNoMessage(Duration.ofMillis(20));
  }

  @Test
  void filesWithoutANameAreLeftAloneUntilItIsKnownWhoHasThemOpen() {
    long orphan = orphan();
    long file = garbage(FIRST);
    begin();
    asked(FIRST, file).replyTo().tell(DONE);
    reaped(file);
    node.pass(TICK);
    around.volume.expectNoMessage(Duration.ofMillis(50));

    reaper.tell(new Reaper.OpensKnown());

    assertThat(around.volume.receiveMessage(TestNode.LIMIT))
        .isEqualTo(new VolumeEntity.Nameless(orphan));
  }

  @Test
  void allOfManyFilesWithoutANameAreRemindedOfInTurn() {
    for (int i = 0; i < 1_500; i++) {
      orphan();
    }

    begin();
    reaper.tell(new Reaper.OpensKnown());
    around.volume.receiveSeveralMessages(1_000, TestNode.LIMIT);
    node.pass(TICK);
    around.volume.receiveSeveralMessages(500, TestNode.LIMIT);
    around.volume.expectNoMessage(Duration.ofMillis(20));
    node.pass(TICK);
    around.volume.receiveSeveralMessages(1_000, TestNode.LIMIT);
  }

  /** Creates enough garbage on the first OSD for a bulk delete. */
  private List<Long> much() {
    kill();
    reaper =
        reaper(
            withEverythingOnItsDisk(),
            new VolumeSettings(256, 100, 100, 100, TICK, Duration.ofSeconds(15), TIMEOUT, 10, 10));
    return Stream.generate(() -> garbage(FIRST)).limit(Reaper.LEAST_TOGETHER).toList();
  }

  private ReplicaCommand.DeleteFiles askedForAll(List<Long> files) {
    ReplicaCommand.DeleteFiles all = (ReplicaCommand.DeleteFiles) around.replicaGets().message();
    assertThat(all.inodes()).isEqualTo(files);
    return all;
  }

  private List<Object> reapedNext(int files) {
    return List.copyOf(around.volume.receiveSeveralMessages(files, TestNode.LIMIT));
  }

  @Test
  void anOsdIsAskedForManyAtOnceAndThenForEachThatItLeft() {
    List<Long> files = much();
    List<Long> unused = files.subList(1, files.size());
    node.upgraded();
    begin();

    askedForAll(files).replyTo().tell(Result.ok(unused));

    assertThat(reapedNext(unused.size()))
        .containsExactlyInAnyOrderElementsOf(
            unused.stream().map(VolumeEntity.Reaped::new).toList());
    asked(FIRST, files.getFirst()).replyTo().tell(DONE);
    reaped(files.getFirst());
  }

  @Test
  void whereItRefusesThatNoRecordGoes() {
    List<Long> files = much();
    node.upgraded();
    begin();

    askedForAll(files).replyTo().tell(Result.failed(Errno.EBUSY, "another one serves"));

    assertThat(around.replicas.receiveSeveralMessages(files.size(), TestNode.LIMIT))
        .allMatch(e -> e.message() instanceof ReplicaCommand.Delete);
    around.volume.expectNoMessage(Duration.ofMillis(20));
  }

  @Test
  void osdsOfAnEarlierVersionAreAskedForEach() {
    List<Long> files = much();

    begin();

    files.forEach(file -> asked(FIRST, file));
  }
}
