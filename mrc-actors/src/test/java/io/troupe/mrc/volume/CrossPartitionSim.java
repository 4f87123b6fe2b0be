package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.testkit.SimEventLoop;
import io.troupe.testkit.SimNetworkLink;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Simulates clients that change one directory tree across several partitions, with lost, duplicated
 * and delayed messages and crashing partitions. Each applied change stores its outcome in the same
 * commit, and a {@link DirectoryTreeModel} must accept the changes in the order of those commits.
 */
final class CrossPartitionSim implements DirectoryPlacement {

  private static final int CLIENTS = 4;
  private static final int REPLY_TIMEOUT_MILLIS = 60;

  /**
   * The length of a run.
   *
   * @param operations of each client
   * @param maxFaultPauseMillis between two chances of a crash or a disk fault
   */
  record Workload(
      int operations,
      int faultsEnd,
      int maxFaultPauseMillis,
      Set<SnapshotSafetyRule> snapshotRules) {
    Workload(int faultsEnd) {
      this(14, faultsEnd, 500, EnumSet.allOf(SnapshotSafetyRule.class));
    }
  }

  final Workload workload;

  /** Receives the model after each applied change. */
  Consumer<DirectoryTreeModel> observer = tree -> {};

  /** The time until which messages are lost, partitions crash and disks fill up. */
  private final int faultsEnd;

  /** The longest that a request waits for a batch, and then for other partitions. */
  static final int MAX_WAIT_MILLIS = 5_000;

  private static final int END = 200_000;
  private static final List<Name> NAMES = List.of(Name.of("a"), Name.of("b"), Name.of("c"));

  /** An applied operation and its client. */
  private record Step(long at, SimNamespaceChange op, int client) {}

  final Random random;
  final TwoPhaseCommitMutant mutant;

  /** In some runs clients make a few directories, and then only move them. */
  private final boolean movesDirectories;

  private final int partitionCount;

  final List<SimTransactionPartition> partitions = new ArrayList<>();
  final SimEventLoop events;
  private final SimNetworkLink network;
  private final Map<OperationId, SimNamespaceChange> requested = new HashMap<>();
  private final Set<OperationId> applied = new HashSet<>();

  /** The inode that each applied operation created or linked. */
  private final Map<OperationId, Long> resultInodes = new HashMap<>();

  /** The deadlines of the operations that have one, in epoch milliseconds. */
  private final Map<OperationId, Long> deadlines = new HashMap<>();

  /** The valid replies for pending operations that end without a change. */
  private final Map<OperationId, PossibleNoOpReplies> unchanged = new HashMap<>();

  /** The replies without effect that were valid at some moment since the request. */
  private static final class PossibleNoOpReplies {
    private final long since;
    private boolean hadNothingToDo;
    private final Set<Errno> refusals = EnumSet.noneOf(Errno.class);

    PossibleNoOpReplies(long since) {
      this.since = since;
    }
  }

  /** The last time that a disk reported being full. */
  private long lastFull = -1;

  private final DirectoryTreeModel model = new DirectoryTreeModel();
  private final List<Step> trace = new ArrayList<>();

  /** The inodes that clients know, weighted towards directories. */
  private final List<Long> known = new ArrayList<>(List.of(FileId.ROOT_INODE));

  private int busyClients = CLIENTS;

  /** Each client's pending operation, with the reason for its last retry. */
  private final Map<Integer, String> waiting = new TreeMap<>();

  CrossPartitionSim(long seed, TwoPhaseCommitMutant mutant) {
    this(seed, mutant, new Workload(3_000));
  }

  /** Creates a simulation without random faults. */
  CrossPartitionSim() {
    this(1, TwoPhaseCommitMutant.NONE, new Workload(0));
    network.makeReliable();
  }

  CrossPartitionSim(long seed, TwoPhaseCommitMutant mutant, Workload workload) {
    this.workload = workload;
    this.faultsEnd = workload.faultsEnd();
    this.random = new Random(seed);
    this.events = new SimEventLoop(random);
    this.network = new SimNetworkLink(events);
    network.setProfile(new SimNetworkLink.Profile(3, 5, 20, 2_500, 20));
    after(faultsEnd, network::makeReliable);
    this.mutant = mutant;
    this.movesDirectories = random.nextInt(3) == 0;
    this.partitionCount = 2 + random.nextInt(3);
    for (int i = 0; i < partitionCount; i++) {
      partitions.add(new SimTransactionPartition(this, i));
    }
    partitions.forEach(p -> p.process.tick());
  }

