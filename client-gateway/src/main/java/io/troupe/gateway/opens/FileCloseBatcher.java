package io.troupe.gateway.opens;

import io.troupe.actors.id.PartitionId;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Sends closes to the MRC in batches. No caller waits for them, and single requests would delay
 * more urgent ones. The only cost is that deleting a file with a pending close takes a slower path.
 * Confined to the gateway actor.
 */
public final class FileCloseBatcher {
  /** A partition's batch is sent at once when it reaches this size. */
  static final int MAX_WAITING = 64;

  /** The delay of a smaller batch. The timer may add some tenths of a second. */
  static final Duration DELAY = Duration.ofMillis(10);

  /** Sends a list; returns at once. */
  public interface Sender {
    void send(PartitionId partition, List<Long> inodes);
  }

  private final Timer timer;
  private final Sender sender;
  private final Map<PartitionId, List<Long>> waiting = new HashMap<>();

  public FileCloseBatcher(Timer timer, Sender sender) {
    this.timer = timer;
    this.sender = sender;
  }

  /** Queues the close of one open. */
  public void add(PartitionId partition, long inode) {
    List<Long> inodes = waiting.computeIfAbsent(partition, p -> new ArrayList<>());
    inodes.add(inode);
    int n = inodes.size();
    if (n >= MAX_WAITING) {
      send(partition);
    } else if (n == 1) {
      timer.after(DELAY, () -> send(partition));
    }
  }

  /** Sends the partition's queued closes now, ahead of a request that depends on them. */
  public void send(PartitionId partition) {
    List<Long> inodes = take(partition);
    if (!inodes.isEmpty()) {
      sender.send(partition, inodes);
    }
  }

  /** Removes and returns the partition's queued closes. */
  List<Long> take(PartitionId partition) {
    return Objects.requireNonNullElse(waiting.remove(partition), List.of());
  }

  public void sendAll() {
    List.copyOf(waiting.keySet()).forEach(this::send);
  }

  public boolean isEmpty() {
    return waiting.isEmpty();
  }
}
