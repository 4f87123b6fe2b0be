package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.ByteSize;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.IntUnaryOperator;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The state of the cluster's coded replica sets, as their masters report it.
 *
 * @param answered by set
 * @param unanswered the sets whose state is unknown, with the cause. They may have shards on any
 *     OSD
 * @param stripes by set; a set is absent if the placement of its stripes is unknown
 */
public record CodedSetsReport(
    Map<Integer, CodingStatus> answered,
    Map<Integer, String> unanswered,
    Map<Integer, StripeHealth> stripes) {
  /** The report of a cluster without erasure codes. */
  public static final CodedSetsReport EMPTY = new CodedSetsReport(Map.of(), Map.of(), Map.of());

  public CodedSetsReport {
    answered = Collections.unmodifiableMap(new TreeMap<>(answered));
    unanswered = Collections.unmodifiableMap(new TreeMap<>(unanswered));
    stripes = Collections.unmodifiableMap(new TreeMap<>(stripes));
  }

  /** Asks all masters at once, which takes a few seconds at most. */
  public static CodedSetsReport fetch(CliConnection troupe, ClusterView view)
      throws InterruptedException {
    return fetch(troupe, view, set -> 0);
  }

  /**
   * Asks all masters at once, and has them code their segments.
   *
   * @param codeBelow by set; see {@link ReplicaCommand.Coding}
   */
  public static CodedSetsReport fetch(
      CliConnection troupe, ClusterView view, IntUnaryOperator codeBelow)
      throws InterruptedException {
    Map<Integer, CodingStatus> answered = new TreeMap<>();
    Map<Integer, String> unanswered = new TreeMap<>();
    Map<Integer, CompletionStage<CodingStatus>> asked = new TreeMap<>();
    Map<Integer, CompletionStage<Optional<StripeHealth>>> askedStripes = new TreeMap<>();
    for (ReplicaSet set : view.sets()) {
      if (set.redundancy().code().isEmpty() || set.begins()) {
        continue;
      }
      if (view.spare(set) < 0) {
        unanswered.put(set.number(), "most of its members are offline");
      } else {
        asked.put(
            set.number(),
            troupe.admin().codingStatus(set.number(), codeBelow.applyAsInt(set.number())));
        if (ClusterFeature.SHARD_REPORTS.isEnabled(view)) {
          askedStripes.put(
              set.number(),
              troupe
                  .admin()
                  .stripeHealth(set.number())
                  .handle((health, failure) -> Optional.ofNullable(health)));
        }
      }
    }
    for (Map.Entry<Integer, CompletionStage<CodingStatus>> reply : asked.entrySet()) {
      try {
        answered.put(reply.getKey(), troupe.await(reply.getValue()));
      } catch (FsException e) {
        unanswered.put(reply.getKey(), e.detail());
      }
    }
    Map<Integer, StripeHealth> stripes = new TreeMap<>();
    for (var reply : askedStripes.entrySet()) {
      troupe.await(reply.getValue()).ifPresent(health -> stripes.put(reply.getKey(), health));
    }
    return new CodedSetsReport(answered, unanswered, stripes).withoutOutdated(view);
  }

  /** Treats a set as unanswered if its status still counts on the shards of an offline OSD. */
  CodedSetsReport withoutOutdated(ClusterView view) {
    Map<Integer, CodingStatus> current = new TreeMap<>();
    Map<Integer, String> unknown = new TreeMap<>(unanswered);
    answered.forEach(
        (set, status) -> {
          if (status.shards().stream().anyMatch(s -> s.isOnline() && !view.isOnline(s.osd()))) {
            unknown.put(set, "its master has not yet noticed that an OSD is offline");
          } else {
            current.put(set, status);
          }
        });
    return new CodedSetsReport(current, unknown, stripes);
  }

  public boolean isEmpty() {
    return answered.isEmpty() && unanswered.isEmpty();
  }

  /** Sums a size over the sets that have answered. */
  public long sum(ToLongFunction<CodingStatus> bytes) {
    return answered.values().stream().mapToLong(bytes).sum();
  }

  /** Returns the raw space of all shards. */
  public long shardBytes() {
    return shards().mapToLong(CodingStatus.ShardUsage::bytes).sum();
  }

  /** Returns the raw space of the known shards on one OSD. */
  long shardBytes(NodeId osd) {
    return shards()
        .filter(s -> s.osd().equals(osd))
        .mapToLong(CodingStatus.ShardUsage::bytes)
        .sum();
  }

  private Stream<CodingStatus.ShardUsage> shards() {
    return answered.values().stream().flatMap(s -> s.shards().stream());
  }

  /** Whether an OSD is known to hold no shards. */
  boolean hasNoShardsOn(NodeId osd) {
    return unanswered.isEmpty() && shardBytes(osd) == 0;
  }

  /** Returns the sets that have shards on an OSD. */
  Map<Integer, CodingStatus> setsWithShardsOn(NodeId osd) {
    Map<Integer, CodingStatus> sets = new TreeMap<>(answered);
    sets.values().removeIf(status -> status.shards().stream().noneMatch(s -> s.osd().equals(osd)));
    return sets;
  }

  /**
   * Whether an OSD has shards of a set in which some stripe cannot be read without an offline OSD.
   */
  boolean mayNeed(NodeId osd) {
    return setsWithShardsOn(osd).values().stream().anyMatch(status -> status.spareShards() < 0);
  }

  /** Returns why shards cannot leave an OSD, if a master has said so. */
  Optional<String> obstacle(NodeId osd) {
    return setsWithShardsOn(osd).values().stream().flatMap(s -> s.blocked().stream()).findFirst();
  }

  /** Describes the shards that an OSD still holds or may hold; empty if there are none. */
  Optional<String> remainingOn(NodeId osd) {
    if (shardBytes(osd) > 0) {
      return Optional.of(
          ByteSize.format(shardBytes(osd))
              + " of shards left"
              + obstacle(osd).map(reason -> ", blocked: " + reason).orElse(""));
    }
    return unanswered.keySet().stream()
        .findFirst()
        .map(set -> "waiting for replica set " + set + " to report its shards");
  }

  /** Whether a set is known to have a stripe that one more failure makes unreadable. */
  boolean isEndangered(int set) {
    return Optional.ofNullable(answered.get(set)).filter(s -> s.spareShards() <= 0).isPresent();
  }

  /** Whether a shard is known to be missing, corrupt or unreachable. */
  boolean isDegraded() {
    return answered.entrySet().stream()
        .anyMatch(
            e ->
                e.getValue().spareShards()
                    < ReplicaSet.codeOf(e.getKey()).orElseThrow().parityShards());
  }

  /** Returns how many more OSDs every known stripe can lose. */
  OptionalInt spareShards() {
    return answered.values().stream()
        .filter(s -> !s.shards().isEmpty())
        .mapToInt(CodingStatus::spareShards)
        .min();
  }

  /** Returns the distinct reasons why sets make no progress. */
  List<String> blocked() {
    return answered.values().stream().flatMap(s -> s.blocked().stream()).distinct().toList();
  }

  public Map<String, Object> json() {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("waitingBytes", sum(CodingStatus::waitingBytes));
    all.put("codedBytes", sum(CodingStatus::codedBytes));
    all.put("shardBytes", shardBytes());
    all.put("degradedBytes", sum(CodingStatus::degradedBytes));
    all.put("unreadableBytes", sum(CodingStatus::unreadableBytes));
    spareShards().ifPresent(spare -> all.put("spareShards", spare));
    all.put("blocked", blocked());
    all.put("unansweredSets", List.copyOf(unanswered.keySet()));
    return all;
  }

  /** Returns the sizes in one line. */
  public String text() {
    return "%s coded in %s of shards, %s waiting in copies"
        .formatted(
            ByteSize.format(sum(CodingStatus::codedBytes)),
            ByteSize.format(shardBytes()),
            ByteSize.format(sum(CodingStatus::waitingBytes)));
  }
}