  long now() {
    return events.nanos() / 1_000_000;
  }

  /** Records that a disk has reported being full. */
  void full() {
    lastFull = now();
  }

  boolean chance(double probability) {
    return now() < faultsEnd && random.nextDouble() < probability;
  }

  void after(int millis, Runnable action) {
    events.after(Duration.ofMillis(millis), action);
  }

  @Override
  public int partitions() {
    return partitionCount;
  }

  @Override
  public int place(int depth, long parent, Name name) {
    return Math.floorMod(Long.hashCode(parent) * 31 + name.hashCode(), partitions.size());
  }

  // ---- messages

  /** Sends a request to a partition. The callback runs once, with EAGAIN on a timeout. */
  <T> void ask(
      int partition,
      Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
      Consumer<Result<T>> answer) {
    CompletableFuture<Result<T>> first = new CompletableFuture<>();
    var unused = first.thenAccept(result -> after(0, () -> answer.accept(result)));
    send(
        partition,
        command.apply(SimActorRefs.to(result -> network.send(() -> first.complete(result)))));
    after(REPLY_TIMEOUT_MILLIS, () -> first.complete(Result.failed(Errno.EAGAIN)));
  }

  /** Sends a command without waiting for its reply, which may go to a third party. */
  void send(int partition, VolumeCommand.Asked command) {
    SimTransactionPartition to = partitions.get(partition);

    // A client's attempt never arrives twice, because it says whether it is the first.
    network.send(
        !(command instanceof VolumeCommand.Once),
        () -> {
          if (to.up) {
            mutant.deliver(to, command, chance(0.3));
          }
        });
  }

  // ---- applied changes

  void commit(SimTransactionPartition partition, CommitOrderRecorder.Batch batch) {
    batch.outcomes().forEach(this::applied);
    partition.records.commit(batch.changes());
    if (mutant == TwoPhaseCommitMutant.HOLDS_NOTHING) {
      partition.records.table(MetadataTableId.HOLD).clear();
    }
    if (mutant == TwoPhaseCommitMutant.FORGETS_REFUSALS) {
      partition
          .records
          .table(MetadataTableId.OUTCOME)
          .values()
          .removeIf(o -> InMemoryMetadataRecords.outcome(o).reply() instanceof Result.Failed<?>);
    }
    if (mutant == TwoPhaseCommitMutant.DECIDES_FROM_MEMORY) {
      partition.records.table(MetadataTableId.DECISION).clear();
    }
  }

  private void applied(OperationId id, long inode) {
    SimNamespaceChange op = Objects.requireNonNull(requested.get(id));
    trace.add(new Step(now(), op, id.place()));
    assertThat(applied.add(id)).as("carried out once: %s", op).isTrue();
    assertThat(model.apply(op, inode)).as("possible: %s", op).isEmpty();
    if (inode != 0) {
      resultInodes.put(id, inode);
    }
    unchanged.remove(id);
    unchanged.forEach(this::updatePossibleReplies);
    observer.accept(model);
  }

  /** Checks that a change is decided before its deadline. */
  void decided(OperationId id) {
    assertThat(events.millis())
        .as("decided in time: %s", requested.get(id))
        .isLessThanOrEqualTo(deadlines.getOrDefault(id, Long.MAX_VALUE));
  }

  private void updatePossibleReplies(OperationId id, PossibleNoOpReplies u) {
    SimNamespaceChange op = Objects.requireNonNull(requested.get(id));
    u.hadNothingToDo |= model.isNoOp(op);
    model.wouldFail(op).ifPresent(u.refusals::add);
  }

  /** Checks that a reply without effect was true at some moment during the request. */
  private void checkNoOpReply(OperationId id, SimNamespaceChange op, Result<Long> result) {
    PossibleNoOpReplies u = Objects.requireNonNull(unchanged.remove(id));
    if (result instanceof Result.Failed<Long> f) {
      assertThat(f.errno() == Errno.ENOSPC ? lastFull >= u.since : !u.refusals.isEmpty())
          .as("refused with %s: %s", f, op)
          .isTrue();
    } else {
      assertThat(u.hadNothingToDo).as("nothing to do: %s", op).isTrue();
    }
  }

