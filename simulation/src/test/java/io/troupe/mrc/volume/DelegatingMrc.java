package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.delegation.Rule;
import io.troupe.mrc.namespace.MapRecords;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Overlay;
import io.troupe.mrc.namespace.Table;
import io.troupe.mrc.namespace.Tree;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The real {@link ServedPartition} of a {@link DelegationSim}; another takes over at any time, and
 * at once.
 */
final class DelegatingMrc {
  static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(7, 7)), 0);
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

  private final SimEvents events;
  private final Set<Rule> rules;
  private final MapRecords records = new MapRecords();
  final Namespace namespace = new Namespace(PARTITION, records);
  final long file;

  /** The file's owners, in the order of their commits. */
  final List<Integer> owners = new ArrayList<>(List.of(0));

  /** Holders that nobody has waited for at some time. */
  final Set<Long> givenUp = new HashSet<>();

  /** Is told of each holder at the moment at which it is given up. */
  LongConsumer givesUp = holder -> {};

  private Life life;

  DelegatingMrc(SimEvents events, Set<Rule> rules) {
    this.events = events;
    this.rules = rules;
    Overlay overlay = new Overlay(records);
    NamespaceChange n =
        new NamespaceChange(
            PARTITION, overlay, FileTime.of(events.instant()), inode -> Result.ok(XLOCS));
    n.initialize(new VolumePolicy(STRIPING, 0755, 0, 0)).orThrow();
    file =
        n.createFile(FileId.ROOT_INODE, Name.of("file"), 0644, Caller.ROOT, true)
            .orThrow()
            .file()
            .attributes()
            .inode();
    records.commit(overlay);
    life = new Life();
  }

  void ask(VolumeCommand.Asked command) {
    life.served.ask(command);
  }

  void takeOver() {
    life.isOver = true;
    if (events.oneIn(2)) {
      life.write();
    }
    life = new Life();
  }

  private final class Life implements Surroundings, Batches.Port {
    private final ServedPartition served =
        new ServedPartition(
            PARTITION,
            SETTINGS,
            records,
            (inode, replicas) -> Result.ok(XLOCS),
            DirectoryPlacement.WITH_PARENT,
            new Always(),
            events,
            new Incarnation(new Epoch(1), random()),
            this,
            this,
            rules);
    private List<RecordChange> underWay = List.of();
    private boolean isOver;

    Life() {
      served.batches().recovered(0);
      served.opens().graceOver();
    }

    /** Readers see it a while before the Volume is told. */
    @Override
    public void commit(VolumeEvent event) {
      underWay = event.changes();
      for (RecordChange change : underWay) {
        if (change.index().equals(Table.HOLDER.index()) && change.value().isEmpty()) {
          givenUp.add(ByteBuffer.wrap(change.key()).getLong(change.key().length - Long.BYTES));
        }
      }
      later(
          someMillis(),
          () -> {
            write();
            later(someMillis(), served.batches()::committed);
          });
    }

    private Duration someMillis() {
      return Duration.ofMillis(events.random.nextInt(events.oneIn(20) ? 100 : 4));
    }

    private void write() {
      records.commit(underWay);
      underWay = List.of();
      owners.add(namespace.attributes(file).orThrow().uid());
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
    public void later(Duration pause, Runnable action) {
      events.after(
          pause,
          () -> {
            if (!isOver) {
              List<Long> noted =
                  namespace.holders().stream().filter(served.grants()::isNoted).toList();
              action.run();
              noted.stream().filter(h -> !served.grants().isNoted(h)).forEach(givesUp::accept);
            }
          });
    }

    @Override
    public long random() {
      return events.random.nextLong();
    }

    @Override
    public void watch(ActorRef<SessionEvent> session) {}

    @Override
    public void unwatch(ActorRef<SessionEvent> session) {}

    @Override
    public <T> void ask(
        int partition,
        Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
        Consumer<Result<T>> answer) {
      throw new AssertionError("there is no partition " + partition);
    }

    @Override
    public void tell(PartitionId other, VolumeCommand.Read read) {
      throw new AssertionError("there is no partition " + other);
    }

    @Override
    public CompletionStage<Result<List<Attributes>>> attributes(
        PartitionId other, List<Long> inodes) {
      throw new AssertionError("there is no partition " + other);
    }

    @Override
    public void tellFile(long inode, FileCommand command) {
      throw new AssertionError("nobody opens file " + inode);
    }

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
