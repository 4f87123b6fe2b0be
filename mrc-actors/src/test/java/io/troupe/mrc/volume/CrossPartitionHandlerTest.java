package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ShardedEntityIds;
import io.troupe.sharding.ShardedEntityTypes;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.GroupMasterLease;
import io.troupe.sharding.group.ReplicationGroup;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two partitions of a volume, each a real Volume. Names that begin with "b" are made in the second.
 */
final class CrossPartitionHandlerTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeId VOLUME = new VolumeId(new UUID(5, 1));
  private static final DirectoryPlacement BY_LETTER =
      (depth, parent, name) -> name.bytes()[0] == 'b' ? 1 : 0;
  private static final MrcSettings SETTINGS =
      MrcSettingsFixtures.create(
          256,
          100,
          2,
          Duration.ofSeconds(10),
          Duration.ofSeconds(15),
          Duration.ofSeconds(5),
          10,
          10);

  private static final Clock CLOCK = Clock.fixed(NOW, ZoneOffset.UTC);

  /** Whether the second partition's group accepts changes that need space. */
  private static volatile boolean hasSpace = true;

  @TempDir static Path dir;
  private static MrcNodeFixture node;
  private static final Map<PartitionId, ActorRef<VolumeCommand>> VOLUMES =
      new ConcurrentHashMap<>();

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir);
    node.online(new OsdId(new UUID(7, 1)));
    ActorRef<ShardingEnvelope<VolumeCommand>> volumes =
        node.kit()
            .spawn(
                Behaviors.receiveMessage(
                    envelope -> {
                      volume(ShardedEntityIds.volume(envelope.entityId())).tell(envelope.message());
                      return Behaviors.same();
                    }));
    ActorRef<ShardingEnvelope<LeaseCommand>> leases =
        node.kit()
            .spawn(
                Behaviors.receiveMessage(
                    envelope -> {
                      if (envelope.message() instanceof LeaseCommand.Acquire a) {
                        a.replyTo().tell(granted(a.cell()));
                      }
                      return Behaviors.same();
                    }));
    Entities entities =
        Entities.over(
            node.system(),
            MrcNodeFixture.SELF,
            Map.of(ShardedEntityTypes.VOLUME, volumes, ShardedEntityTypes.LEASE, leases));
    for (int number = 0; number < 2; number++) {
      PartitionId partition = new PartitionId(VOLUME, number);
      VOLUMES.put(
          partition,
          node.kit()
              .spawn(
                  VolumeEntity.create(
                      partition,
                      SETTINGS,
                      entities,
                      node.store(),
                      BY_LETTER,
                      leadership(number == 0 ? ReplicationGroup.SOLE : new ElectedMember()),
                      CLOCK)));
      VolumePolicy policy = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
      at(number).<Done>askOk(r -> new VolumeCommand.Initialize(policy, r));
    }
  }

  private static GroupLeadershipTerm leadership(ReplicationGroup group) {
    return new GroupLeadershipTerm(() -> group, CLOCK);
  }

  private static final class ElectedMember implements ReplicationGroup {
    @Override
    public GroupMasterLease mastership() {
      return new GroupMasterLease(new MasterEpoch(3), NOW.plusSeconds(15));
    }

    @Override
    public boolean hasSpace() {
      return hasSpace;
    }
  }

  private static LeaseReply granted(LeasedResourceId cell) {
    return new LeaseReply.Granted(cell, new MasterEpoch(3), NOW.plusSeconds(15));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static ActorRef<VolumeCommand> volume(PartitionId partition) {
    return Objects.requireNonNull(VOLUMES.get(partition));
  }

  private static BlockingVolumeClient at(int partition) {
    return new BlockingVolumeClient(node, volume(new PartitionId(VOLUME, partition)));
  }

  private static BlockingVolumeClient of(long inode) {
    return at(PartitionId.numberOf(inode));
  }

  private static Result<Attributes> makeDirectory(long parent, String name) {
    return of(parent)
        .ask(r -> new VolumeCommand.MakeDirectory(parent, Name.of(name), 0755, Caller.ROOT, r));
  }

  private static Result<Attributes> lookup(long parent, String name) {
    return of(parent).ask(r -> new VolumeCommand.Lookup(parent, Name.of(name), r));
  }

  private static VolumeCommand.Rename rename(
      long parent, String name, long newParent, String newName, ActorRef<Result<Done>> replyTo) {
    return new VolumeCommand.Rename(
        parent, Name.of(name), newParent, Name.of(newName), RenameMode.REPLACE, replyTo);
  }

  @Test
  void lookupAndListingResolveRemoteDirectory() {
    Attributes made = makeDirectory(FileId.ROOT_INODE, "b-found").orThrow();

    assertThat(PartitionId.numberOf(made.inode())).isEqualTo(1);
    assertThat(lookup(FileId.ROOT_INODE, "b-found").orThrow()).isEqualTo(made);
    assertThat(lookup(made.inode(), "..").orThrow().inode()).isEqualTo(FileId.ROOT_INODE);
    DirectoryPage page =
        at(0).askOk(r -> new VolumeCommand.ReadDirectory(FileId.ROOT_INODE, 0, 100, r));
    assertThat(page.entries())
        .filteredOn(e -> e.name().equals(Name.of("b-found")))
        .singleElement()
        .satisfies(e -> assertThat(e.attributes()).isEqualTo(made));
    assertThat(makeDirectory(FileId.ROOT_INODE, "b-found"))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EEXIST));
  }

  @Test
  void fullParticipantRefusesChangesThatNeedSpace() {
    long before = makeDirectory(FileId.ROOT_INODE, "b-before").orThrow().inode();
    makeDirectory(FileId.ROOT_INODE, "a-moves");
    hasSpace = false;
    try {
      BlockingVolumeClient.assertFailed(
          Errno.ENOSPC,
          at(0).<Done>ask(r -> rename(FileId.ROOT_INODE, "a-moves", before, "moved", r)));
      long beside = makeDirectory(FileId.ROOT_INODE, "b-full").orThrow().inode();
      assertThat(PartitionId.numberOf(beside)).isZero();
      at(0)
          .<Done>askOk(
              r -> new VolumeCommand.RemoveDirectory(FileId.ROOT_INODE, Name.of("b-before"), r));
      BlockingVolumeClient.assertFailed(
          Errno.ENOENT, at(1).<Attributes>ask(r -> new VolumeCommand.GetAttributes(before, r)));
    } finally {
      hasSpace = true;
    }
    long after = makeDirectory(FileId.ROOT_INODE, "b-after").orThrow().inode();
    assertThat(PartitionId.numberOf(after)).isEqualTo(1);
  }

  @Test
  void retriedRenameIsAppliedOnce() {
    long near = makeDirectory(FileId.ROOT_INODE, "a-near").orThrow().inode();
    long far = makeDirectory(FileId.ROOT_INODE, "b-far").orThrow().inode();
    CreateFileReply file =
        of(near)
            .askOk(
                r ->
                    new VolumeCommand.CreateFile(
                        near, Name.of("f"), 0644, Caller.ROOT, true, Optional.empty(), r));
    OperationId id = new OperationId(new UUID(3, 3), 1, 1);

    of(near)
        .<Done>askOk(
            r ->
                new VolumeCommand.Once(
                    VolumeCommandFixtures.attempt(id, false), rename(near, "f", far, "g", r)));
    CreateFileReply next =
        of(near)
            .askOk(
                r ->
                    new VolumeCommand.CreateFile(
                        near, Name.of("f"), 0644, Caller.ROOT, true, Optional.empty(), r));
    of(near)
        .<Done>askOk(
            r ->
                new VolumeCommand.Once(
                    VolumeCommandFixtures.attempt(id, true), rename(near, "f", far, "g", r)));

    assertThat(lookup(far, "g").orThrow().inode()).isEqualTo(file.file().attributes().inode());
    assertThat(lookup(near, "f").orThrow().inode()).isEqualTo(next.file().attributes().inode());
  }

  @Test
  void retriedRemoteMkdirReturnsSameDirectory() {
    OperationId id = new OperationId(new UUID(3, 3), 2, 1);

    Attributes made =
        at(0)
            .askOk(
                r ->
                    new VolumeCommand.Once(VolumeCommandFixtures.attempt(id, false), makeAgain(r)));

    assertThat(PartitionId.numberOf(made.inode())).isEqualTo(1);
    assertThat(
            at(0)
                .<Attributes>askOk(
                    r ->
                        new VolumeCommand.Once(
                            VolumeCommandFixtures.attempt(id, true), makeAgain(r))))
        .isEqualTo(made);
  }

  @Test
  void retriedRemoteMkdirFailsAfterRemoval() {
    OperationId id = new OperationId(new UUID(3, 3), 4, 1);
    at(0)
        .<Attributes>askOk(
            r -> new VolumeCommand.Once(VolumeCommandFixtures.attempt(id, false), makeGone(r)));
    at(0)
        .<Done>askOk(
            r -> new VolumeCommand.RemoveDirectory(FileId.ROOT_INODE, Name.of("b-gone"), r));

    at(0)
        .<Attributes>assertRefused(
            Errno.ENOENT,
            r -> new VolumeCommand.Once(VolumeCommandFixtures.attempt(id, true), makeGone(r)));
  }

  private static VolumeCommand.MakeDirectory makeGone(ActorRef<Result<Attributes>> replyTo) {
    return new VolumeCommand.MakeDirectory(
        FileId.ROOT_INODE, Name.of("b-gone"), 0755, Caller.ROOT, replyTo);
  }

  private static VolumeCommand.MakeDirectory makeAgain(ActorRef<Result<Attributes>> replyTo) {
    return new VolumeCommand.MakeDirectory(
        FileId.ROOT_INODE, Name.of("b-again"), 0755, Caller.ROOT, replyTo);
  }

  @Test
  void aDirectoryCannotMoveBelowItselfByWayOfAnotherPartition() {
    long top = makeDirectory(FileId.ROOT_INODE, "a-top").orThrow().inode();
    long between = makeDirectory(top, "b-between").orThrow().inode();
    long below = makeDirectory(between, "a-below").orThrow().inode();

    assertThat(List.of(top >>> 48, between >>> 48, below >>> 48)).containsExactly(0L, 1L, 0L);
    at(0).<Done>assertRefused(Errno.EINVAL, r -> rename(FileId.ROOT_INODE, "a-top", below, "x", r));
    of(top)
        .<Done>assertRefused(
            Errno.ENOTEMPTY, r -> new VolumeCommand.RemoveDirectory(top, Name.of("b-between"), r));
    of(between).<Done>askOk(r -> rename(between, "a-below", FileId.ROOT_INODE, "a-free", r));
    assertThat(lookup(below, "..").orThrow().inode()).isEqualTo(FileId.ROOT_INODE);
    at(0).<Done>askOk(r -> rename(FileId.ROOT_INODE, "a-top", below, "x", r));
    assertThat(lookup(top, "..").orThrow().inode()).isEqualTo(below);
  }
}
