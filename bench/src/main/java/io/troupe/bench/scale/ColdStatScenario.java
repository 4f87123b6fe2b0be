package io.troupe.bench.scale;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import io.troupe.lsm.pekko.LsmPluginConfig;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.volume.MrcSettings;
import io.troupe.mrc.volume.VolumeEntity;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ShardedEntityTypes;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;

/**
 * Stats inodes that are in no cache, through a real Volume entity and LSM store, in real time. One
 * entity creates the inodes, and a second one serves a checkpoint of them from a {@link
 * SlowReadDisk}.
 */
final class ColdStatScenario {
  private static final Duration DELAY = Duration.ofMillis(20);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int CALLERS = 32;
  private static final int STATS_PER_CALLER = 30;

  /** These stats load the filters and index blocks, and start the threads. */
  private static final int WARM_UP = 4 * CALLERS;

  /** More inodes than a block holds, so that each stat needs its own. */
  private static final int STRIDE = 80;

  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(1, 1)), 0);

  private final ActorSystem<?> system;
  private final Entities entities;

  private ColdStatScenario(ActorSystem<ShardingEnvelope<LeaseCommand>> leases) {
    this.system = leases;
    this.entities =
        Entities.over(leases, new NodeId(new UUID(1, 2)), Map.of(ShardedEntityTypes.LEASE, leases));
  }

  static Map<String, Double> measure() throws IOException {
    Path directory = Files.createTempDirectory("troupe-cold-stats");
    ActorSystem<ShardingEnvelope<LeaseCommand>> system =
        ActorSystem.create(
            Behaviors.receiveMessage(ColdStatScenario::grant),
            "cold-stats",
            ConfigFactory.parseString("pekko.actor.provider = local, pekko.loglevel = WARNING")
                .withFallback(LsmPluginConfig.forDirectory(directory.resolve("live")))
                .withFallback(ConfigFactory.load()));
    try {
      return new ColdStatScenario(system).run(directory.resolve("cold"));
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  private static Behavior<ShardingEnvelope<LeaseCommand>> grant(
      ShardingEnvelope<LeaseCommand> envelope) {
    if (envelope.message() instanceof LeaseCommand.Acquire a) {
      a.replyTo()
          .tell(new LeaseReply.Granted(a.cell(), new MasterEpoch(1), Instant.now().plus(TIMEOUT)));
    }
    return Behaviors.same();
  }

  private Map<String, Double> run(Path checkpoint) throws IOException {
    Store live = LsmStores.get(system).store();
    Queue<Long> inodes = populate(start("writer", live));
    live.checkpoint(checkpoint);
    try (Store cold =
        Store.open(
            new SlowReadDisk(LocalDirectoryDisk.in(checkpoint), DELAY), StoreOptions.defaults())) {
      ActorRef<VolumeCommand> volume = start("reader", cold);
      double unused = statsPerSecond(volume, inodes, CALLERS, WARM_UP / CALLERS);
      double one = statsPerSecond(volume, inodes, 1, STATS_PER_CALLER);
      double many = statsPerSecond(volume, inodes, CALLERS, STATS_PER_CALLER);
      volume.tell(new VolumeEntity.Stop());
      Map<String, Double> figures = new LinkedHashMap<>();
      figures.put("cold stats per second by one caller", one);
      figures.put("cold stats by 32 callers / by one", many / one);
      return figures;
    }
  }

  private ActorRef<VolumeCommand> start(String name, Store store) {
    return system.systemActorOf(
        VolumeEntity.create(
            PARTITION,
            MrcSettings.of(system.settings().config().getConfig("troupe")),
            entities,
            store,
            DirectoryPlacement.WITH_PARENT,
            new GroupLeadershipTerm(() -> ReplicationGroup.SOLE, Clock.systemUTC()),
            Clock.systemUTC()),
        name,
        DispatcherSelector.fromConfig("troupe.dispatchers.metadata"));
  }

  /** Creates FIFOs, which need no OSD, and returns one of each stride in random order. */
  private Queue<Long> populate(ActorRef<VolumeCommand> volume) {
    VolumePolicy policy =
        new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0).with(MetadataDurability.ALWAYS);
    this.<Done>ask(volume, r -> new VolumeCommand.Initialize(policy, r)).join();
    List<Long> inodes = new ArrayList<>();
    for (int i = 1; inodes.size() < WARM_UP + (CALLERS + 1) * STATS_PER_CALLER; i++) {
      Name name = Name.of("f" + i);
      Function<ActorRef<Result<Attributes>>, VolumeCommand> make =
          r ->
              new VolumeCommand.MakeNode(
                  FileId.ROOT_INODE, name, FileType.FIFO.bits(), 0, Caller.ROOT, r);
      if (i % STRIDE == 0) {
        inodes.add(ask(volume, make).join().inode());
      } else {
        volume.tell(make.apply(system.ignoreRef()));
      }
    }
    volume.tell(new VolumeEntity.Stop());
    Collections.shuffle(inodes, new Random(1));
    return new ArrayDeque<>(inodes);
  }

  private double statsPerSecond(
      ActorRef<VolumeCommand> volume, Queue<Long> inodes, int callers, int each) {
    long start = System.nanoTime();
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (int caller = 0; caller < callers; caller++) {
      CompletableFuture<?> last = CompletableFuture.completedFuture(Done.DONE);
      for (int i = 0; i < each; i++) {
        long inode = inodes.remove();
        last =
            last.thenCompose(
                previous ->
                    this.<Attributes>ask(volume, r -> new VolumeCommand.GetAttributes(inode, r)));
      }
      all.add(last);
    }
    all.forEach(CompletableFuture::join);
    return 1e9 * callers * each / (System.nanoTime() - start);
  }

  private <T> CompletableFuture<T> ask(
      ActorRef<VolumeCommand> volume, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return AskPattern.<VolumeCommand, Result<T>>ask(
            volume, command::apply, TIMEOUT, system.scheduler())
        .thenApply(Result::orThrow)
        .toCompletableFuture();
  }
}
