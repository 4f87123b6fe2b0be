package io.troupe.lsm.group;

import io.troupe.lsm.Snapshot;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLogAction;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Sends log entries to other members, from the cache or by asynchronous disk reads. Shipments to
 * one member keep their order. A shipment whose entries were truncated or trimmed is dropped like a
 * lost message.
 */
final class LogShipper {

  private static final long READ_BYTES = 1 << 20;

  /** Limit per member; further shipments are dropped. */
  private static final int MAX_SHIPMENTS = 16;

  private static final int MAX_MEMBERS = 64;

  /** The unsent remainder of a shipment. */
  private static final class Shipment {
    final ReplicatedLogAction.Ship ship;
    LogPosition after;

    Shipment(ReplicatedLogAction.Ship ship) {
      this.ship = ship;
      this.after = ship.after();
    }

    boolean isDone() {
      return after.index() >= ship.upTo();
    }
  }

  private final ReplicationGroupBackingStore store;
  private final GroupMemberExecutor thread;
  private final ReplicatedLogStore log;
  private final LogEntryCache logEntryCache;
  private final GroupMemberOutputListener groupMemberEffects;
  private final int messageBytes;
  private final Map<GroupMemberId, ArrayDeque<Shipment>> shipments = new HashMap<>();

  LogShipper(
      ReplicationGroupBackingStore store,
      GroupMemberExecutor thread,
      ReplicatedLogStore log,
      LogEntryCache logEntryCache,
      GroupMemberOutputListener groupMemberEffects,
      int messageBytes) {
    this.store = store;
    this.thread = thread;
    this.log = log;
    this.logEntryCache = logEntryCache;
    this.groupMemberEffects = groupMemberEffects;
    this.messageBytes = messageBytes;
  }

  void ship(ReplicatedLogAction.Ship ship) {
    ArrayDeque<Shipment> queue = shipments.get(ship.to());
    if (queue != null) {
      if (queue.size() < MAX_SHIPMENTS) {
        queue.add(new Shipment(ship));
      }
      return;
    }
    if (shipments.size() < MAX_MEMBERS) {
      queue = new ArrayDeque<>();
      queue.add(new Shipment(ship));
      shipments.put(ship.to(), queue);
      advance(ship.to(), queue);
    }
  }

  /**
   * Drops all shipments: a truncation means that this member is no longer the master that started
   * them.
   */
  void onTruncated() {
    shipments.clear();
  }

  private void advance(GroupMemberId to, ArrayDeque<Shipment> queue) {
    while (!queue.isEmpty()) {
      Shipment shipment = queue.getFirst();
      if (shipment.ship.after().index() >= shipment.ship.upTo()) {
        send(shipment, List.of());
      }
      while (!shipment.isDone()) {
        long from = shipment.after.index() + 1;
        List<ReplicatedLogEntry> found =
            logEntryCache.read(from, shipment.ship.upTo(), messageBytes);
        if (found.isEmpty()) {
          read(to, queue, shipment, from);
          return;
        }
        send(shipment, found);
      }
      queue.removeFirst();
    }
    shipments.remove(to, queue);
  }

  private void read(GroupMemberId to, ArrayDeque<Shipment> queue, Shipment shipment, long from) {
    long last = Math.min(shipment.ship.upTo(), logEntryCache.first() - 1);
    Snapshot now = store.snapshot();
    thread.read(
        () -> {
          try (now) {
            return log.read(now, from, last, READ_BYTES);
          }
        },
        found -> {
          if (shipments.get(to) != queue) {
            return;
          }
          if (found.isEmpty()) {
            queue.removeFirst(); // trimmed in the meantime
          } else {
            sendInParts(shipment, found);
          }
          advance(to, queue);
        });
  }

  private void sendInParts(Shipment shipment, List<ReplicatedLogEntry> entries) {
    List<ReplicatedLogEntry> part = new ArrayList<>();
    long bytes = 0;
    for (ReplicatedLogEntry entry : entries) {
      long size = LogEntryFormat.bytes(entry);
      if (!part.isEmpty() && bytes + size > messageBytes) {
        send(shipment, List.copyOf(part));
        part.clear();
        bytes = 0;
      }
      part.add(entry);
      bytes += size;
    }
    send(shipment, List.copyOf(part));
  }

  private void send(Shipment shipment, List<ReplicatedLogEntry> entries) {
    ReplicatedLogAction.Ship ship = shipment.ship;
    LogPosition after = shipment.after;
    groupMemberEffects.send(
        ship.to(),
        new ReplicationGroupMessage.OfLog(
            ship.fetched()
                ? new LogReplicationMessage.Fetched(ship.epoch(), after, entries)
                : new LogReplicationMessage.Append(
                    ship.epoch(), after, entries, ship.committed())));
    if (!entries.isEmpty()) {
      ReplicatedLogEntry last = entries.getLast();
      shipment.after = new LogPosition(last.epoch(), last.index());
    }
  }
}
