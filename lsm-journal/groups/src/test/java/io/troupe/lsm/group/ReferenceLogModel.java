package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The simulation's reference model: the log as far as any member has applied it, and the state
 * after each entry.
 */
final class ReferenceLogModel {

  private final Map<LogPosition, ReplicatedLogEntry> entries = new HashMap<>();
  private final Map<LogPosition, LogPosition> before = new HashMap<>();
  private final List<LogPosition> applied = new ArrayList<>(List.of(LogPosition.START));
  private final List<NavigableMap<String, String>> states =
      new ArrayList<>(List.of(new TreeMap<>()));
  private final Map<Long, byte[]> acknowledged = new TreeMap<>();
  private long newestAcknowledged;
  private long newestServed;
  private int served;

  long size() {
    return applied.size() - 1L;
  }

  long newestAcknowledged() {
    return newestAcknowledged;
  }

  static LogPosition position(ReplicatedLogEntry entry) {
    return new LogPosition(entry.epoch(), entry.index());
  }

  private static boolean same(ReplicatedLogEntry one, ReplicatedLogEntry other) {
    if (one.content() instanceof ReplicatedLogEntry.Batch(byte[] a)
        && other.content() instanceof ReplicatedLogEntry.Batch(byte[] b)) {
      return Arrays.equals(a, b);
    }
    return one.content().equals(other.content());
  }

  /** Checks that the position of a written entry determines its content and its predecessor. */
  void written(ReplicatedLogEntry entry, LogPosition previous) {
    LogPosition position = position(entry);
    ReplicatedLogEntry known = entries.putIfAbsent(position, entry);
    if (known != null && !same(known, entry)) {
      throw new AssertionError("two entries of " + position);
    }
    LogPosition other = before.putIfAbsent(position, previous);
    if (other != null && !other.equals(previous)) {
      throw new AssertionError(position + " is behind " + other + " and " + previous);
    }
  }

  /** Checks that the sent entries are consecutive entries of one log. */
  void sent(LogReplicationMessage message) {
    switch (message) {
      case LogReplicationMessage.Append append -> chain(append.after(), append.entries());
      case LogReplicationMessage.Fetched fetched -> chain(fetched.after(), fetched.entries());
      default -> {}
    }
  }

  private void chain(LogPosition after, List<ReplicatedLogEntry> sent) {
    LogPosition last = after;
    for (ReplicatedLogEntry entry : sent) {
      LogPosition position = position(entry);
      LogPosition known = before.get(position);
      if (known != null && !known.equals(last)) {
        throw new AssertionError(position + " is sent behind " + last + ", it is behind " + known);
      }
      last = position;
    }
  }

  /** A member applies the entry of that position, or has a state that ends with it. */
  void applied(LogPosition position) {
    long index = position.index();
    if (index < applied.size()) {
      if (!applied.get((int) index).equals(position)) {
        throw new AssertionError(applied.get((int) index) + " was applied, now " + position);
      }
      return;
    }
    if (index > applied.size()) {
      throw new AssertionError(position + " is applied after " + size());
    }
    ReplicatedLogEntry entry = entries.get(position);
    if (entry == null) {
      throw new AssertionError(position + " is applied, but no entry");
    }
    applied.add(position);
    states.add(GroupSimWorkload.after(states.getLast(), entry));
    byte[] promised = acknowledged.get(index);
    if (promised != null) {
      throw new AssertionError(index + " was acknowledged before anybody applied it");
    }
  }

  /** A proposal was acknowledged. */
  void acknowledged(long index, byte[] bytes) {
    acknowledged.put(index, bytes);
    newestAcknowledged = Math.max(newestAcknowledged, index);
    if (index > size()
        || !(contentAt(index) instanceof ReplicatedLogEntry.Batch(byte[] found)
            && Arrays.equals(found, bytes))) {
      throw new AssertionError("entry " + index + " is not what was acknowledged");
    }
  }

  private ReplicatedLogEntry.Content contentAt(long index) {
    return Objects.requireNonNull(entries.get(position(index))).content();
  }

  /** Records that a member serves. Returns false for a stale master. */
  boolean served(long epoch) {
    served++;
    boolean newest = epoch >= newestServed;
    newestServed = Math.max(newestServed, epoch);
    return newest;
  }

  int served() {
    return served;
  }

  int acknowledged() {
    return acknowledged.size();
  }

  NavigableMap<String, String> state(long index) {
    return states.get((int) index);
  }

  LogPosition position(long index) {
    return applied.get((int) index);
  }
}
