package io.troupe.osd.replicaset;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.osd.coding.Replies;
import io.troupe.osd.store.BlockAllocationTracker;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.ReplicaHealingCheckpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The master's part in healing. It publishes {@link ReplicaHealingCheckpoint}s, collects the
 * members' reports, and decides whether another member should serve. One thread calls {@link
 * #step}; the rest is thread-safe.
 */
public final class ReplicaSetHealingCoordinator implements LocalReplicaMaintainer.Leadership {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaSetHealingCoordinator.class);

  /** The time between checkpoints while no member waits for one. Each is a commit. */
  private static final long CHECKPOINT_NANOS = Duration.ofSeconds(5).toNanos();

  /** The list of members can lack a learner for a moment. */
  private static final long FORGET_NANOS = Duration.ofSeconds(30).toNanos();

  private static final int MAX_SYNCS_WITHOUT_QUORUM = 2;

  private static final class MonitoredMember {
    /** The member's id in the group, and its id when the last report was requested. */
    volatile Optional<GroupMemberId> joinedAs = Optional.empty();

    volatile Optional<GroupMemberId> reportedAs = Optional.empty();
    volatile Optional<OldReleaseReplicaHealer> legacy = Optional.empty();
    OptionalLong token = OptionalLong.empty();
    Optional<ReplicaWatermark> state = Optional.empty();
    long listedAt;
    long absences;

    MonitoredMember(long now) {
      listedAt = now;
    }
  }

  private final LocalReplicaMaintainer localMember;
  private final NodeId self;
  private final ReplicatedDisk disk;
  private final PeerSegmentClient replicaSetClient;
  private final ReplicaCompletenessTracker completeness;
  private final BlockAllocationTracker blockAllocationTracker;
  private final BooleanSupplier isCounted;
  private final long masterStart;
  private final Map<NodeId, MonitoredMember> contacts = new ConcurrentHashMap<>();
  private CompletableFuture<?> publishing = CompletableFuture.completedFuture(null);
  private volatile Optional<ReplicaHealingCheckpoint> published = Optional.empty();
  private long publishedAt;

  /** Must be created before the store takes its first write. */
  public ReplicaSetHealingCoordinator(ReplicatedDisk disk, ObjectStore store) {
    this.localMember = disk.member();
    this.self = localMember.id().node();
    this.disk = disk;
    this.replicaSetClient = disk.replicaSetClient();
    this.completeness = disk.completeness();
    this.blockAllocationTracker = store.allocations();
    this.isCounted = store::isCounted;
    this.masterStart = blockAllocationTracker.end();
    completeness.beginAt(masterStart);
    completeness.reported(self, localMember.reportFromMemory());
    disk.monitoredBy(this);
    localMember.beginLeadership(this);
  }

  @Override
  public boolean serves() {
    return disk.serves();
  }

  @Override
  public void counted(long bytes, long settled) {
    if (isCounted.getAsBoolean()) {
      blockAllocationTracker.correctBytes(bytes, settled);
    }
  }

  private MonitoredMember contact(NodeId node) {
    return contacts.computeIfAbsent(node, n -> new MonitoredMember(localMember.now()));
  }

  /** Asks all members for their reports, and publishes a checkpoint if one is due. */
  public void step() {
    Map<NodeId, Optional<GroupMemberId>> ids = new HashMap<>();
    contacts.forEach((node, monitoredMember) -> ids.put(node, monitoredMember.joinedAs));
    Map<NodeId, CompletionStage<ReplicaStatusReport>> replies = new LinkedHashMap<>();
    replies.put(self, CompletableFuture.completedFuture(localMember.reportFromMemory()));
    for (PeerSegmentClient.Member m : replicaSetClient.members()) {
      replies.put(
          m.node(), ReplicatedSegmentFile.startOrFail(() -> replicaSetClient.report(m.node())));
    }
    replies.forEach(
        (node, reply) -> receive(node, reply, ids.getOrDefault(node, Optional.empty())));
    contacts
        .values()
        .removeIf(monitoredMember -> localMember.now() - monitoredMember.listedAt > FORGET_NANOS);
    completeness.retain(contacts.keySet());
    publish();
  }

  private void receive(
      NodeId node, CompletionStage<ReplicaStatusReport> reply, Optional<GroupMemberId> id) {
    MonitoredMember monitoredMember = contact(node);
    try {
      ReplicaStatusReport report = Replies.await(reply);
      monitoredMember.legacy =
          monitoredMember.legacy.filter(
              l -> !report.healsItself() && l.continuesIn(report.state()));
      if (!report.healsItself() && monitoredMember.legacy.isEmpty()) {
        monitoredMember.legacy =
            Optional.of(
                new OldReleaseReplicaHealer(localMember, replicaSetClient, node, report.state()));
      }
      completeness.reported(node, monitoredMember.legacy.map(l -> l.amend(report)).orElse(report));
      ReplicaWatermark state = report.state();
      if (monitoredMember
          .state
          .filter(s -> s.replicaId() == state.replicaId() && s.generation() > state.generation())
          .isPresent()) {
        LOG.warn("objects={} member={} event=copy-is-older", disk.name(), node);
      }
      monitoredMember.state = Optional.of(state);
      monitoredMember.reportedAs = id;
      monitoredMember.token =
          OptionalLong.of(report.state().incarnation() + monitoredMember.absences);
    } catch (IOException e) {
      completeness.silent(node);
      monitoredMember.absences++;
      monitoredMember.token =
          OptionalLong.of(monitoredMember.token.orElse(0)); // checkpoints name all members
    }
    monitoredMember.listedAt = localMember.now();
  }

  private void publish() {
    if (!publishing.isDone()) {
      return;
    }
    Map<NodeId, Long> rejoinTokens = new HashMap<>();
    contacts.forEach(
        (node, monitoredMember) -> monitoredMember.token.ifPresent(t -> rejoinTokens.put(node, t)));
    ReplicaHealingCheckpoint next =
        new ReplicaHealingCheckpoint(
            blockAllocationTracker.settled(),
            blockAllocationTracker.bytes(),
            rejoinTokens,
            masterStart);
    boolean isDue =
        published.filter(last -> last.rejoinTokens().equals(rejoinTokens)).isEmpty()
            || localMember.now() - publishedAt >= CHECKPOINT_NANOS
            || contacts.keySet().stream().anyMatch(completeness::isBehind);
    if (isDue && !published.equals(Optional.of(next))) {
      publishedAt = localMember.now();
      publishing =
          blockAllocationTracker
              .publish(next)
              .thenRun(() -> published = Optional.of(next))
              .toCompletableFuture();
    }
  }

  /**
   * Heals the members of older releases for one burst; returns as {@link
   * LocalReplicaMaintainer#heal}.
   */
  public Optional<Duration> healLegacyMembers() {
    Optional<Duration> pause = Optional.empty();
    for (PeerSegmentClient.Member m : replicaSetClient.members()) {
      Optional<OldReleaseReplicaHealer> legacy = contact(m.node()).legacy;
      Optional<ReplicaStatusReport> report = completeness.report(m.node());
      if (legacy.isEmpty() || report.isEmpty()) {
        continue;
      }
      try {
        long settled = published.map(ReplicaHealingCheckpoint::settled).orElse(0L);
        if (completeness.has(m.node(), settled)) {
          legacy.get().advanceWatermark(report.get().state(), settled);
        } else if (completeness.isBehind(m.node())) {
          Optional<Duration> rest = legacy.get().heal(report.get().state());
          pause = rest.isPresent() ? rest : pause;
        }
      } catch (IOException | StoreException e) {
        LOG.debug("member={} event=not-healed cause=\"{}\"", m.node(), e.getMessage());
      }
    }
    return pause;
  }

  /** Whether another member answers now. Blocks until its reply or the timeout. */
  public boolean probe(NodeId node) {
    return ReplicatedSegmentFile.startOrFail(() -> replicaSetClient.report(node))
        .handle((report, failure) -> failure == null)
        .toCompletableFuture()
        .join();
  }

  /** See {@link ReplicaCompletenessTracker#isComplete}. */
  public boolean isComplete(NodeId node) {
    return completeness.isComplete(node, replicaSetClient.members());
  }

  /**
   * How much of the set a member has, in percent; 100 only if it is complete.
   *
   * @param memberId the node's id in the group. A node that has rejoined counts only after its next
   *     report
   */
  public int recoveredPercent(NodeId node, GroupMemberId memberId) {
    MonitoredMember monitoredMember = contact(node);
    monitoredMember.joinedAs = Optional.of(memberId);
    // A silent member may be back in the log with an empty disk before it can be asked.
    Optional<ReplicaStatusReport> report = completeness.report(node);
    if (report.isPresent()
        && monitoredMember.reportedAs.equals(Optional.of(memberId))
        && isComplete(node)) {
      return 100;
    }
    long healed = report.map(r -> r.progress().bytes()).orElse(0L);
    return (int) Math.min(99, 100 * healed / Math.max(1, blockAllocationTracker.bytes()));
  }

  /** Why this node should let another member serve, if it should. */
  public Optional<String> reasonToStepDown() {
    ReplicaDiskHealthMonitor.State health = localMember.health();
    if (disk.syncsWithoutQuorum().get() >= MAX_SYNCS_WITHOUT_QUORUM) {
      disk.syncsWithoutQuorum().set(0);
      return Optional.of("the master can replicate its log to a quorum, but not its data blocks");
    }
    boolean hasSuccessor =
        replicaSetClient.members().stream()
            .filter(PeerSegmentClient.Member::isVoter)
            .flatMap(m -> completeness.report(m.node()).stream())
            .anyMatch(report -> report.health() == ReplicaDiskHealthMonitor.State.OK);
    Optional<String> fault =
        switch (health) {
          case OK, SLOW, FAILING -> Optional.empty(); // a failed write steps down by itself
          case STALLED -> Optional.of("its data disk does not respond");
          case INDEX_DAMAGED -> Optional.of("its index is damaged");
        };
    return fault.filter(reason -> hasSuccessor);
  }

  /** See {@link io.troupe.osd.store.SegmentDisk#checkCopies}. */
  ReplicaScrubResult check(FileId file, long from, long below, int objects, int lost) {
    ReplicaScrubResult all = ReplicaScrubResult.NONE;
    for (PeerSegmentClient.Member m : replicaSetClient.members()) {
      ReplicaScrubResult one = new ReplicaScrubResult(0, objects);
      Optional<OldReleaseReplicaHealer> legacy = contact(m.node()).legacy;
      try {
        if (completeness.report(m.node()).isPresent() && !completeness.isBehind(m.node())) {
          one =
              legacy.isPresent()
                  ? legacy.get().check(file, from, below)
                  : Replies.await(replicaSetClient.check(m.node(), file, from, below));
        }
      } catch (IOException e) {
        LOG.debug("member={} event=not-checked cause=\"{}\"", m.node(), e.getMessage());
      }
      all = all.plus(new ReplicaScrubResult(one.repaired(), Math.max(0, one.unchecked() - lost)));
    }
    return all;
  }
}
