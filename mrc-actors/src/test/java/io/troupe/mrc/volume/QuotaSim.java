package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Reserved;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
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
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.QuotaScope;
import io.troupe.actors.quota.Voucher;
import io.troupe.actors.replica.SyncedEnd;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.namespace.MapRecords;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.Table;
import io.troupe.mrc.namespace.Tree;
import io.troupe.mrc.placement.ByLevels;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Writers of one user fill and empty a quota in several real {@link ServedPartition}s, while
 * messages are lost, doubled and late, and partitions lose power with what was not synced. At no
 * commit do they have more than the limit, and in the end they get all of it.
 */
final class QuotaSim {
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 7));
  private static final StripingPolicy STRIPING = new StripingPolicy(4096, 1);
  private static final XLocSet XLOCS =
      new XLocSet(1, List.of(new ReplicaLocation(STRIPING, List.of(new OsdId(new UUID(9, 9))))));
  private static final VolumeSettings SETTINGS =
      new VolumeSettings(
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
  private static final Caller USER = new Caller(7, 7);
  private static final Account ACCOUNT = Account.ofUser(USER.uid());
  private static final Amount LIMIT = new Amount(1_000, 20);
  private static final int WRITERS = 5;
  private static final int FAULTS_MILLIS = 4_000;
  private static final int FORGOTTEN_MILLIS = 11 * 60_000;
  private static final int MOST_STEPS = 2_000_000;

  /** What is left out on purpose. */
  enum Flaw {
    NONE,
    /** What a partition has given away may be lost with the power. */
    SYNCS_NOTHING,
    /** The first partition is not told what the others have. */
    COLLECTS_NOTHING,
    /** A mount defers changes although it was refused an allowance. */
    DEFERS_WITHOUT_ALLOWANCE
  }

  private record Event(long at, long order, Runnable action) {}

  private final Random random;
  private final Flaw flaw;
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
  private final List<Node> nodes = new ArrayList<>();
  private final DirectoryPlacement placement;
  private final List<Long> directories = new ArrayList<>();
  private long now = 1_000;
  private long order;
  private long faultsEnd;
  private long names;
  private int busy;

  QuotaSim(long seed, Flaw flaw) {
    this.random = new Random(seed);
    this.flaw = flaw;
    int partitions = 1 + random.nextInt(4);
    this.placement = new ByLevels(partitions, 1);
    IntStream.range(0, partitions).forEach(number -> nodes.add(new Node(number)));
  }

  void run() {
    List<Long> files = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      long directory =
          this.<Attributes>now(
                  0,
                  r ->
                      new VolumeCommand.MakeDirectory(
                          FileId.ROOT_INODE, name(), 0777, Caller.ROOT, r))
              .orThrow()
              .inode();
      directories.add(directory);
      files.add(
          this.<Attributes>now(
                  directory,
                  r ->
                      new VolumeCommand.MakeNode(
                          directory, name(), FileType.REGULAR.bits(), 0, USER, r))
              .orThrow()
              .inode());
    }
    for (Node node : nodes.reversed()) {
      assertThat(
              this.<Boolean>now(
                      (long) node.id.number() << PartitionId.INODE_BITS,
                      r -> new VolumeCommand.SetQuota(ACCOUNT, LIMIT, r))
                  .orThrow())
          .isTrue();
    }
    faultsEnd = now + FAULTS_MILLIS;
    busy = WRITERS;
    IntStream.range(0, WRITERS).forEach(i -> new Writer(directories.get(i), files.get(i)).next());
    faults();
    runUntil(() -> busy == 0 && now > faultsEnd + FORGOTTEN_MILLIS);

    if (random.nextBoolean() && used().files() < LIMIT.files()) {
      giveAway(any(directories), files);
    }
    fill(any(directories), any(files));

    assertThat(used()).as("all that there is").isEqualTo(LIMIT);
  }

  /** All bytes that are left come by a chown, of which the other partitions have to hear. */
  private void giveAway(long directory, List<Long> files) {
    long gift =
        this.<Attributes>now(
                directory,
                r ->
                    new VolumeCommand.MakeNode(
                        directory, name(), FileType.REGULAR.bits(), 0, Caller.ROOT, r))
            .orThrow()
            .inode();
    truncate(gift, LIMIT.bytes() - used().bytes()).orThrow();
    this.<Attributes>now(
            gift,
            r -> new VolumeCommand.SetAttributes(gift, AttributeChange.NONE.withUid(USER.uid()), r))
        .orThrow();
    if (random.nextBoolean()) {
      this.<Done>now(gift, VolumeCommand.Sync::new).orThrow();
      node(gift).losePower();
    }
    long settled = now + 1_000;
    runUntil(() -> now > settled);
    files.forEach(file -> isOverQuota(truncate(file, size(file) + 1)));
  }

  private long size(long file) {
    return node(file).namespace().attributes(file).orThrow().sizeBytes();
  }

  private Result<FileDescription> truncate(long file, long size) {
    return now(file, r -> new VolumeCommand.BeginTruncate(file, size, Optional.empty(), 0, r));
  }

  private static void isOverQuota(Result<?> result) {
    assertThat(result)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EDQUOT));
  }

  private void fill(long directory, long file) {
    Amount left = LIMIT.minus(used());
    for (int i = 0; i < left.files(); i++) {
      this.<Attributes>now(directory, r -> fifo(directory, name(), r)).orThrow();
    }
    truncate(file, size(file) + left.bytes()).orThrow();
    for (long each : directories) {
      isOverQuota(this.<Attributes>now(each, r -> fifo(each, name(), r)));
    }
  }

  private static VolumeCommand.MakeNode fifo(
      long directory, Name name, ActorRef<Result<Attributes>> replyTo) {
    return new VolumeCommand.MakeNode(directory, name, FileType.FIFO.bits(), 0, USER, replyTo);
  }

  /** By the inodes themselves; what the partitions have counted has to be the same. */
  private Amount used() {
    Amount all = Amount.NONE;
    for (Node node : nodes) {
      Amount here =
          node.records.table(Table.INODE).keySet().stream()
              .map(key -> node.namespace().attributes(ByteBuffer.wrap(key).getLong(16)).orThrow())
              .filter(a -> a.uid() == USER.uid())
              .map(a -> new Amount(a.sizeBytes(), 1))
              .reduce(Amount.NONE, Amount::plus);
      if (node.namespace().quotas().areComplete()) {
        assertThat(node.namespace().quotas().balance(ACCOUNT).used()).as("counted").isEqualTo(here);
      }
      all = all.plus(here);
    }
    return all;
  }

  private final class Writer {
    private final long directory;
    private final long file;
    private final long id = random.nextLong();
    private final Deque<Name> made = new ArrayDeque<>();
    private long number;

    Writer(long directory, long file) {
      this.directory = directory;
      this.file = file;
    }

    void next() {
      if (now > faultsEnd) {
        busy--;
      } else {
        after(random.nextInt(30), this::step);
      }
    }

    private void step() {
      int dice = random.nextInt(12);
      if (dice < 3) {
        Name name = name();
        made.add(name);
        QuotaSim.this.<Attributes>ask(directory, r -> fifo(directory, name, r), result -> next());
      } else if (dice < 5 && !made.isEmpty()) {
        Name name = made.remove();
        QuotaSim.this.<Done>ask(
            directory, r -> new VolumeCommand.Unlink(directory, name, r), result -> next());
      } else if (dice == 5) {
        long size = random.nextInt(200);
        QuotaSim.this.<FileDescription>ask(
            file,
            r -> new VolumeCommand.BeginTruncate(file, size, Optional.empty(), 0, r),
            result -> next());
      } else if (dice < 10) {
        write();
      } else {
        defer();
      }
    }

    /** Creates and writes a file on an allowance, whose return may be lost. */
    private void defer() {
      long holder = random.nextLong();
      Amount wanted = new Amount(1 + random.nextInt(60), 1 + random.nextInt(2));
      QuotaScope scope = new QuotaScope(USER.uid(), USER.gid(), List.of());
      Runnable giveBack =
          () ->
              QuotaSim.this.<Done>ask(
                  directory,
                  r -> new VolumeCommand.ReturnAllowances(holder, 1, r),
                  returned -> next());
      QuotaSim.this.<Amount>ask(
          directory,
          r -> new VolumeCommand.Allow(holder, 1, directory, scope, wanted, r),
          given -> {
            if (!given.equals(Result.ok(wanted)) && flaw != Flaw.DEFERS_WITHOUT_ALLOWANCE) {
              giveBack.run();
              return;
            }
            QuotaSim.this.<Reserved>ask(
                directory,
                VolumeCommand.Reserve::new,
                numbers -> {
                  if (numbers instanceof Result.Ok<Reserved>(Reserved reserved)) {
                    after(random.nextInt(200), newFile(holder, reserved, wanted.bytes(), giveBack));
                  } else {
                    giveBack.run();
                  }
                });
          });
    }

    private Runnable newFile(long holder, Reserved reserved, long bytes, Runnable then) {
      long inode = reserved.first();
      FileTime at = reserved.at();
      List<Deferred> changes =
          List.of(
              new Deferred.Make(
                  at,
                  directory,
                  name(),
                  inode,
                  FileType.REGULAR.bits(),
                  0,
                  USER,
                  Optional.of(XLOCS),
                  Optional.empty()),
              new Deferred.Vouch(at, new VolumeCommand.Writer(inode, id, 1), bytes),
              new Deferred.ReportSize(at, inode, 0, random.nextLong(bytes + 1), at, false));
      return () -> handOver(holder, changes, then);
    }

    private void handOver(long holder, List<Deferred> changes, Runnable then) {
      QuotaSim.this.<Taken>ask(
          directory,
          r ->
              new VolumeCommand.HandOver(
                  holder, 1, changes, List.of(), SimRefs.session("mount"), r),
          taken -> {
            if (taken instanceof Result.Ok<Taken>) {
              then.run();
            } else {
              handOver(holder, changes, then);
            }
          });
    }

    /** What a partition has vouched for may be lost with its power, and the writes with it. */
    private void write() {
      long end = size(file) + 1 + random.nextInt(150);
      long incarnation = node(file).life.incarnation.number();
      VolumeCommand.Writer asking = new VolumeCommand.Writer(file, id, ++number);
      long spare = random.nextInt(300);
      QuotaSim.this.<Voucher>ask(
          file,
          r -> new VolumeCommand.Vouch(asking, end, spare, r),
          given -> {
            if (given instanceof Result.Ok<Voucher>(Voucher voucher)) {
              report(voucher, end + random.nextLong(voucher.reachBytes() - end + 1), incarnation);
            } else {
              next();
            }
          });
    }

    private void report(Voucher voucher, long size, long incarnation) {
      Attempt attempt =
          new Attempt(
              new OperationId(new UUID(id, id), 0, ++number),
              false,
              incarnation,
              0,
              Optional.of(MetadataDurability.INTERVAL));
      VolumeCommand.Writer returning = new VolumeCommand.Writer(file, id, number);
      QuotaSim.this.<Attributes>ask(
          file,
          r ->
              new VolumeCommand.Once(
                  attempt,
                  new VolumeCommand.ReportSize(
                      file, voucher.truncateEpoch(), size, FileTime.EPOCH, false, r)),
          told -> {
            if (told instanceof Result.Ok<Attributes>) {
              QuotaSim.this.<Done>ask(
                  file,
                  r -> new VolumeCommand.ReturnVoucher(returning, size, r),
                  returned -> next());
            } else {
              after(
                  random.nextInt(50),
                  () -> {
                    if (node(file).life.incarnation.number() == incarnation
                        && node(file).namespace().attributes(file).orThrow().truncateEpoch()
                            == voucher.truncateEpoch()) {
                      report(voucher, size, incarnation);
                    } else {
                      next();
                    }
                  });
            }
          });
    }
  }

  // ---- time, messages and faults

  private Name name() {
    return Name.of("n" + ++names);
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private Node node(long inode) {
    return nodes.get(PartitionId.numberOf(inode));
  }

  private boolean chance(double probability) {
    return now < faultsEnd && random.nextDouble() < probability;
  }

  private void after(long millis, Runnable action) {
    events.add(new Event(now + millis, order++, action));
  }

  private void runUntil(BooleanSupplier isOver) {
    for (int steps = 0; !isOver.getAsBoolean(); steps++) {
      assertThat(steps).as("it gets on").isLessThan(MOST_STEPS);
      if (events.isEmpty()) {
        now += 1_000;
      } else {
        Event next = events.remove();
        now = next.at();
        next.action().run();
      }
    }
  }

  /** Where nothing goes wrong. */
  private <T> Result<T> now(
      long inode, Function<ActorRef<Result<T>>, VolumeCommand.Asked> command) {
    List<Result<T>> answers = new ArrayList<>();
    node(inode).life.served.ask(command.apply(SimRefs.to(answers::add)));
    runUntil(() -> !answers.isEmpty());
    return answers.getFirst();
  }

  private <T> void ask(
      long inode,
      Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
      Consumer<Result<T>> answer) {
    CompletableFuture<Result<T>> first = new CompletableFuture<>();
    var unused = first.thenAccept(result -> after(0, () -> answer.accept(result)));
    for (int copies = chance(0.1) ? 2 : 1; copies > 0; copies--) {
      VolumeCommand.Asked asked =
          command.apply(SimRefs.to((Result<T> result) -> send(() -> first.complete(result))));
      if (flaw != Flaw.COLLECTS_NOTHING
          || !(asked instanceof VolumeCommand.Collect)
          || faultsEnd == 0) {
        send(() -> node(inode).life.served.ask(asked));
      }
    }
    after(200, () -> first.complete(Result.failed(Errno.EAGAIN)));
  }

  private void send(Runnable arrival) {
    if (!chance(0.03)) {
      after(chance(0.03) ? random.nextInt(1_000) : 1 + random.nextInt(4), arrival);
    }
  }

  private void faults() {
    if (now < faultsEnd) {
      after(
          random.nextInt(600),
          () -> {
            any(nodes).losePower();
            faults();
          });
    }
  }

  private final class Node {
    final PartitionId id;
    final List<List<RecordChange>> log = new ArrayList<>();
    MapRecords records = new MapRecords();
    int synced;
    Life life;

    Node(int number) {
      id = new PartitionId(VOLUME, number);
      life = new Life(this);
      life.served.ask(new VolumeCommand.Initialize(POLICY, life.nobody()));
    }

    Namespace namespace() {
      return new Namespace(id, records);
    }

    /** Back to a state that was: nothing comes of it that was not there before. */
    void losePower() {
      life.isOver = true;
      log.subList(synced + random.nextInt(log.size() - synced + 1), log.size()).clear();
      synced = log.size();
      records = new MapRecords();
      log.forEach(records::commit);
      life = new Life(this);
    }
  }

  private final class Life implements Surroundings, Batches.Port {
    final Incarnation incarnation = new Incarnation(new Epoch(1), random.nextLong());
    final ServedPartition served;
    private final Node node;
    boolean isOver;

    Life(Node node) {
      this.node = node;
      Clock clock = ((InstantSource) () -> Instant.ofEpochMilli(now)).withZone(ZoneOffset.UTC);
      served =
          new ServedPartition(
              node.id,
              SETTINGS,
              node.records,
              (inode, replicas) -> Result.ok(XLOCS),
              placement,
              new Always(),
              clock,
              incarnation,
              this,
              this);
      served.goBy(POLICY, Protocol.NEWEST);
      served.batches().recovered(0);
    }

    @Override
    public void commit(VolumeEvent event) {
      later(
          Duration.ofMillis(1 + random.nextInt(3)),
          () -> {
            node.records.commit(event.changes());
            node.log.add(event.changes());
            if (faultsEnd == 0
                || (event instanceof VolumeCommitted && flaw != Flaw.SYNCS_NOTHING)) {
              node.synced = node.log.size();
            }
            assertThat(used().atMost(LIMIT)).as("within the limit").isEqualTo(used());
            served.batches().committed();
          });
    }

    @Override
    public Room room() {
      return Room.THERE;
    }

    @Override
    public void holdsChanged() {}

    @Override
    public void discarded(List<Tree.Garbage> files) {}

    @Override
    public <T> void ask(
        int partition,
        Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
        Consumer<Result<T>> answer) {
      QuotaSim.this.ask(
          (long) partition << PartitionId.INODE_BITS,
          command,
          result -> later(Duration.ZERO, () -> answer.accept(result)));
    }

    @Override
    public void tell(PartitionId other, VolumeCommand.Read read) {
      nodes.get(other.number()).life.served.ask(read);
    }

    @Override
    public CompletionStage<Result<List<Attributes>>> attributes(
        PartitionId other, List<Long> inodes) {
      throw new AssertionError("nobody lists anything");
    }

    @Override
    public void later(Duration pause, Runnable action) {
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
    public <T> ActorRef<T> nobody() {
      return SimRefs.to(message -> {});
    }
  }
}
