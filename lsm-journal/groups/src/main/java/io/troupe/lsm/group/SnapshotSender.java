package io.troupe.lsm.group;

import io.troupe.lsm.replicated.GroupMemberId;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends snapshots to members that need trimmed entries. The receiver requests each chunk, and a few
 * are buffered until acknowledged. A transfer to a silent receiver is abandoned; the log requests
 * another if needed.
 */
final class SnapshotSender {

  /** Maximum number of unacknowledged chunks. */
  static final int WINDOW = 4;

  private static final int MAX_TRANSFERS = 2; // each pins a snapshot

  /** Retry intervals of silence after which a transfer is abandoned. */
  private static final int ABANDON_AFTER_RETRIES = 30;

  /** Retry intervals of silence after which a transfer restarts, if the receiver still needs it. */
  private static final int RESTART_AFTER_RETRIES = 10;

  private static final class OutgoingTransfer {
    final long transfer;
    final SnapshotChunkReader source;
    final long retainAfter;
    final TreeMap<Long, ReplicationGroupMessage.Chunk> unacknowledged = new TreeMap<>();
    SnapshotChunkReader.@Nullable SnapshotInfo snapshotInfo;
    long nextChunk;
    long acknowledged;
    boolean reading;
    boolean exhausted;
    long lastPullAt;

    OutgoingTransfer(long transfer, SnapshotChunkReader source, long retainAfter, long now) {
      this.transfer = transfer;
      this.source = source;
      this.retainAfter = retainAfter;
      this.lastPullAt = now;
    }
  }

  private final ReplicationGroupBackingStore store;
  private final GroupMemberExecutor thread;
  private final ReplicatedLogStore log;
  private final LocalGroupKeyRanges ranges;
  private final ReplicationGroupSettings settings;
  private final GroupMemberOutputListener groupMemberEffects;
  private final LongSupplier transferIds;
  private final LongSupplier retryNanos;
  private final Map<GroupMemberId, OutgoingTransfer> transfers = new HashMap<>();

  SnapshotSender(
      ReplicationGroupBackingStore store,
      GroupMemberExecutor thread,
      ReplicatedLogStore log,
      LocalGroupKeyRanges ranges,
      ReplicationGroupSettings settings,
      GroupMemberOutputListener groupMemberEffects,
      LongSupplier transferIds,
      LongSupplier retryNanos) {
    this.store = store;
    this.thread = thread;
    this.log = log;
    this.ranges = ranges;
    this.settings = settings;
    this.groupMemberEffects = groupMemberEffects;
    this.transferIds = transferIds;
    this.retryNanos = retryNanos;
  }

  /** Starts a transfer to a member, or repeats its offer. */
  void ship(GroupMemberId to, long applied, long now) {
    OutgoingTransfer known = transfers.get(to);
    if (known != null && now - known.lastPullAt > RESTART_AFTER_RETRIES * retryNanos.getAsLong()) {
      onClose(to, known.transfer); // the receiver may have restarted and lost the transfer
    } else if (known != null) {
      if (known.acknowledged == 0) {
        offer(to, known);
      }
      return;
    }
    if (transfers.size() >= MAX_TRANSFERS) {
      return; // the log asks again
    }
    var source = new SnapshotChunkReader(store.snapshot(), log, ranges, settings.messageBytes());
    var outgoing = new OutgoingTransfer(transferIds.getAsLong(), source, applied, now);
    transfers.put(to, outgoing);
    thread.read(source::open, opened -> opened(to, outgoing, opened));
  }

  /**
   * The index after which entries must be retained, because receivers need them after their
   * snapshots.
   */
  long retainAfter() {
    long retainAfter = Long.MAX_VALUE;
    for (OutgoingTransfer outgoing : transfers.values()) {
      retainAfter = Math.min(retainAfter, outgoing.retainAfter);
    }
    return retainAfter;
  }

  void onPull(GroupMemberId from, ReplicationGroupMessage.Pull pull, long now) {
    OutgoingTransfer outgoing = transfers.get(from);
    if (outgoing == null || outgoing.transfer != pull.transfer()) {
      groupMemberEffects.send(from, new ReplicationGroupMessage.Close(pull.transfer()));
      return;
    }
    if (pull.next() < outgoing.acknowledged || pull.next() > outgoing.nextChunk) {
      return; // late, or never sent
    }
    outgoing.lastPullAt = now;
    outgoing.acknowledged = pull.next();
    outgoing.unacknowledged.headMap(pull.next(), false).clear();
    if (pull.retry()) {
      outgoing.unacknowledged.values().forEach(chunk -> groupMemberEffects.send(from, chunk));
    }
    sendNextChunk(from, outgoing);
  }

  void onClose(GroupMemberId from, long transfer) {
    OutgoingTransfer outgoing = transfers.get(from);
    if (outgoing != null && outgoing.transfer == transfer) {
      transfers.remove(from);
      thread.close(outgoing.source);
    }
  }

  void onTick(long now) {
    Iterator<OutgoingTransfer> all = transfers.values().iterator();
    while (all.hasNext()) {
      OutgoingTransfer outgoing = all.next();
      if (now - outgoing.lastPullAt > ABANDON_AFTER_RETRIES * retryNanos.getAsLong()) {
        all.remove();
        thread.close(outgoing.source);
      }
    }
  }

  /** Releases all pinned snapshots. */
  void close() {
    transfers.values().forEach(outgoing -> thread.close(outgoing.source));
    transfers.clear();
  }

  private void opened(
      GroupMemberId to,
      OutgoingTransfer outgoing,
      Optional<SnapshotChunkReader.SnapshotInfo> opened) {
    if (transfers.get(to) != outgoing) {
      return;
    }
    if (opened.isEmpty()) {
      onClose(to, outgoing.transfer);
      return;
    }
    outgoing.snapshotInfo = opened.get();
    offer(to, outgoing);
  }

  private void offer(GroupMemberId to, OutgoingTransfer outgoing) {
    SnapshotChunkReader.SnapshotInfo snapshotInfo = outgoing.snapshotInfo;
    if (snapshotInfo != null) {
      groupMemberEffects.send(
          to,
          new ReplicationGroupMessage.Offer(
              outgoing.transfer,
              snapshotInfo.at().position(),
              snapshotInfo.at().membership(),
              snapshotInfo.bytes()));
    }
  }

  private void sendNextChunk(GroupMemberId to, OutgoingTransfer outgoing) {
    if (outgoing.snapshotInfo == null
        || outgoing.reading
        || outgoing.exhausted
        || outgoing.nextChunk >= outgoing.acknowledged + WINDOW) {
      return;
    }
    outgoing.reading = true;
    thread.read(
        outgoing.source::next,
        part -> {
          outgoing.reading = false;
          if (transfers.get(to) == outgoing && part.isPresent()) {
            var chunk =
                new ReplicationGroupMessage.Chunk(
                    outgoing.transfer, outgoing.nextChunk, part.get().bytes(), part.get().last());
            outgoing.unacknowledged.put(outgoing.nextChunk++, chunk);
            outgoing.exhausted = chunk.last();
            groupMemberEffects.send(to, chunk);
            sendNextChunk(to, outgoing);
          }
        });
  }
}
