package io.troupe.osd.set;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.CheckedCopy;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.osd.store.Allocations;
import io.troupe.osd.store.Checkpoint;
import io.troupe.osd.store.ObjectStore;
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
 * The master's part in healing. It publishes {@link Checkpoint}s, collects the members' reports,
 * and decides whether another member should serve. One thread calls {@link #step}; the rest is
 * thread-safe.
 */
public final class SetMonitor implements SetMember.Tenure {
  private static final Logger LOG = LoggerFactory.getLogger(SetMonitor.class);

  /** The time between checkpoints while no member waits for one. Each is a commit. */
  private static final long CHECKPOINT_NANOS = Duration.ofSeconds(5).toNanos();

  /** The list of members can lack a learner for a moment. */
  private static final long FORGET_NANOS = Duration.ofSeconds(30).toNanos();

  private static final int MAX_SYNCS_WITHOUT_QUORUM = 2;

  private static final class Contact {
    /** The member's id in the group, and its id when the last report was requested. */
    volatile Optional<MemberId> joinedAs = Optional.empty();

    volatile Optional<MemberId> reportedAs = Optional.empty();
    volatile Optional<LegacyMember> legacy = Optional.empty();
    OptionalLong token = OptionalLong.empty();
    Optional<CopyState> state = Optional.empty();
    long listedAt;
    long absences;

    Contact(long now) {
      listedAt = now;
    }
  }

  private final SetMember own;
  private final NodeId self;
  private final CopiedDisk disk;
  private final Copies copies;
  private final Completeness completeness;
  private final Allocations allocations;
  private final BooleanSupplier isCounted;
  private final Map<NodeId, Contact> contacts = new ConcurrentHashMap<>();
  private CompletableFuture<?> publishing = CompletableFuture.completedFuture(null);
  private volatile Optional<Checkpoint> published = Optional.empty();
  private long publishedAt;

  /** Must be created before the store takes its first write. */
  public SetMonitor(CopiedDisk disk, ObjectStore store) {
    this.own = disk.member();
    this.self = own.id().node();
    this.disk = disk;
    this.copies = disk.copies();
    this.completeness = disk.completeness();
    this.allocations = store.allocations();
    this.isCounted = store::isCounted;
    completeness.beginAt(allocations.end());
    completeness.reported(self, own.reportFromMemory());
    disk.monitoredBy(this);
    own.serve(this);
  }

  @Override
  public boolean serves() {
    return disk.serves();
  }

  @Override
  public void counted(long bytes) {
    if (isCounted.getAsBoolean()) {
      allocations.correctBytes(bytes);
    }
  }

  private Contact contact(NodeId node) {
    return contacts.computeIfAbsent(node, n -> new Contact(own.now()));
  }

  /** Asks all members for their reports, and publishes a checkpoint if one is due. */
  public void step() {
    Map<NodeId, Optional<MemberId>> ids = new HashMap<>();
    contacts.forEach((node, contact) -> ids.put(node, contact.joinedAs));
    Map<NodeId, CompletionStage<MemberReport>> answers = new LinkedHashMap<>();
    answers.put(self, CompletableFuture.completedFuture(own.reportFromMemory()));
    for (Copies.Member m : copies.members()) {
      answers.put(m.node(), CopiedFile.begun(() -> copies.report(m.node())));
    }
    answers.forEach(
        (node, answer) -> receive(node, answer, ids.getOrDefault(node, Optional.empty())));
    contacts.values().removeIf(contact -> own.now() - contact.listedAt > FORGET_NANOS);
    completeness.retain(contacts.keySet());
    publish();
  }

  private void receive(NodeId node, CompletionStage<MemberReport> answer, Optional<MemberId> id) {
    Contact contact = contact(node);
    try {
      MemberReport report = CopiedFile.await(answer);
      contact.legacy =
          contact.legacy.filter(l -> !report.healsItself() && l.continuesIn(report.state()));
      if (!report.healsItself() && contact.legacy.isEmpty()) {
        contact.legacy = Optional.of(new LegacyMember(own, copies, node, report.state()));
      }
      completeness.reported(node, contact.legacy.map(l -> l.amend(report)).orElse(report));
      CopyState state = report.state();
      if (contact
          .state
          .filter(s -> s.copy() == state.copy() && s.generation() > state.generation())
          .isPresent()) {
        LOG.warn("objects={} member={} event=copy-is-older", disk.name(), node);
      }
      contact.state = Optional.of(state);
      contact.reportedAs = id;
      contact.token = OptionalLong.of(report.state().incarnation() + contact.absences);
    } catch (IOException e) {
      completeness.silent(node);
      contact.absences++;
      contact.token = OptionalLong.of(contact.token.orElse(0)); // checkpoints name all members
    }
    contact.listedAt = own.now();
  }

  private void publish() {
    if (!publishing.isDone()) {
      return;
    }
    Map<NodeId, Long> returns = new HashMap<>();
    contacts.forEach((node, contact) -> contact.token.ifPresent(t -> returns.put(node, t)));
    Checkpoint next = new Checkpoint(allocations.settled(), allocations.bytes(), returns);
    boolean isDue =
        published.filter(last -> last.returns().equals(returns)).isEmpty()
            || own.now() - publishedAt >= CHECKPOINT_NANOS
            || contacts.keySet().stream().anyMatch(completeness::isBehind);
    if (isDue && !published.equals(Optional.of(next))) {
      publishedAt = own.now();
      publishing =
          allocations
              .publish(next)
              .thenRun(() -> published = Optional.of(next))
              .toCompletableFuture();
    }
  }

  /** Heals the members of older releases for one burst; returns as {@link SetMember#heal}. */
  public Optional<Duration> healLegacyMembers() {
    Optional<Duration> pause = Optional.empty();
    for (Copies.Member m : copies.members()) {
      Optional<LegacyMember> legacy = contact(m.node()).legacy;
      Optional<MemberReport> report = completeness.report(m.node());
      if (legacy.isEmpty() || report.isEmpty()) {
        continue;
      }
      try {
        long settled = published.map(Checkpoint::settled).orElse(0L);
        if (completeness.has(m.node(), settled)) {
          legacy.get().mark(report.get().state(), settled);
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

  /** See {@link Completeness#isComplete}. */
  public boolean isComplete(NodeId node) {
    return completeness.isComplete(node, copies.members());
  }

  /**
   * How much of the set a member has, in percent; 100 only if it is complete.
   *
   * @param as the node's id in the group. A node that has rejoined counts only after its next
   *     report
   */
  public int share(NodeId node, MemberId as) {
    Contact contact = contact(node);
    contact.joinedAs = Optional.of(as);
    // A silent member may be back in the log with an empty disk before it can be asked.
    Optional<MemberReport> report = completeness.report(node);
    if (report.isPresent() && contact.reportedAs.equals(Optional.of(as)) && isComplete(node)) {
      return 100;
    }
    long healed = report.map(r -> r.progress().bytes()).orElse(0L);
    return (int) Math.min(99, 100 * healed / Math.max(1, allocations.bytes()));
  }

  /** Why this node should let another member serve, if it should. */
  public Optional<String> reasonToStepDown() {
    StorageHealth.State health = own.health();
    if (disk.syncsWithoutQuorum().get() >= MAX_SYNCS_WITHOUT_QUORUM) {
      disk.syncsWithoutQuorum().set(0);
      return Optional.of("its blocks do not reach a quorum, although its log does");
    }
    boolean hasSuccessor =
        copies.members().stream()
            .filter(Copies.Member::counts)
            .flatMap(m -> completeness.report(m.node()).stream())
            .anyMatch(report -> report.health() == StorageHealth.State.OK);
    Optional<String> fault =
        switch (health) {
          case OK, SLOW, FAILING -> Optional.empty(); // a failed write steps down by itself
          case STALLED -> Optional.of("its data disk does not respond");
          case INDEX_DAMAGED -> Optional.of("its index is damaged");
        };
    return fault.filter(reason -> hasSuccessor);
  }

  /** See {@link BlockDisk#checkCopies}. */
  CheckedCopy check(FileId file, long from, long below, int objects, int lost) {
    CheckedCopy all = CheckedCopy.NONE;
    for (Copies.Member m : copies.members()) {
      CheckedCopy one = new CheckedCopy(0, objects);
      Optional<LegacyMember> legacy = contact(m.node()).legacy;
      try {
        if (completeness.report(m.node()).isPresent() && !completeness.isBehind(m.node())) {
          one =
              legacy.isPresent()
                  ? legacy.get().check(file, from, below)
                  : CopiedFile.await(copies.check(m.node(), file, from, below));
        }
      } catch (IOException e) {
        LOG.debug("member={} event=not-checked cause=\"{}\"", m.node(), e.getMessage());
      }
      all = all.plus(new CheckedCopy(one.repaired(), Math.max(0, one.unchecked() - lost)));
    }
    return all;
  }
}
