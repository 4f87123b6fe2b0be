package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.SyncedEnd;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.PartitionTableReader;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.HashedDirectoryPlacement;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;

/** Real partitions of one volume on simulated time, with lost messages and power failures. */
final class SimPartitionedVolume {
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 7));
  private static final StripingPolicy STRIPING = new StripingPolicy(4096, 1);
  static final XLocSet XLOCS =
      new XLocSet(1, List.of(new ReplicaLocation(STRIPING, List.of(new OsdId(new UUID(9, 9))))));
  private static final MrcSettings SETTINGS =
      new MrcSettings(
          256,
          10_000,
          100,
          2,
          Duration.ofSeconds(10),
          Duration.ofSeconds(3),
          Duration.ofSeconds(5),
          10,
          10);
  private static final VolumePolicy POLICY =
      new VolumePolicy(STRIPING, 0777, 0, 0).with(MetadataDurability.INTERVAL);
  private static final int MAX_STEPS = 2_000_000;


  final List<Node> nodes = new ArrayList<>();

  /** Faults happen until this time. While it is 0, every commit is durable. */
  long faultsEnd;

  boolean syncs = true;
  Predicate<VolumeCommand.Asked> drops = asked -> false;

  /** Checked after each commit. */
  Runnable invariant = () -> {};

  private final Random random;
  private final SimEventLoop events;
  private final DirectoryPlacement placement;
  private int protocol;
  private VolumePolicy policy = POLICY;
  private long names;

  SimPartitionedVolume(Random random, int partitions, int protocol) {
    this.random = random;
 this.events = new SimEventLoop(random);
    this.protocol = protocol;
    this.placement = new HashedDirectoryPlacement(partitions, 1);
    IntStream.range(0, partitions).forEach(number -> nodes.add(new Node(number)));
  }

  void upgrade() {
    protocol = Protocol.NEWEST;
    nodes.forEach(node -> node.process.server.applyPolicy(policy, protocol));
  }

  void enable(VolumeFeature feature) {
    policy = policy.with(feature, true);
    upgrade();
  }

  void runFor(long millis) {
    long end = now() + millis;
    after(millis, () -> {});
    runUntil(() -> now() >= end);
  }

  long directoryIn(int partition) {
    while (true) {
      long made =
          this.<Attributes>askAndWait(
                  0,
                  r ->
                      new VolumeCommand.MakeDirectory(
                          FileId.ROOT_INODE, name(), 0777, Caller.ROOT, r))
              .orThrow()
              .inode();
      if (PartitionId.numberOf(made) == partition) {
        return made;
      }
    }
  }

  long file(long directory, Name name) {
    return this.<Attributes>askAndWait(
            directory,
            r ->
                new VolumeCommand.MakeNode(
                    directory, name, FileType.REGULAR.bits(), 0, Caller.ROOT, r))
        .orThrow()
        .inode();
  }

  Result<Attributes> link(long file, long directory, Name name) {
    return askAndWait(directory, r -> new VolumeCommand.Link(file, directory, name, r));
  }

  void unlink(long directory, Name name) {
    this.<Done>askAndWait(directory, r -> new VolumeCommand.Unlink(directory, name, r)).orThrow();
  }

  Name name() {
    return Name.of("n" + ++names);
  }

  <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  Node node(long inode) {
    return nodes.get(PartitionId.numberOf(inode));
  }

  private boolean chance(double probability) {
    return now() < faultsEnd && random.nextDouble() < probability;
  }

long now() { return events.millis(); }

