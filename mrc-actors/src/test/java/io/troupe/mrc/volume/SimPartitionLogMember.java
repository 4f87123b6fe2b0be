package io.troupe.mrc.volume;

import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogEpochIndex;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.LogReplicationSettings;
import io.troupe.lsm.replicated.ReplicatedLog;
import io.troupe.lsm.replicated.ReplicatedLogAction;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.ReplicatedLogInput;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.MetadataTableId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member of the partition's group during one run of its node. It runs the real log, and applies
 * committed entries to in-memory records after a delay. A restart applies them all again.
 */
final class SimPartitionLogMember {
  private static final LogReplicationSettings SETTINGS = new LogReplicationSettings(50_000_000, 8);

  private final ReplicatedPartitionSim sim;
  private final SimReplicatedMrcNode node;
  private final SimPartitionLogDisk disk;
  private final ReplicatedLog core;
  private final TreeMap<Long, ReplicatedLogEntry> entries;
  private final ArrayDeque<ReplicatedLogInput> inputs = new ArrayDeque<>();
  private boolean working;

  /** The callbacks of proposals, keyed by content until they have an index, and then by index. */
  private final Map<ReplicatedLogEntry.Content, Consumer<Boolean>> proposals = new HashMap<>();

  private final TreeMap<Long, Consumer<Boolean>> appended = new TreeMap<>();

  final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
  private long applied;

  /** The commit index. */
  private long committed;

  /** The number of applied batches, which the journal uses as the Volume's sequence number. */
  private long batches;

  private long logEpoch;
  private long servesFrom;
  private long servingEpoch;

  SimPartitionLogMember(
      ReplicatedPartitionSim sim, SimReplicatedMrcNode node, SimPartitionLogDisk disk) {
    this.sim = sim;
    this.node = node;
    this.disk = disk;
    this.entries = new TreeMap<>(disk.log);
    records.commit(sim.emptyVolume());
    LogEpochIndex logSummary = new LogEpochIndex(LogPosition.START, sim.membership());
    disk.log.values().forEach(logSummary::append);
    this.core = new ReplicatedLog(node.member(), SETTINGS, logSummary, disk.promised, 0);
  }

  /** Returns the epoch in which this member's state is current; 0 if none. */
  long servingEpoch() {
    return servingEpoch;
  }

  long applied() {
    return applied;
  }

  long batches() {
    return batches;
  }

  void received(GroupMemberId from, LogReplicationMessage message) {
    if (message instanceof LogReplicationMessage.Append append
        && !sim.isEnabled(ReplicatedPartitionSafetyRule.REFUSE_OLD_EPOCHS)
        && logEpoch == 0
        && append.epoch() < disk.promised) {
      input(
          new ReplicatedLogInput.Received(
              from,
              new LogReplicationMessage.Append(
                  disk.promised, append.after(), append.entries(), append.committed())));
      return;
    }
    input(new ReplicatedLogInput.Received(from, message));
  }

  /**
   * Proposes an entry. The callback gets true once it is applied, and false if it failed or its
   * outcome is unknown.
   */
  void propose(ReplicatedLogEntry.Content content, Consumer<Boolean> done) {
    proposals.put(content, done);
    input(new ReplicatedLogInput.Propose(content));
  }

  void input(ReplicatedLogInput input) {
    inputs.add(input);
    if (working) {
      return;
    }
    working = true;
    while (!inputs.isEmpty()) {
      core.on(inputs.remove(), sim.nanos()).forEach(this::execute);
    }
    working = false;
  }

  private void execute(ReplicatedLogAction effect) {
    switch (effect) {
      case ReplicatedLogAction.PersistPromise p ->
          write(p.ticket(), true, () -> disk.promised = p.epoch());
      case ReplicatedLogAction.PersistEntries p -> persist(p);
      case ReplicatedLogAction.Send(GroupMemberId to, LogReplicationMessage message) ->
          node.send(to, message);
      case ReplicatedLogAction.Ship ship -> {
        List<ReplicatedLogEntry> some =
            List.copyOf(entries.subMap(ship.after().index(), false, ship.upTo(), true).values());
        node.send(
            ship.to(),
            ship.fetched()
                ? new LogReplicationMessage.Fetched(ship.epoch(), ship.after(), some)
                : new LogReplicationMessage.Append(
                    ship.epoch(), ship.after(), some, ship.committed()));
      }
      case ReplicatedLogAction.ShipSnapshot s ->
          throw new AssertionError("nothing was dropped, but " + s);
      case ReplicatedLogAction.Commit(long index) -> {
        sim.committed(entries.subMap(applied, false, index, true).values());
        committed = Math.max(committed, index);
        long slowdown = servingEpoch == 0 ? sim.applySlowdown : 1;
        node.schedule(sim.between(10, 3_000) * slowdown, () -> apply(index));
      }
      case ReplicatedLogAction.Serve(long epoch) -> {
        logEpoch = epoch;
        servesFrom =
            sim.isEnabled(ReplicatedPartitionSafetyRule.APPLY_BEFORE_SERVING)
                ? core.committed()
                : 0;
        serveIfApplied();
      }
      case ReplicatedLogAction.StopServing s -> stopServing();
      case ReplicatedLogAction.Rejected(ReplicatedLogEntry.Content content, String why) ->
          answer(proposals.remove(content), false);
      case ReplicatedLogAction.ReleaseLease(var to) -> node.release(to);
    }
  }

