package io.troupe.osd.coding;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/**
 * Writes the new shard files of one job, row by row, with several rows in flight. Not thread-safe.
 */
final class ShardWriter {
  /** A write or sync of a new shard has failed. */
  static final class TargetException extends IOException {
    private static final long serialVersionUID = 1;
    private final transient NodeId osd;

    TargetException(NodeId osd, String cause) {
      super("OSD " + osd + " cannot store a shard: " + cause);
      this.osd = osd;
    }

    NodeId osd() {
      return osd;
    }
  }

  private record Request(Stripe.Shard shard, CompletionStage<Long> incarnation) {}

  /**
   * A disk with a write cache would otherwise start to flush only at the end, while the coder
   * waits.
   */
  private static final int FLUSH_ROWS = 16;

  private final ShardClient client;
  private final Map<Integer, Stripe.Shard> targets;
  private final Set<CodingSafetyRule> rules;
  private final Deque<List<Request>> rows = new ArrayDeque<>();
  private final Map<Stripe.Shard, Long> incarnations = new HashMap<>();

  /** The last intermediate syncs. */
  private List<Request> flushes = List.of();

  private int unflushedRows;

  /**
   * Creates a writer.
   *
   * @param targets the new files, by their position in the stripe
   */
  ShardWriter(ShardClient client, Map<Integer, Stripe.Shard> targets, Set<CodingSafetyRule> rules) {
    this.client = client;
    this.targets = new TreeMap<>(targets);
    this.rules = rules;
  }

  Map<Integer, Stripe.Shard> targets() {
    return targets;
  }

  /**
   * Starts to write a row. Its buffers must not change until {@link #awaitAllBut} has covered it.
   */
  void write(long offset, int bytes, List<MemorySegment> buffers) throws TargetException {
    if (unflushedRows >= FLUSH_ROWS
        && flushes.stream().allMatch(flush -> flush.incarnation().toCompletableFuture().isDone())) {
      await(flushes);
      flushes = requestSyncs();
      unflushedRows = 0;
    }
    unflushedRows++;
    rows.add(
        targets.entrySet().stream()
            .map(
                e ->
                    new Request(
                        e.getValue(),
                        client.write(
                            e.getValue(), offset, buffers.get(e.getKey()).asSlice(0, bytes))))
            .toList());
  }

  /** Waits until at most that many of the newest rows are in flight. */
  void awaitAllBut(int newest) throws TargetException {
    while (rows.size() > newest) {
      await(rows.remove());
    }
  }

  /** Makes all files durable. */
  void sync() throws TargetException {
    awaitAllBut(0);
    if (rules.contains(CodingSafetyRule.SYNC_BEFORE_COMMIT)) {
      List<Request> last = requestSyncs();
      await(flushes);
      await(last);
    }
  }

  private List<Request> requestSyncs() {
    return targets.values().stream().map(shard -> new Request(shard, client.sync(shard))).toList();
  }

  private void await(List<Request> requests) throws TargetException {
    for (Request request : requests) {
      long incarnation;
      try {
        incarnation = Replies.await(request.incarnation());
      } catch (IOException e) {
        throw new TargetException(request.shard().osd(), String.valueOf(e.getMessage()));
      }
      if (incarnations.computeIfAbsent(request.shard(), shard -> incarnation) != incarnation
          && rules.contains(CodingSafetyRule.SAME_INCARNATION)) {
        throw new TargetException(request.shard().osd(), "it has restarted meanwhile");
      }
    }
  }
}
