package io.troupe.osd.cache;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.cache.CacheLocator;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.osd.store.ObjectStore;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.ObjectStreamClient;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** The actor that runs an OSD's {@link ObjectCache}. */
public final class ObjectCacheActor {
  /**
   * The free space that the cache leaves for data, which exceeds what clients write between two
   * ticks. At most a tenth of the disk.
   */
  private static final long MAX_HEADROOM_BYTES = 4L << 30;

  /** Limits the index to an eighth of the heap. */
  private static final int HEAP_BYTES_PER_ENTRY = 8 * 320;

  /**
   * Generous, because a fetch may queue behind others on a slow link. The object stream detects a
   * dead node much sooner.
   */
  private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(30);

  private static final long LOCATOR_MAX_AGE_NANOS = Duration.ofSeconds(1).toNanos();

  private sealed interface Command {
    record Request(ObjectRequest carrier, CacheRequest request, ObjectResponder responder)
        implements Command {}

    record Open(List<CachedObject> stored, long limitBytes) implements Command {}

    record Tick(long limitBytes) implements Command {}

    /** A transfer or a disk operation has ended. */
    record Resume(Runnable continuation) implements Command {}
  }

  /**
   * The disk of a cache.
   *
   * @param store shares the disk, and takes precedence
   * @param threads may block on the disk
   */
  public record Storage(Path directory, long sizeBytes, ObjectStore store, Executor threads) {}

  private final Storage storage;
  private final CacheDirectory directory;
  private final CacheCounters counters;
  private final ActorRef<Command> actor;

  /**
   * Starts the actor, and reads the cache's directory in the background.
   *
   * @param streams not shared with replication, whose requests must not queue behind fetches
   */
  public ObjectCacheActor(
      ActorSystem<?> system,
      Storage storage,
      Entities entities,
      ObjectStreamClient streams,
      CacheCounters counters) {
    this.storage = storage;
    this.directory = new CacheDirectory(storage.directory(), storage.threads());
    this.counters = counters;
    this.actor =
        system.systemActorOf(
            Behaviors.<Command>setup(
                context ->
                    running(
                        new NodeEnvironment(
                            context.getSelf(), ClusterViewCache.get(system), entities, streams))),
            "osd-cache",
            Props.empty());
    Thread.ofPlatform()
        .name("cache-scan")
        .daemon()
        .start(
            () -> {
              actor.tell(new Command.Open(directory.scan(), limitBytes()));
              scheduleTick(system);
            });
  }

  /** Deletes the objects of a cache that was switched off, in the background. */
  public static void deleteLeftovers(Path root) {
    if (Files.isDirectory(root)) {
      CacheDirectory leftovers = new CacheDirectory(root, Runnable::run);
      Thread.ofPlatform()
          .name("cache-delete")
          .daemon()
          .start(() -> leftovers.scan().forEach(leftovers::delete));
    }
  }

  private Behavior<Command> running(CacheEnvironment environment) {
    ObjectCache cache =
        new ObjectCache(
            directory,
            environment,
            (int)
                Math.min(
                    Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_ENTRY),
            counters,
            EnumSet.allOf(CacheSafetyRule.class));
    return Behaviors.supervise(
            Behaviors.<Command>receiveMessage(
                command -> {
                  switch (command) {
                    case Command.Request r -> cache.handle(r.carrier(), r.request(), r.responder());
                    case Command.Open open -> cache.open(open.stored(), open.limitBytes());
                    case Command.Tick tick -> cache.tick(tick.limitBytes());
                    case Command.Resume resume -> resume.continuation().run();
                  }
                  return Behaviors.same();
                }))
        .onFailure(SupervisorStrategy.resume());
  }

  private void scheduleTick(ActorSystem<?> system) {
    var unused =
        system
            .scheduler()
            .scheduleWithFixedDelay(
                ObjectCache.TICK,
                ObjectCache.TICK,
                () -> actor.tell(new Command.Tick(limitBytes())),
                system.dispatchers().lookup(DispatcherSelector.blocking()));
  }

  /** Returns the space that the cache may take now. Blocks. */
  private long limitBytes() {
    try {
      long headroom = Math.min(MAX_HEADROOM_BYTES, storage.store().capacityBytes() / 10);
      return Math.clamp(
          directory.usedBytes() + storage.store().freeBytes() - headroom, 0, storage.sizeBytes());
    } catch (IOException e) {
      return Math.min(
          directory.usedBytes(), storage.sizeBytes()); // the heartbeat reports a failing disk
    }
  }

  /** Returns the disk space that the cache gives up when data needs it. */
  public long usedBytes() {
    return directory.usedBytes();
  }

  /**
   * Passes on a request whose sender may read the file. The senders' flow control windows bound the
   * mailbox.
   */
  public void tell(ObjectRequest carrier, CacheRequest request, ObjectResponder responder) {
    actor.tell(new Command.Request(carrier, request, responder));
  }

  /** Confined to the actor, except for {@link #execute}. */
  private static final class NodeEnvironment implements CacheEnvironment {
    private final ActorRef<Command> actor;
    private final ClusterViewCache cluster;
    private final Entities entities;
    private final ObjectStreamClient streams;
    private CacheLocator locator = CacheLocator.NONE;
    private long locatedNanos = System.nanoTime() - LOCATOR_MAX_AGE_NANOS;

    NodeEnvironment(
        ActorRef<Command> actor,
        ClusterViewCache cluster,
        Entities entities,
        ObjectStreamClient streams) {
      this.actor = actor;
      this.cluster = cluster;
      this.entities = entities;
      this.streams = streams;
    }

    @Override
    public NodeId self() {
      return cluster.self();
    }

    @Override
    public CacheLocator locator() {
      if (nanos() - locatedNanos >= LOCATOR_MAX_AGE_NANOS) {
        locatedNanos = nanos();
        locator = CacheLocator.of(cluster.view(), cluster.topology());
      }
      return locator;
    }

    @Override
    public Optional<NodeId> masterOf(OsdId store) {
      return entities.nodeOf(store);
    }

    @Override
    public boolean isDecommissioned(OsdId store) {
      return cluster
          .view()
          .service(store.store().node())
          .filter(s -> s.record().isGivenUp())
          .isPresent();
    }

    @Override
    public CompletionStage<Result<ObjectIoResult>> transfer(
        NodeId node, ObjectRequest request, MemorySegment memory) {
      return cluster
          .view()
          .service(node)
          .filter(RegisteredNode::online)
          .flatMap(s -> s.record().stream())
          .map(endpoint -> streams.transfer(endpoint, request, memory, TRANSFER_TIMEOUT))
          .orElseGet(
              () -> AsyncResultCombinators.failed(Errno.ETIMEDOUT, "OSD " + node + " is offline"));
    }

    @Override
    public void execute(Runnable action) {
      actor.tell(new Command.Resume(action));
    }

    @Override
    public long nanos() {
      return System.nanoTime();
    }

    @Override
    public long millis() {
      return System.currentTimeMillis();
    }
  }
}
