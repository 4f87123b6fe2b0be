package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.delegation.DelegationSafetyRule;
import io.troupe.mrc.file.MultiClientLockArbiter;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.PartitionMetadataReader;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import io.troupe.testkit.SimEventLoop;
import java.time.Clock;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * One run of the real {@link MetadataPartitionServer} on simulated time, in place of {@link
 * VolumeEntity}. A simulator supplies the commits and the peers that its workload needs. A request
 * to any other peer fails the run.
 */
abstract class SimPartitionProcess
    implements PartitionRuntimeServices, MetadataChangeBatcher.CommitSink {
  /** The location of every file in simulators without OSDs. */
  static final ReplicaLocationList XLOCS =
      new ReplicaLocationList(
          1,
          List.of(
              new ReplicaLocation(
                  new StripingPolicy(4096, 1), List.of(new OsdId(new UUID(9, 9))))));

  /** The configuration of a partition. */
  record Setup(
      PartitionId id,
      MrcSettings settings,
      FilePlacement files,
      DirectoryPlacement directories,
      Set<DelegationSafetyRule> rules,
      Set<MultiClientLockArbiter.LockSafetyRule> lockRules) {
    static Setup withoutOsds(PartitionId id, int maxBatch, DirectoryPlacement directories) {
      return new Setup(
          id,
          mrcSettings(maxBatch, Duration.ofSeconds(30)),
          (inode, replicas) -> Result.ok(XLOCS),
          directories,
          EnumSet.allOf(DelegationSafetyRule.class),
          EnumSet.allOf(MultiClientLockArbiter.LockSafetyRule.class));
    }
  }

  final MetadataPartitionServer server;
  final PartitionServerIncarnation incarnation;

  /** The process has ended, so its timers no longer fire. */
  boolean isOver;

  private final SimEventLoop loop;

  /** Starts the only replica of a partition. */
  SimPartitionProcess(SimEventLoop loop, Setup setup, MetadataKeyValueReader records) {
    this(
        loop,
        setup,
        records,
        new PermanentLeadershipStub(),
        loop,
        new PartitionServerIncarnation(new MasterEpoch(1), loop.random.nextLong(), 0));
  }

  SimPartitionProcess(
      SimEventLoop loop,
      Setup setup,
      MetadataKeyValueReader records,
      PartitionLeadership leadership,
      Clock clock,
      PartitionServerIncarnation incarnation) {
    this.loop = loop;
    this.incarnation = incarnation;
    this.server =
        new MetadataPartitionServer(
            setup.id(),
            setup.settings(),
            records,
            setup.files(),
            setup.directories(),
            leadership,
            clock,
            incarnation,
            this,
            this,
            setup.rules(),
            setup.lockRules());
  }

  static MrcSettings mrcSettings(int maxBatch, Duration claimTimeout) {
    return new MrcSettings(
        maxBatch,
        10_000,
        2,
        Duration.ofSeconds(10),
        Duration.ofSeconds(3),
        Duration.ofSeconds(5),
        10,
        10,
        MetadataDurability.ALWAYS,
        Duration.ofSeconds(15),
        claimTimeout,
        ClientSessionTimeouts.DEFAULT);
  }

  /** Runs an action after a delay, unless the process has ended by then. */
  public final void after(Duration delay, Runnable action) {
    loop.after(
        delay,
        () -> {
          if (!isOver) {
            action.run();
          }
        });
  }

  @Override
  public void schedule(Duration pause, Runnable action) {
    after(pause, action);
  }

  @Override
  public final long nanos() {
    return loop.nanos();
  }

  @Override
  public final long random() {
    return loop.random.nextLong();
  }

  @Override
  public final <T> ActorRef<T> ignoreRef() {
    return SimActorRefs.to(message -> {});
  }

  @Override
  public DiskSpaceStatus diskSpace() {
    return DiskSpaceStatus.THERE;
  }

  @Override
  public void transactionLocksChanged() {}

  @Override
  public void discarded(List<PartitionMetadataReader.DeletedFile> files) {}

  @Override
  public void watch(ActorRef<SessionEvent> session) {}

  @Override
  public void unwatch(ActorRef<SessionEvent> session) {}

  @Override
  public void tellFile(long inode, FileCommand command) {}

  @Override
  public void askSyncedEnd(OsdId osd, long inode, Consumer<Result<SyncedSizeAndMtime>> answer) {
    throw new AssertionError("there is no OSD " + osd);
  }

  @Override
  public <T> void ask(
      int partition,
      Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
      Consumer<Result<T>> answer) {
    throw new AssertionError("there is no partition " + partition);
  }

  @Override
  public void forward(PartitionId other, VolumeCommand.Read read) {
    throw new AssertionError("there is no partition " + other);
  }

  @Override
  public CompletionStage<Result<List<Attributes>>> attributes(
      PartitionId other, List<Long> inodes) {
    throw new AssertionError("unexpected listing across partitions: " + other);
  }
}
