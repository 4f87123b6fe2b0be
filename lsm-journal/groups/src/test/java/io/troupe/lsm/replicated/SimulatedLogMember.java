package io.troupe.lsm.replicated;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A log member with a simulated disk that may lose pending writes in a crash. */
final class SimulatedLogMember {

  /** A pending disk write. */
  private sealed interface Write {
    long ticket();
  }

  private record PromiseWrite(long ticket, long epoch) implements Write {}

  private record EntriesWrite(long ticket, long truncateFrom, List<ReplicatedLogEntry> entries)
      implements Write {}

  /** State and log on disk. The state is the list of the entries that made it. */
  private static final class Disk {
    long promised;
    List<ReplicatedLogEntry> state = new ArrayList<>();
    VoterConfiguration stateMembership;
    TreeMap<Long, ReplicatedLogEntry> log = new TreeMap<>();

    Disk(VoterConfiguration first) {
      stateMembership = first;
    }

    LogPosition base() {
      return state.isEmpty() ? LogPosition.START : state.getLast().position();
    }
  }

  final GroupMemberId id;
  private final LogReplicationSettings settings;
  private final LogProtocolMutant mutant;
  private final Disk disk;
  private final ArrayDeque<Write> writes = new ArrayDeque<>();

  /** The log as the process sees it, including pending writes. */
  private TreeMap<Long, ReplicatedLogEntry> log = new TreeMap<>();

  private @Nullable ReplicatedLog core;
  boolean leaseHeld;

  SimulatedLogMember(
      GroupMemberId id,
      LogReplicationSettings settings,
      VoterConfiguration first,
      LogProtocolMutant mutant) {
    this.id = id;
    this.settings = settings;
    this.mutant = mutant;
    this.disk = new Disk(first);
  }

  boolean isUp() {
    return core != null;
  }

  ReplicatedLog core() {
    if (core == null) {
      throw new IllegalStateException(id + " is down");
    }
    return core;
  }

  void start() {
    var logSummary = new LogEpochIndex(disk.base(), disk.stateMembership);
    disk.log.values().forEach(logSummary::append);
    log = new TreeMap<>(disk.log);
    core = new ReplicatedLog(id, settings, logSummary, disk.promised, disk.base().index());
    leaseHeld = false;
  }

  /** Crashes, losing a random suffix of the pending writes. */
  void crash(Random random) {
    for (int keep = random.nextInt(writes.size() + 1); keep > 0; keep--) {
      write(writes.remove());
    }
    writes.clear();
    core = null;
    leaseHeld = false;
  }

  /** Restarts from a backup whose log ends at the given index. */
  void restore(long last) {
    writes.clear();
    disk.log.tailMap(last, false).clear();
    start();
  }

  long promisedOnDisk() {
    return disk.promised;
  }

  boolean hasWrites() {
    return !writes.isEmpty();
  }

  /** The oldest write reaches the disk. */
  long finishWrite() {
    Write write = writes.remove();
    write(write);
    return write.ticket();
  }

  private void write(Write write) {
    switch (write) {
      case PromiseWrite promise -> {
        if (mutant != LogProtocolMutant.PROMISE_NOT_STORED) {
          disk.promised = promise.epoch();
        }
      }
      case EntriesWrite entries -> {
        disk.log.tailMap(entries.truncateFrom(), true).clear();
        if (mutant != LogProtocolMutant.ENTRIES_NOT_STORED) {
          entries.entries().forEach(entry -> disk.log.put(entry.index(), entry));
        }
      }
    }
  }

  void persistPromise(ReplicatedLogAction.PersistPromise effect) {
    writes.add(new PromiseWrite(effect.ticket(), effect.epoch()));
  }

  void persistEntries(ReplicatedLogAction.PersistEntries effect) {
    log.tailMap(effect.truncateFrom(), true).clear();
    effect.entries().forEach(entry -> log.put(entry.index(), entry));
    writes.add(new EntriesWrite(effect.ticket(), effect.truncateFrom(), effect.entries()));
  }

  ReplicatedLogEntry entry(long index) {
    ReplicatedLogEntry entry =
        index <= disk.state.size() ? disk.state.get((int) index - 1) : log.get(index);
    if (entry == null) {
      throw new AssertionError(id + " has no entry " + index);
    }
    return entry;
  }

  List<ReplicatedLogEntry> entries(LogPosition after, long upTo) {
    var found = new ArrayList<ReplicatedLogEntry>();
    for (long index = after.index() + 1; index <= upTo; index++) {
      ReplicatedLogEntry entry = log.get(index);
      if (entry == null) {
        throw new AssertionError(id + " is to send entry " + index + ", which it dropped");
      }
      found.add(entry);
    }
    return found;
  }

  /** Drops the log up to an index that is committed and on disk: the state has it now. */
  boolean compact(long upTo) {
    if (!disk.log.containsKey(upTo)) {
      return false; // not yet on disk
    }
    for (long index = disk.base().index() + 1; index <= upTo; index++) {
      ReplicatedLogEntry entry = entry(index);
      if (entry.content() instanceof ReplicatedLogEntry.Members(VoterConfiguration membership)) {
        disk.stateMembership = membership;
      }
      disk.state.add(entry);
      disk.log.remove(index);
      log.remove(index);
    }
    return true;
  }

  SimSnapshot snapshot() {
    return new SimSnapshot(disk.base(), disk.stateMembership, List.copyOf(disk.state));
  }

  void install(SimSnapshot snapshot) {
    // Pending writes complete first, as on a disk with a single writer.
    for (int i = writes.size(); i > 0; i--) {
      Write write = writes.remove();
      write(write);
      writes.add(new PromiseWrite(write.ticket(), disk.promised));
    }
    disk.state = new ArrayList<>(snapshot.entries());
    disk.stateMembership = snapshot.membership();
    ReplicatedLogEntry at = log.get(snapshot.position().index());
    boolean keepSuffix = at != null && at.position().equals(snapshot.position());
    for (TreeMap<Long, ReplicatedLogEntry> entries : List.of(disk.log, log)) {
      if (keepSuffix) {
        entries.headMap(snapshot.position().index(), true).clear();
      } else {
        entries.clear();
      }
    }
  }
}