  // ---- clients

  private void client(int slot, int number) {
    if (number > workload.operations()) {
      busyClients--;
      return;
    }
    OperationId id = new OperationId(new UUID(1, 1), slot, number);
    SimNamespaceChange op = movesDirectories && number > 4 ? move() : randomOperation();
    requested.put(id, op);
    PossibleNoOpReplies open = new PossibleNoOpReplies(now());
    unchanged.put(id, open);
    updatePossibleReplies(id, open);
    if (chance(0.1)) {
      deadlines.put(id, events.millis() + random.nextInt(1_000));
    }
    attempt(
        attempt(id, false),
        op,
        () ->
            after(
                random.nextInt(40),
                // If a batch has two changes of one slot, the records show only the last.
                () -> client(deadlines.containsKey(id) ? slot + CLIENTS : slot, number + 1)));
  }

  private RequestAttemptContext attempt(OperationId id, boolean again) {
    return VolumeCommandFixtures.attempt(id, again, 0, deadlines.getOrDefault(id, 0L) * 1_000);
  }

  private void attempt(RequestAttemptContext attempt, SimNamespaceChange op, Runnable then) {
    OperationId id = attempt.operation();
    this.<Long>ask(
        PartitionId.numberOf(op.routingInode()),
        replyTo -> new VolumeCommand.Once(attempt, op.command(replyTo::tell)),
        result -> {
          if (result instanceof Result.Failed<Long> f && f.errno() == Errno.EAGAIN) {
            if (events.millis() > deadlines.getOrDefault(id, Long.MAX_VALUE)) {
              unchanged.remove(id);
              then.run();
              return;
            }
            waiting.put(id.place(), op + " " + f.detail());
            after(1 + random.nextInt(50), () -> attempt(attempt(id, true), op, then));
            return;
          }
          if (!applied.contains(id)) {
            checkNoOpReply(id, op, result);
          } else if (result instanceof Result.Ok<Long>(Long inode) && inode != 0) {
            known.add(inode);
          } else if (result instanceof Result.Failed<Long> f) {
            // An applied change may fail only if its inode has been removed since.
            assertThat(f.errno()).as("carried out: " + op).isEqualTo(Errno.ENOENT);
            assertThat(resultInodes).as("removed since: " + op).containsKey(id);
            assertThat(model.links(Objects.requireNonNull(resultInodes.get(id)))).isZero();
          }
          waiting.remove(id.place());
          then.run();
        });
  }

  private SimNamespaceChange move() {
    return new SimNamespaceChange.CrossPartition(
        new CrossPartitionChange.Rename(
            events.oneOf(known),
            events.oneOf(NAMES),
            events.oneOf(known),
            events.oneOf(NAMES),
            random.nextInt(3) == 0 ? RenameMode.EXCHANGE : RenameMode.REPLACE));
  }

  private SimNamespaceChange randomOperation() {
    long parent = events.oneOf(known);
    long other = events.oneOf(known);
    Name name = events.oneOf(NAMES);
    int dice = random.nextInt(movesDirectories ? 6 : 20);
    if (dice < 6) {
      return new SimNamespaceChange.CrossPartition(
          new CrossPartitionChange.MakeDirectory(parent, name, 0755, Caller.ROOT));
    }
    if (dice < 8) {
      return new SimNamespaceChange.Create(parent, name);
    }
    if (dice < 9) {
      return new SimNamespaceChange.CrossPartition(
          new CrossPartitionChange.Link(other, parent, name));
    }
    if (dice < 11) {
      return new SimNamespaceChange.CrossPartition(new CrossPartitionChange.Unlink(parent, name));
    }
    if (dice < 12) {
      return new SimNamespaceChange.CrossPartition(
          new CrossPartitionChange.RemoveDirectory(parent, name));
    }
    RenameMode mode =
        dice < 17 ? RenameMode.REPLACE : dice < 18 ? RenameMode.NO_REPLACE : RenameMode.EXCHANGE;
    return new SimNamespaceChange.CrossPartition(
        new CrossPartitionChange.Rename(parent, name, other, events.oneOf(NAMES), mode));
  }

