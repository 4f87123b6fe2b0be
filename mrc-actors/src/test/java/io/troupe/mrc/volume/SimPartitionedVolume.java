package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.journal.MetadataBatchEvent;
import io.troupe.mrc.journal.SyncedMetadataBatchEvent;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.HashedDirectoryPlacement;
import io.troupe.testkit.SimEventLoop;
import io.troupe.testkit.SimNetworkLink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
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
  private static final VolumePolicy POLICY =
      new VolumePolicy(STRIPING, 0777, 0, 0).with(MetadataDurability.INTERVAL);
  private static final SimNetworkLink.Profile FAULTS =
      new SimNetworkLink.Profile(2, 5, 30, 1_000, 20);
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
  private final SimNetworkLink network;
  private final DirectoryPlacement placement;
  private int protocol;
  private VolumePolicy policy = POLICY;
  private long names;

  SimPartitionedVolume(Random random, int partitions, int protocol) {
    this.random = random;
    this.events = new SimEventLoop(random);
    this.network = new SimNetworkLink(events);
    network.setProfile(FAULTS.withoutFaults());
    this.protocol = protocol;
    this.placement = new HashedDirectoryPlacement(partitions, 1);
    IntStream.range(0, partitions).forEach(number -> nodes.add(new Node(number)));
  }

  void upgrade() {
    protocol = ProtocolVersions.NEWEST;
    nodes.forEach(node -> node.process.server.applyPolicy(policy, protocol));
  }

  void enable(VolumeFeature feature) {
    policy = policy.with(feature, true);
    upgrade();
  }

  /** Tells all partitions of the added ones. A restarted partition has the initial view again. */
  void publishView(long spreadAbove) {
    nodes.forEach(node -> node.process.server.applyPartitions(nodes.size(), policy, spreadAbove));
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

  Name lastName() {
    return Name.of("n" + names);
  }

  <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  Node node(long inode) {
    return nodes.get(PartitionId.numberOf(inode));
  }

  long now() {
    return events.millis();
  }

  void after(long millis, Runnable action) {
    events.after(Duration.ofMillis(millis), action);
  }

  void runUntil(BooleanSupplier isOver) {
    for (int steps = 0; !isOver.getAsBoolean(); steps++) {
      assertThat(steps).as("it gets on").isLessThan(MAX_STEPS);
      if (!events.step()) {
        events.advance(Duration.ofSeconds(1));
      }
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

    VolumeCommand.Asked asked =
        command.apply(
            SimActorRefs.to((Result<T> result) -> network.send(() -> first.complete(result))));
    if (!drops.test(asked) || faultsEnd == 0) {
      network.send(() -> node(inode).process.server.handle(asked));
    }
    after(200, () -> first.complete(Result.failed(Errno.EAGAIN)));
  }

  /** Starts network faults and power losses, which end after that time. */
  void injectFaultsFor(long millis) {
    faultsEnd = now() + millis;
    network.setProfile(FAULTS);
    after(millis, network::makeReliable);
    schedulePowerLoss();
  }

  private void schedulePowerLoss() {
    if (now() < faultsEnd) {
      after(
          random.nextInt(600),
          () -> {
            any(nodes).losePower();
            schedulePowerLoss();
          });
    }
  }

  final class Node {
    final PartitionId id;
    final SimMetadataDisk disk = new SimMetadataDisk();
    MrcProcess process;

    Node(int number) {
      id = new PartitionId(VOLUME, number);
      process = new MrcProcess(this);
      if (number < placement.partitions()) {
        process.server.handle(new VolumeCommand.Initialize(POLICY, process.ignoreRef()));
      }
    }

    NamespaceReader namespace() {
      return new NamespaceReader(id, disk.records);
    }

    /** Rolls back to a random earlier state that includes all synced commits. */
    void losePower() {
      process.isOver = true;
      disk.losePower(random.nextInt(disk.unsyncedBatches() + 1));
      process = new MrcProcess(this);
    }
  }

  final class MrcProcess extends SimPartitionProcess {
    private final Node node;

    MrcProcess(Node node) {
      super(events, Setup.withoutOsds(node.id, 256, placement), node.disk.records);
      this.node = node;
      server.applyPolicy(policy, protocol);
      server.batches().recovered(0);
    }

    @Override
    public void commit(MetadataBatchEvent event) {
      schedule(
          Duration.ofMillis(1 + random.nextInt(3)),
          () -> {
            node.disk.append(
                event.changes(),
                faultsEnd == 0 || (event instanceof SyncedMetadataBatchEvent && syncs));
            invariant.run();
            server.batches().committed();
          });
    }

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
  }
}