void after(long millis, Runnable action) { events.after(Duration.ofMillis(millis), action); }

  void runUntil(BooleanSupplier isOver) {
    for (int steps = 0; !isOver.getAsBoolean(); steps++) {
      assertThat(steps).as("it gets on").isLessThan(MAX_STEPS);
      if (!events.step()) { events.advance(Duration.ofSeconds(1)); }
    }
  }

  /** Sends a request directly, without network faults, and runs until the reply. */
  <T> Result<T> askAndWait(long inode, Function<ActorRef<Result<T>>, VolumeCommand.Asked> command) {
    List<Result<T>> answers = new ArrayList<>();
    node(inode).process.server.handle(command.apply(SimActorRefs.to(answers::add)));
    runUntil(() -> !answers.isEmpty());
    return answers.getFirst();
  }

  <T> void ask(
      long inode,
      Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
      Consumer<Result<T>> answer) {
    CompletableFuture<Result<T>> first = new CompletableFuture<>();
    var unused = first.thenAccept(result -> after(0, () -> answer.accept(result)));
    for (int copies = chance(0.1) ? 2 : 1; copies > 0; copies--) {
      VolumeCommand.Asked asked =
          command.apply(SimActorRefs.to((Result<T> result) -> send(() -> first.complete(result))));
      if (!drops.test(asked) || faultsEnd == 0) {
        send(() -> node(inode).process.server.handle(asked));
      }
    }
    after(200, () -> first.complete(Result.failed(Errno.EAGAIN)));
  }

  private void send(Runnable arrival) {
    if (!chance(0.03)) {
      after(chance(0.03) ? random.nextInt(1_000) : 1 + random.nextInt(4), arrival);
    }
  }

  void faults() {
    if (now() < faultsEnd) {
      after(
          random.nextInt(600),
          () -> {
            any(nodes).losePower();
            faults();
          });
    }
  }

  final class Node {
    final PartitionId id;
    final List<List<RecordChange>> log = new ArrayList<>();
    InMemoryMetadataRecords records = new InMemoryMetadataRecords();
    int synced;
    MrcProcess process;

    Node(int number) {
      id = new PartitionId(VOLUME, number);
      process = new MrcProcess(this);
      process.server.handle(new VolumeCommand.Initialize(POLICY, process.ignoreRef()));
    }

    NamespaceReader namespace() {
      return new NamespaceReader(id, records);
    }

    /** Rolls back to a random earlier state that includes all synced commits. */
    void losePower() {
      process.isOver = true;
      log.subList(synced + random.nextInt(log.size() - synced + 1), log.size()).clear();
      synced = log.size();
      records = new InMemoryMetadataRecords();
      log.forEach(records::commit);
      process = new MrcProcess(this);
    }
  }

  final class MrcProcess implements PartitionContext, ChangeBatcher.CommitSink {
    final Incarnation incarnation = new Incarnation(new Epoch(1), random.nextLong());
    final PartitionServer server;
    private final Node node;
    boolean isOver;

    MrcProcess(Node node) {
      this.node = node;
      server =
          new PartitionServer(
              node.id,
              SETTINGS,
              node.records,
              (inode, replicas) -> Result.ok(XLOCS),
              placement,
              new PermanentLeadershipStub(),
              events, incarnation,
              this,
              this);
      server.applyPolicy(policy, protocol);
      server.batches().recovered(0);
    }

    @Override
    public void commit(VolumeEvent event) {
      schedule(
          Duration.ofMillis(1 + random.nextInt(3)),
          () -> {
            node.records.commit(event.changes());
            node.log.add(event.changes());
            if (faultsEnd == 0 || (event instanceof VolumeCommitted && syncs)) {
              node.synced = node.log.size();
            }
            invariant.run();
            server.batches().committed();
          });
    }

    @Override
    public DiskSpaceStatus diskSpace() {
      return DiskSpaceStatus.THERE;
    }

    @Override
    public void transactionLocksChanged() {}

    @Override
    public void discarded(List<PartitionTableReader.DeletedFile> files) {}

    @Override
    public <T> void ask(
        int partition,
        Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
        Consumer<Result<T>> answer) {
      SimPartitionedVolume.this.ask(
          (long) partition << PartitionId.INODE_BITS,
          command,
          result -> schedule(Duration.ZERO, () -> answer.accept(result)));
    }

    @Override
    public void forward(PartitionId other, VolumeCommand.Read read) {
      nodes.get(other.number()).process.server.handle(read);
    }

    @Override
    public CompletionStage<Result<List<Attributes>>> attributes(
        PartitionId other, List<Long> inodes) {
      throw new AssertionError("nobody lists anything");
    }

    @Override
    public long nanos() {
      return now() * 1_000_000;
    }

    @Override
    public void schedule(Duration pause, Runnable action) {
      after(
          pause.toMillis(),
          () -> {
            if (!isOver) {
              action.run();
            }
          });
    }

    @Override
    public void askSyncedEnd(OsdId osd, long inode, Consumer<Result<SyncedEnd>> answer) {
      throw new AssertionError("no client sets a size mark");
    }

    @Override
    public long random() {
      return random.nextLong();
    }

    @Override
    public void watch(ActorRef<SessionEvent> session) {}

    @Override
    public void unwatch(ActorRef<SessionEvent> session) {}

    @Override
    public void tellFile(long inode, FileCommand command) {}

    @Override
    public <T> CompletionStage<Result<T>> askFile(
        long inode, Function<ActorRef<Result<T>>, FileCommand> command) {
      throw new AssertionError("nobody opens file " + inode);
    }

    @Override
    public <T> ActorRef<T> ignoreRef() {
      return SimActorRefs.to(message -> {});
    }
  }
}