  private void faults() {
    SimTransactionPartition p = partitions.get(random.nextInt(partitions.size()));
    if (now() < faultsEnd) {
      if (p.up && random.nextInt(3) == 0) {
        p.crash();
        after(random.nextInt(400), p::restart);
      } else if (random.nextInt(20) == 0) {
        p.diskHungUntil = now() + random.nextInt(20_000);
      } else if (random.nextInt(10) == 0) {
        p.fullUntil = now() + random.nextInt(1_000);
      }
      after(random.nextInt(workload.maxFaultPauseMillis()), this::faults);
    }
  }

  // ---- the run

  void run() {
    try {
      for (int i = 0; i < CLIENTS; i++) {
        int slot = i;
        after(10, () -> client(slot, 1));
      }
      after(random.nextInt(200), this::faults);
      while (now() < END && (busyClients > 0 || now() < faultsEnd || hasTransactions())) {
        events.runNext();
      }
      assertThat(busyClients).as("clients that wait for ever: %s", waiting).isZero();
      assertThat(partitions.stream().filter(SimTransactionPartition::hasTransactions))
          .as("transactions that never end")
          .isEmpty();
      checkTree();
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "\n" + trace, e);
    }
  }

  /** Runs a single request without retries. */
  Result<Long> ask(CrossPartitionChange crossPartitionChange) {
    SimNamespaceChange op = new SimNamespaceChange.CrossPartition(crossPartitionChange);
    RequestAttemptContext attempt =
        VolumeCommandFixtures.attempt(
            new OperationId(new UUID(1, 1), 0, requested.size() + 1), false);
    requested.put(attempt.operation(), op);
    List<Result<Long>> answers = new ArrayList<>();
    partitions
        .get(PartitionId.numberOf(op.routingInode()))
        .process
        .ask(new VolumeCommand.Once(attempt, op.command(answers::add)));
    while (answers.isEmpty()) {
      events.runNext();
    }
    return answers.getFirst();
  }

  private boolean hasTransactions() {
    return partitions.stream().anyMatch(SimTransactionPartition::hasTransactions);
  }

  /** Checks that all records form one tree, which equals the model's. */
  private void checkTree() {
    Map<Long, Long> links = new TreeMap<>();
    for (SimTransactionPartition p : partitions) {
      for (byte[] key : p.records.table(MetadataTableId.INODE).keySet()) {
        long inode = ByteBuffer.wrap(key).getLong(16);
        Attributes a = p.namespace.attributes(inode).orThrow();
        links.put(inode, (long) a.nlink());
        assertThat(a.isDirectory()).isEqualTo(model.directories.containsKey(inode));
        if (a.isDirectory()) {
          Map<Name, Long> entries = new TreeMap<>();
          for (DirectoryEntry e : p.namespace.readDirectory(inode, 0, 100).orThrow().entries()) {
            entries.put(e.name(), e.attributes().inode());
            if (model.directories.containsKey(e.attributes().inode())) {
              SimTransactionPartition home =
                  partitions.get(PartitionId.numberOf(e.attributes().inode()));
              assertThat(home.namespace.target(e.attributes().inode(), Name.of("..")))
                  .as("parent of %s", e.name())
                  .isEqualTo(inode);
            }
          }
          assertThat(entries).as("directory %s", inode).isEqualTo(model.directories.get(inode));
        }
      }
    }
    Map<Long, Long> expected = new TreeMap<>();
    model.directories.forEach(
        (inode, entries) -> {
          expected.put(inode, model.links(inode));
          entries.values().forEach(i -> expected.put(i, model.links(i)));
        });
    assertThat(links).as("inodes with their links").isEqualTo(expected);
    long counted = partitions.stream().mapToLong(p -> p.namespace.usage().orThrow().inodes()).sum();
    assertThat(counted).as("inodes that are counted").isEqualTo(expected.size());
  }

  static List<TwoPhaseCommitMutant> mutants() {
    return Arrays.stream(TwoPhaseCommitMutant.values())
        .filter(m -> m != TwoPhaseCommitMutant.NONE)
        .toList();
  }
}
