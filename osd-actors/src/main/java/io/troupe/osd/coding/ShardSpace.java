package io.troupe.osd.coding;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.OsdDiskReserveGuard.Purpose;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides whether an OSD has room for a shard. It asks a nearly full OSD, because the registry's
 * figure is seconds old and omits the recovery reserve. Not thread-safe.
 */
final class ShardSpace {
  /** The registry is believed if it shows so many times the recovery reserve. */
  private static final int AMPLE_RESERVES = 8;

  private static final long MAX_AGE_MILLIS = Duration.ofSeconds(5).toMillis();

  private final ShardClient client;
  private final Map<NodeId, Long> answers = new HashMap<>();
  private long expiredAtMillis;

  ShardSpace(ShardClient client) {
    this.client = client;
  }

  /** May wait for the OSD. A shard that replaces another one there may use its last space. */
  boolean hasRoom(ShardHost host, long shardBytes, boolean replaces) {
    long reserve = host.recoveryReserveBytes();
    Purpose purpose = replaces ? Purpose.REPLACEMENT : Purpose.RECOVERY;
    return host.freeBytes() - shardBytes >= AMPLE_RESERVES * reserve
        || (reserve > 0
            && answers.computeIfAbsent(host.osd(), this::ask) - shardBytes
                >= purpose.keptBytes(reserve));
  }

  /** Whether a shard would leave an OSD's clients less space than its recovery reserve. */
  static boolean wouldFill(ShardHost host, long shardBytes) {
    return host.freeBytes() - shardBytes < host.recoveryReserveBytes();
  }

  private long ask(NodeId osd) {
    try {
      return Replies.await(client.freeBytes(osd));
    } catch (IOException e) {
      return 0; // it would not take a write either
    }
  }

  void expire(long nowMillis) {
    if (Math.abs(nowMillis - expiredAtMillis) >= MAX_AGE_MILLIS) {
      expiredAtMillis = nowMillis;
      answers.clear();
    }
  }

  /** Forgets the answer of an OSD whose space is about to change. */
  void forget(NodeId osd) {
    answers.remove(osd);
  }
}
