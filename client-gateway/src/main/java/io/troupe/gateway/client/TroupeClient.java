package io.troupe.gateway.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.access.Grant;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.stream.ObjectStreamClient;
import io.troupe.actors.stream.StreamSettings;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.backlog.BacklogDirectory;
import io.troupe.gateway.backlog.BacklogShelf;
import io.troupe.gateway.content.KeptMemory;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.io.AwakeClock;
import io.troupe.gateway.io.BatchingIo;
import io.troupe.gateway.io.BoundedIo;
import io.troupe.gateway.io.Guarded;
import io.troupe.gateway.io.HeldCapabilities;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.io.ShowingIo;
import io.troupe.gateway.io.StreamedIo;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.io.Whereabouts;
import io.troupe.gateway.journal.JournalDirectory;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.ports.MemberPort;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.session.Session;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client of a Troupe cluster: makes, lists and opens volumes. Asynchronous and thread-safe;
 * stages fail with an {@link FsException} that names the error and the thing.
 *
 * <p>It belongs to a node's process, or {@linkplain #connect connects} from outside without
 * becoming a member of the cluster. File content goes straight between this process and the OSDs.
 */
public final class TroupeClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TroupeClient.class);

  /** How long a close waits for the MRCs to end its sessions. */
  private static final Duration END_LIMIT = Duration.ofSeconds(3);

  /** What a file system was before its client began anew, until that has told what is open. */
  private record Former(VolumeFileSystem fs, ActorRef<SessionEvent> session) {}

  private final ActorSystem<?> system;
  private final Optional<Remote> outside;
  private final Optional<RemoteSessions> sessions;
  private final AwakeClock clock;
  private final ClusterPort cluster;
  private final TroupeAdmin admin;
  private final Duration reportInterval;
  private final ObjectStreamClient streams;
  private final Mrc mrc;
  private final Mrc relaxedMrc;
  private final Retry retry;
  private final StripedIo io;
  private final KeptMemory unsynced;
  private final HeldCapabilities capabilities;
  private volatile CompletableFuture<?> sessionsEnded = CompletableFuture.completedFuture(true);

  /** With a session each. */
  private final Map<VolumeFileSystem, ActorRef<SessionEvent>> open = new ConcurrentHashMap<>();

  private final List<Former> formers = new CopyOnWriteArrayList<>();
  private final Cancellable reporter;

  private TroupeClient(
      ActorSystem<?> system,
      Optional<Remote> outside,
      ClusterPort cluster,
      GatewaySettings settings) {
    Config config = system.settings().config();
    MetadataDurability durability = MetadataDurability.of(config.getConfig("troupe.mrc"));
    this.system = system;
    this.outside = outside;
    this.sessions = outside.map(o -> new RemoteSessions(system, o.links()));
    this.cluster = cluster;
    this.reportInterval = settings.reportInterval();
    this.streams = ObjectStreamClient.startBesideServers(StreamSettings.of(system));
    this.clock = outside.map(o -> o.links().clock()).orElseGet(AwakeClock::start);
    this.admin = new TroupeAdmin(cluster, config, clock, () -> {});
    Timer timer = Timer.of(system, clock);
    Retry withMrcs =
        new Retry(timer, settings.metadataTimeout(), settings.metadataTimeout(), settings.isHard());
    this.mrc = new Mrc(cluster, withMrcs, durability);
    this.relaxedMrc = Mrc.relaxed(cluster, withMrcs, durability, settings.staleness());
    this.retry =
        new Retry(timer, settings.contentTimeout(), settings.diskTimeout(), settings.isHard());
    ObjectIo streamed =
        new BatchingIo(
            new StreamedIo(cluster, streams),
            () -> cluster.view().protocol() >= Protocol.BULK_TRANSFERS,
            timer);
    this.capabilities = new HeldCapabilities(cluster, timer);
    this.io =
        new StripedIo(
            new BoundedIo(
                cluster.isLimited()
                    ? new ShowingIo(streamed, cluster, capabilities, timer)
                    : streamed,
                retry,
                whereabouts(cluster)));
    this.unsynced =
        new KeptMemory(
            Math.min(settings.unsyncedMemoryBytes(), Runtime.getRuntime().maxMemory() / 8),
            settings.contentTimeout(),
            timer);
    boolean started = false;
    try {
      this.reporter = startReporter(system);
      started = true;
    } finally {
      if (!started) {
        streams.close();
        clock.close();
      }
    }
  }

  private static Whereabouts whereabouts(ClusterPort cluster) {
    return file -> {
      CompletionStage<Result<FileDescription>> asked =
          cluster.askVolume(file.partition(), r -> new VolumeCommand.Describe(file.inode(), r));
      return asked.thenApply(
          result ->
              result instanceof Result.Ok<FileDescription>(FileDescription d)
                      && d.xlocs().isPresent()
                  ? Result.ok(d.xlocs().get())
                  : Result.failed(Errno.EAGAIN, "the MRC does not tell"));
    };
  }

  private Cancellable startReporter(ActorSystem<?> by) {
    return by.scheduler()
        .scheduleAtFixedRate(
            reportInterval,
            reportInterval,
            () -> Guarded.run("report", this::report),
            by.executionContext());
  }

  /** A client in the process of a node. Closing it leaves the node alone. */
  public static TroupeClient inProcess(ActorSystem<?> node, Entities entities) {
    return inProcess(node, entities, ConfigFactory.empty());
  }

  /**
   * The same with other settings.
   *
   * @param gateway keys of the section {@code troupe.gateway}
   */
  public static TroupeClient inProcess(ActorSystem<?> node, Entities entities, Config gateway) {
    GatewaySettings settings =
        GatewaySettings.of(
            gateway.withFallback(node.settings().config().getConfig("troupe.gateway")));
    return new TroupeClient(
        node,
        Optional.empty(),
        new MemberPort(
            entities,
            Registry.get(node),
            settings.metadataAttempt(),
            settings.requestTimeout(),
            settings.volumeTimeout()),
        settings);
  }

  /**
   * Connects from outside of the cluster, with the documented settings. What the program has in an
   * {@code application.conf} of its own, or in system properties, overrides them.
   *
   * @param address {@code host:port} of a node, or {@code host} for port 2551, with commas between
   *     several
   * @throws FsException EIO if no node admits this client within 10 s, or within {@code
   *     troupe.gateway.metadata-timeout} while a node listens but does not answer; EACCES if its
   *     key cannot be read or has expired
   * @throws IllegalStateException where the JVM lacks an option, which the message names
   */
  public static TroupeClient connect(String address) {
    return connect(address, Defaults.load());
  }

  /**
   * Connects from outside of the cluster. The address is where it begins: when that node goes, the
   * client uses others that it has heard of. While none answers, requests fail with EIO; when one
   * is back, they work again, and what is open stays open. Locks that other clients want are lost
   * after {@code troupe.mrc.lock-grace}, and their files then give EIO.
   *
   * @param address {@code host:port} of a node, or {@code host} for port 2551, with commas between
   *     several
   * @param config overrides the documented settings
   * @throws FsException EIO if no node admits this client within 10 s, or within {@code
   *     troupe.gateway.metadata-timeout} while a node listens but does not answer; EACCES if its
   *     key cannot be read or has expired
   * @throws IllegalArgumentException where a setting is out of its range
   * @throws IllegalStateException where the JVM lacks an option, which the message names
   */
  public static TroupeClient connect(String address, Config config) {
    JvmOptions.check();
    Config complete = Defaults.complete(config);
    GatewaySettings settings = GatewaySettings.of(complete.getConfig("troupe.gateway"));
    Remote outside = Remote.connect(address, complete, settings, true);
    boolean made = false;
    try {
      TroupeClient client =
          new TroupeClient(outside.system(), Optional.of(outside), outside.port(), settings);
      made = true;
      return client;
    } finally {
      if (!made) {
        outside.close();
      }
    }
  }

  private void report() {
    DirectoryView view = cluster.view();
    open.forEach(
        (fs, session) -> {
          boolean removed = isRemoved(view, fs.volume());
          if (fs.isDone() || removed) {
            if (removed && !fs.isDone()) {
              LOG.warn(
                  "volume={} event=removed effect=\"whoever uses it gets ESTALE\"", fs.volume());
            }
            open.remove(fs);
            fs.giveUp();
            if (!removed) {
              endSession(fs);
            }
            end(session);
          } else {
            fs.report();
          }
        });
    formers.removeIf(
        former -> {
          boolean over = former.fs().hasToldOpens();
          if (over) {
            end(former.session());
          }
          return over;
        });
    outside.ifPresent(o -> o.port().refresh());
    sessions.ifPresent(s -> s.tick(this::renewed));
  }

  /**
   * A node without durable sessions has given this client's sessions up: what is open is open for
   * new sessions. The old ones go when all MRCs know that.
   */
  private synchronized void renewed() {
    open.replaceAll(
        (fs, former) -> {
          ActorRef<SessionEvent> session = session(fs::heard);
          fs.continueAs(session);
          formers.add(new Former(fs, former));
          return session;
        });
  }

  private ActorRef<SessionEvent> session(Consumer<SessionEvent> client) {
    ActorRef<SessionEvent> session =
        system.systemActorOf(Session.create(client), "session-" + UUID.randomUUID(), Props.empty());
    sessions.ifPresent(s -> s.began(session));
    return session;
  }

  private static boolean isRemoved(DirectoryView view, VolumeId volume) {
    return !view.equals(DirectoryView.EMPTY)
        && view.volumes().stream().noneMatch(v -> v.id().equals(volume));
  }

  /**
   * Moves to the common pool: the stage completes on a thread of an actor or of a stream, and an
   * application may wait in what it does next.
   */
  static <T> CompletionStage<T> unwrap(CompletionStage<Result<T>> stage) {
    return stage.thenApplyAsync(Result::orThrow);
  }

  /** The administration calls of this client, on its connection; closing them has no effect. */
  public TroupeAdmin admin() {
    return admin;
  }

  /** Makes a volume; EEXIST where there is one of that name. */
  public CompletionStage<VolumeRecord> createVolume(String name, StripingPolicy striping) {
    return createVolume(name, new VolumePolicy(striping, 0755, 0, 0));
  }

  /**
   * Makes a volume with a root directory of the policy's owner and mode. Replica counts that the
   * policy does not set come from {@code troupe.volume}: by default 3 in a cluster with three or
   * more hosts, and otherwise 1.
   */
  public CompletionStage<VolumeRecord> createVolume(String name, VolumePolicy policy) {
    return admin.createVolume(name, policy, OptionalInt.empty(), 1);
  }

  /**
   * Makes a volume with one partition.
   *
   * @param metadataReplicas on how many MRCs its metadata are kept; it goes on while a majority of
   *     them is there. EINVAL where there are not so many
   */
  public CompletionStage<VolumeRecord> createVolume(
      String name, VolumePolicy policy, int metadataReplicas) {
    return createVolume(name, policy, metadataReplicas, 1);
  }

  /**
   * Makes a volume.
   *
   * @param metadataReplicas on how many MRCs each part of its metadata is kept
   * @param partitions over how many its directories are spread, 1..64; each may have another master
   */
  public CompletionStage<VolumeRecord> createVolume(
      String name, VolumePolicy policy, int metadataReplicas, int partitions) {
    return admin.createVolume(name, policy, metadataReplicas, partitions);
  }

  /**
   * Changes when a volume's metadata, and the content of its closed files, are on the disk. Done
   * when that is noted; mounts and clients go by it within some seconds. ENOENT where there is no
   * such volume, EAGAIN while a node runs an earlier version.
   */
  public CompletionStage<Done> changeDurability(String volume, MetadataDurability durability) {
    return admin.changeDurability(volume, durability);
  }

  /**
   * Has a volume keep an audit log from some seconds on, or no more; what it has stays. Otherwise
   * as {@link #changeDurability}.
   */
  public CompletionStage<Done> changeAudit(String volume, boolean isOn) {
    return admin.changeAudit(volume, isOn);
  }

  /** Removes a volume with everything in it; ENOENT where there is none. */
  public CompletionStage<Done> removeVolume(String name) {
    return admin.removeVolume(name);
  }

  /**
   * Removes a volume that is empty; ENOTEMPTY where it is not. Whoever has it mounted makes nothing
   * in it from the moment at which that was seen.
   */
  public CompletionStage<Done> removeEmptyVolume(String name) {
    CompletionStage<Result<Done>> retired =
        admin
            .freshView()
            .thenCompose(
                view ->
                    view.volume(name)
                        .map(v -> retire(v.partitionIds().getFirst()))
                        .orElseGet(
                            () ->
                                CompletableFuture.completedFuture(
                                    Result.failed(Errno.ENOENT, "no volume " + name))));
    return unwrap(retired).thenCompose(done -> removeVolume(name));
  }

  private CompletionStage<Result<Done>> retire(PartitionId root) {
    return mrc.once(root, VolumeCommand.Retire::new);
  }

  /**
   * Changes who keeps a partition of a volume, or who of them is its master. Done when that is
   * noted; then it is carried out, whatever fails meanwhile, and {@link #partitions} tells how far
   * it is. ENOENT where there is no such partition, EINVAL where the nodes cannot be, EAGAIN where
   * they cannot be now.
   *
   * @param partition number of the partition; 0 holds the root directory
   */
  public CompletionStage<Done> changePartition(
      String volume, int partition, PartitionChange change) {
    return admin.changePartition(volume, partition, change);
  }

  /**
   * How far the members of the partitions are that have a replicated log, as their masters said
   * lately; one without a master is not among them.
   */
  public CompletionStage<List<PartitionStatus>> partitions() {
    return admin.partitions();
  }

  /**
   * Changes which nodes keep the directory, or who of them serves it. Done when that is noted, as
   * {@link #changePartition}; {@link #keepers} tells how far it is. EINVAL where the nodes cannot
   * be, or where one node keeps the directory without a log; EAGAIN where they cannot be now.
   */
  public CompletionStage<Done> changeKeepers(PartitionChange change) {
    return admin.changeKeepers(change);
  }

  /**
   * Says that a node is lost for good: nobody waits any more for its part of deletions. ENOENT
   * where there is no such node, EBUSY where it is online.
   */
  public CompletionStage<Done> giveUpNode(NodeId node) {
    return admin.giveUpNode(node);
  }

  /**
   * Has an OSD hold nothing any more, or lets it hold something again. Done when that is noted:
   * {@link #status} and {@link #partitions} tell how far it is. Files with one copy stay where they
   * are. ENOENT where there is no such OSD, EAGAIN while a node runs an earlier version.
   *
   * @param drains whether it is to hold nothing
   */
  public CompletionStage<Done> drainOsd(NodeId node, boolean drains) {
    return admin.drainOsd(node, drains);
  }

  /** Which nodes keep the directory, and how far each of them is. */
  public CompletionStage<KeepersStatus> keepers() {
    return admin.keepers();
  }

  public CompletionStage<List<VolumeRecord>> volumes() {
    return admin.volumes();
  }

  /** All nodes and volumes as the DIR knows them now. */
  public CompletionStage<DirectoryView> status() {
    return admin.status();
  }

  /** Opens a volume by name, to be closed again; ENOENT where there is none. */
  public CompletionStage<TroupeVolume> openVolume(String name) {
    return openVolume(name, Consistency.STRICT);
  }

  /** The same, and says how new what is read has to be. */
  public CompletionStage<TroupeVolume> openVolume(String name, Consistency consistency) {
    return openFileSystem(name, consistency).thenApply(fs -> new TroupeVolume(name, fs));
  }

  /** The same as a file system of inodes, as the FUSE bridge serves it. */
  public CompletionStage<VolumeFileSystem> openFileSystem(String name) {
    return openFileSystem(name, Consistency.STRICT);
  }

  /** The same, and says how new what is read has to be. */
  public CompletionStage<VolumeFileSystem> openFileSystem(String name, Consistency consistency) {
    return admin
        .freshView()
        .thenComposeAsync(
            view ->
                view.volume(name)
                    .filter(v -> v.state() == VolumeRecord.State.ACTIVE)
                    .map(v -> CompletableFuture.completedFuture(fileSystem(v, consistency)))
                    .orElseGet(
                        () ->
                            CompletableFuture.failedFuture(
                                new FsException(Errno.ENOENT, noVolume(name)))));
  }

  private String noVolume(String name) {
    return "no volume "
        + name
        + cluster
            .grant()
            .flatMap(Grant::place)
            .map(p -> " for this key, which is for " + p.label())
            .orElse("");
  }

  /** For {@link VolumeFileSystem#keepBacklogsIn}: files in a local directory. */
  public BacklogShelf shelf(VolumeId volume, Path directory) {
    return new BacklogDirectory(
        directory,
        BacklogDirectory.idFor(volume, cluster.grant()),
        outside.map(o -> o.links().serializer()).orElseGet(() -> KryoSerializer.of(system)));
  }

  /** For {@link VolumeFileSystem#keepWritesIn}: files in a local directory. */
  public JournalStore journals(VolumeId volume, Path directory) {
    return new JournalDirectory(directory, BacklogDirectory.idFor(volume, cluster.grant()));
  }

  private synchronized VolumeFileSystem fileSystem(VolumeRecord v, Consistency consistency) {
    CompletableFuture<VolumeFileSystem> made = new CompletableFuture<>();
    ActorRef<SessionEvent> session =
        session(
            event -> {
              var unused = made.thenAccept(fs -> fs.heard(event));
            });
    Mrc asked = consistency == Consistency.RELAXED ? relaxedMrc : mrc;
    VolumeFileSystem fs =
        new VolumeFileSystem(
            v.id(), cluster, asked.of(v.id()), io, retry, session, Clock.systemUTC(), unsynced);
    fs.keepCapabilitiesIn(capabilities);
    if (outside.isEmpty()) {
      fs.hostedBy(new NodeProcess(Registry.get(system).self(), system.startTime()));
    }
    if (consistency == Consistency.STRICT) {
      fs.offerDelegations();
    }
    made.complete(fs);
    open.put(fs, session);
    return fs;
  }

  private synchronized void endSession(VolumeFileSystem fs) {
    sessionsEnded = CompletableFuture.allOf(sessionsEnded, fs.endSession().toCompletableFuture());
  }

  /** Stops the actor of a session. */
  private void end(ActorRef<SessionEvent> session) {
    sessions.ifPresent(s -> s.ended(session));
    Adapter.toClassic(session)
        .tell(PoisonPill.getInstance(), org.apache.pekko.actor.ActorRef.noSender());
  }

  /** Gives everything back; what was written and not flushed may be lost. */
  @Override
  public void close() {
    reporter.cancel();
    open.forEach(
        (fs, session) -> {
          fs.giveUp();
          endSession(fs);
          end(session);
        });
    var unused =
        sessionsEnded
            .handle((done, failure) -> true)
            .completeOnTimeout(false, END_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
            .join();
    formers.forEach(former -> end(former.session()));
    streams.close();
    unsynced.close();
    sessions.ifPresent(RemoteSessions::close);
    outside.ifPresent(Remote::close);
    clock.close();
  }
}