  private void persist(ReplicatedLogAction.PersistEntries p) {
    entries.tailMap(p.truncateFrom(), true).clear();
    for (ReplicatedLogEntry entry : p.entries()) {
      entries.put(entry.index(), entry);
      Consumer<Boolean> proposer = proposals.remove(entry.content());
      if (proposer != null) {
        appended.put(entry.index(), proposer);
        if (!sim.isEnabled(ReplicatedPartitionSafetyRule.COMMIT_BEFORE_ANSWERING)) {
          node.schedule(1, () -> answer(appended.remove(entry.index()), true));
        }
      }
    }
    write(
        p.ticket(),
        sim.isEnabled(ReplicatedPartitionSafetyRule.KEEP_ENTRIES),
        () -> {
          disk.log.tailMap(p.truncateFrom(), true).clear();
          p.entries().forEach(e -> disk.log.put(e.index(), e));
        });
  }

  /** An unsynced write is acknowledged immediately, and reaches the disk after a random delay. */
  private void write(long ticket, boolean synced, Runnable change) {
    disk.write(ticket, change);
    if (!synced) {
      inputs.add(new ReplicatedLogInput.Persisted(ticket));
    }
    node.schedule(
        synced ? sim.between(50, 3_000) : sim.between(0, 2_000_000),
        () -> {
          input(new ReplicatedLogInput.Persisted(disk.finish()));
          if (logEpoch > 0 && !sim.isEnabled(ReplicatedPartitionSafetyRule.MAJORITY)) {
            LogReplicationMessage all =
                new LogReplicationMessage.Appended(logEpoch, disk.log.lastKey(), 0, true);
            sim.membership().voters().forEach(v -> input(new ReplicatedLogInput.Received(v, all)));
          }
        });
  }

  private void makeVisible(long upTo) {
    while (applied < upTo) {
      ReplicatedLogEntry entry = Objects.requireNonNull(entries.get(++applied));
      if (entry.content() instanceof ReplicatedLogEntry.Batch batch) {
        batches++;
        sim.apply(batch, records);
      }
    }
  }

  /** The records as a Volume reads them: what is committed may become visible at any moment. */
  private final class VisibleRecords implements MetadataKeyValueReader {
    private void maybeAdvance() {
      if (committed > applied && sim.oneIn(3)) {
        makeVisible(committed);
      }
    }

    @Override
    public Optional<byte[]> get(MetadataTableId table, byte[] key) {
      maybeAdvance();
      return records.get(table, key);
    }

    @Override
    public void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
      maybeAdvance();
      records.scan(table, from, to, visitor);
    }

    @Override
    public View view() {
      return new View(
          sim.isEnabled(ReplicatedPartitionSafetyRule.READ_ONE_STATE) ? records : this, () -> {});
    }
  }

  MetadataKeyValueReader visible() {
    return new VisibleRecords();
  }

  /** Applies entries and notifies their proposers, possibly after the entries became visible. */
  private void apply(long upTo) {
    makeVisible(upTo);
    Collection<Consumer<Boolean>> done = new ArrayList<>(appended.headMap(upTo, true).values());
    appended.headMap(upTo, true).clear();
    done.forEach(d -> answer(d, true));
    serveIfApplied();
  }

  private static void answer(@Nullable Consumer<Boolean> callback, boolean done) {
    if (callback != null) {
      callback.accept(done);
    }
  }

  private void serveIfApplied() {
    if (logEpoch > 0 && servingEpoch == 0 && applied >= servesFrom) {
      servingEpoch = logEpoch;
    }
  }

  private void stopServing() {
    logEpoch = 0;
    servingEpoch = 0;
    var unknown = appended.tailMap(core.committed(), false);
    Collection<Consumer<Boolean>> failed = new ArrayList<>(unknown.values());
    unknown.clear();
    failed.forEach(f -> answer(f, false));
  }
}
