package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.ReplicatedLog;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Receives one snapshot at a time: requests chunks, stages them in order, and requests more once
 * they are written. {@link SnapshotInstaller} then installs the complete snapshot.
 */
final class SnapshotReceiver {

  /** The number of failed attempts after which a transfer is abandoned. */
  private static final int MAX_RETRIES = 10;

  private static final class IncomingTransfer {
    final GroupMemberId from;
    final ReplicationGroupMessage.Offer offer;
    final TreeMap<Long, ReplicationGroupMessage.Chunk> buffered = new TreeMap<>();
    long next;
    long bytes;
    long requestedAt;
    int unansweredPulls;
    boolean complete;

    IncomingTransfer(GroupMemberId from, ReplicationGroupMessage.Offer offer) {
      this.from = from;
      this.offer = offer;
    }

    LogPositionWithMembership at() {
      return new LogPositionWithMembership(offer.position(), offer.membership());
    }
  }

  private final ReplicatedLog core;
  private final SnapshotStagingArea staging;
  private final LocalGroupKeyRanges ranges;
  private final SnapshotInstaller snapshotInstaller;
  private final SerialBatchCommitter committer;
  private final GroupMemberOutputListener groupMemberEffects;

  private @Nullable IncomingTransfer current;

  /** Whether chunks of an abandoned transfer may still be staged. */
  private boolean hasStaleChunks;

  SnapshotReceiver(
      ReplicatedLog core,
      SnapshotStagingArea staging,
      LocalGroupKeyRanges ranges,
      SnapshotInstaller snapshotInstaller,
      SerialBatchCommitter committer,
      GroupMemberOutputListener groupMemberEffects) {
    this.core = core;
    this.staging = staging;
    this.ranges = ranges;
    this.snapshotInstaller = snapshotInstaller;
    this.committer = committer;
    this.groupMemberEffects = groupMemberEffects;
  }

  /** The progress of the current transfer, if any. */
  Optional<SnapshotTransferProgress> progress() {
    IncomingTransfer incoming = current;
    return incoming == null
        ? Optional.empty()
        : Optional.of(
            new SnapshotTransferProgress(
                incoming.from, incoming.bytes, incoming.offer.bytes(), incoming.complete));
  }

  void onOffer(GroupMemberId from, ReplicationGroupMessage.Offer offer, long now) {
    IncomingTransfer known = current;
    if (known != null && known.from.equals(from) && known.offer.transfer() == offer.transfer()) {
      return; // duplicate
    }
    boolean superseded = known != null && known.from.equals(from) && !known.complete;
    if ((known != null && !superseded) || snapshotInstaller.isActive() || !committer.isIdle()) {
      return; // the offer will be repeated
    }
    if (core.isServing() || !core.wantsSnapshot(offer.position())) {
      groupMemberEffects.send(from, new ReplicationGroupMessage.Close(offer.transfer()));
      return;
    }
    var incoming = new IncomingTransfer(from, offer);
    current = incoming;
    pull(incoming, false, now);
  }

  void onChunk(GroupMemberId from, ReplicationGroupMessage.Chunk chunk, long now) {
    IncomingTransfer incoming = current;
    if (incoming == null
        || incoming.offer.transfer() != chunk.transfer()
        || !incoming.from.equals(from)) {
      groupMemberEffects.send(from, new ReplicationGroupMessage.Close(chunk.transfer()));
    } else if (!incoming.complete
        && chunk.number() >= incoming.next
        && chunk.number() < incoming.next + SnapshotSender.WINDOW
        && chunk.bytes().length <= ReplicationGroupSettings.MAX_MESSAGE_BYTES) {
      incoming.buffered.put(chunk.number(), chunk);
      incoming.unansweredPulls = 0;
      write(incoming, now);
    }
  }

  void onClose(GroupMemberId from, long transfer) {
    IncomingTransfer incoming = current;
    if (incoming != null
        && incoming.from.equals(from)
        && incoming.offer.transfer() == transfer
        && !incoming.complete) {
      end(incoming);
    }
  }

  void onTick(long now) {
    IncomingTransfer incoming = current;
    if (incoming == null) {
      clearStaleChunks();
      return;
    }
    if (now - incoming.requestedAt < core.retryNanos(incoming.unansweredPulls)) {
      return;
    }
    if (!incoming.complete && committer.refusals() >= MAX_RETRIES) {
      // Abort, so that the sender does not pin a snapshot for as long as this disk is full.
      committer.cancelRetry();
      close(incoming);
    } else if (incoming.complete || !committer.isIdle()) {
      pull(incoming, false, now); // keep the transfer alive at the sender
    } else if (incoming.unansweredPulls++ >= MAX_RETRIES
        || !core.wantsSnapshot(incoming.offer.position())) {
      close(incoming);
    } else {
      pull(incoming, true, now);
    }
  }

  private void clearStaleChunks() {
    if (hasStaleChunks && committer.isIdle()) {
      hasStaleChunks = false;
      var batch = new WriteBatch();
      staging.clear(batch);
      committer.commit(batch, Durability.OS, () -> {});
    }
  }

  private void write(IncomingTransfer incoming, long now) {
    if (!committer.isIdle()) {
      return;
    }
    ReplicationGroupMessage.Chunk chunk = incoming.buffered.remove(incoming.next);
    if (chunk == null) {
      return;
    }
    try {
      ranges.put(new WriteBatch(), chunk.bytes());
    } catch (MalformedGroupDataException e) {
      close(incoming); // the sender has different ranges or sent garbage
      return;
    }
    var batch = new WriteBatch();
    if (chunk.number() == 0) {
      staging.clear(batch);
    }
    staging.put(batch, chunk.number(), chunk.bytes());
    committer.commit(batch, Durability.OS, () -> written(incoming, chunk, now));
  }

  private void written(IncomingTransfer incoming, ReplicationGroupMessage.Chunk chunk, long now) {
    if (current != incoming) {
      return;
    }
    incoming.next++;
    incoming.bytes += chunk.bytes().length;
    incoming.buffered.headMap(incoming.next, false).clear();
    if (chunk.last()) {
      incoming.complete = true;
      incoming.buffered.clear();
      snapshotInstaller.begin(incoming.at(), () -> close(incoming));
    } else {
      pull(incoming, false, now);
      write(incoming, now);
    }
  }

  private void pull(IncomingTransfer incoming, boolean isRetry, long now) {
    incoming.requestedAt = now;
    groupMemberEffects.send(
        incoming.from,
        new ReplicationGroupMessage.Pull(incoming.offer.transfer(), incoming.next, isRetry));
  }

  private void close(IncomingTransfer incoming) {
    groupMemberEffects.send(
        incoming.from, new ReplicationGroupMessage.Close(incoming.offer.transfer()));
    end(incoming);
  }

  private void end(IncomingTransfer incoming) {
    hasStaleChunks |= !incoming.complete;
    current = null;
  }
}
