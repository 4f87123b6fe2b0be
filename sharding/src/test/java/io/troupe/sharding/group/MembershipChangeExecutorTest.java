package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupMemberOutputListener;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.group.ReplicationGroupMember;
import io.troupe.lsm.group.ReplicationGroupMessage;
import io.troupe.lsm.group.ReplicationGroupSettings;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs three members on the test's thread, and holds back the messages to a distant one. */
final class MembershipChangeExecutorTest {
  private static final ReplicationGroupId GROUP = new ReplicationGroupId(1);
  private static final GroupMemberId MASTER = member(0);
  private static final GroupMemberId NEAR = member(1);
  private static final GroupMemberId DISTANT = member(2);

  @TempDir Path dir;
  private final List<Store> stores = new ArrayList<>();
  private final Map<GroupMemberId, ReplicationGroupMember> members = new HashMap<>();
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final List<Runnable> heldBack = new ArrayList<>();
  private final MembershipChangeExecutor executor =
      new MembershipChangeExecutor(MASTER, m -> false);
  private boolean holdsBack;
  private boolean isDeclined;
  private Optional<GroupMemberId> releasedTo = Optional.empty();

  private static GroupMemberId member(int number) {
    return ReplicationGroupSpec.member(new NodeId(new UUID(0, number)));
  }

  @BeforeEach
  void commitTheProbeWithoutTheSuccessor() throws Exception {
    for (GroupMemberId id : List.of(MASTER, NEAR, DISTANT)) {
      start(id);
    }
    master().leaseGained();
    runUntil(() -> master().isServing() && hasWholeLog(NEAR) && hasWholeLog(DISTANT));

    holdsBack = true;
    executor.moveTo(ReplicationGroupSpec.node(DISTANT), () -> isDeclined = true);
    stepAt(Duration.ZERO);
    runUntil(() -> master().pendingProposals() == 0);
  }

  @AfterEach
  void close() throws Exception {
    members.values().forEach(ReplicationGroupMember::close);
    for (Store store : stores) {
      store.close();
    }
  }

  @Test
  void handsOverToASuccessorThatAnswersLaterThanTheMajority() throws Exception {
    stepAt(Duration.ofMillis(200));
    assertThat(isDeclined).isFalse();
    deliverHeldBack();
    stepAt(Duration.ofMillis(400));

    assertThat(releasedTo).contains(DISTANT);
  }

  @Test
  void declinesASuccessorThatStaysSilent() {
    stepAt(Duration.ofSeconds(2));

    assertThat(isDeclined).isTrue();
    assertThat(releasedTo).isEmpty();
  }

  @Test
  void cancelsAHandOverToASuccessorThatFailsAfterTheProbe() throws Exception {
    deliverHeldBack();
    holdsBack = true;
    CompletableFuture<Long> missed = master().propose(new WriteBatch()).toCompletableFuture();
    runUntil(missed::isDone);
    stepAt(Duration.ofMillis(200));
    CompletableFuture<Long> during = master().propose(new WriteBatch()).toCompletableFuture();
    runUntil(during::isDone);

    stepAt(Duration.ofMillis(2_400));
    CompletableFuture<Long> after = master().propose(new WriteBatch()).toCompletableFuture();
    runUntil(after::isDone);

    assertThat(during).isCompletedExceptionally();
    assertThat(after).isCompleted();
    assertThat(isDeclined).isTrue();
    assertThat(releasedTo).isEmpty();
  }

  @Test
  void aMembershipChangeWaitsForAMemberThatAnswersLate() throws Exception {
    stepAt(Duration.ofSeconds(2)); // declines the hand-over
    executor.setDesiredMembers(
        List.of(ReplicationGroupSpec.node(MASTER), ReplicationGroupSpec.node(DISTANT)));
    stepAt(Duration.ofMillis(2_200));
    runUntil(() -> master().pendingProposals() == 0);
    stepAt(Duration.ofMillis(3_400));
    assertThat(master().membership().voters()).hasSize(3);

    deliverHeldBack();
    stepAt(Duration.ofMillis(3_600));

    runUntil(() -> master().pendingProposals() == 0);
    assertThat(master().membership().voters()).containsExactlyInAnyOrder(MASTER, DISTANT);
  }

  private void deliverHeldBack() throws InterruptedException {
    holdsBack = false;
    tasks.addAll(heldBack);
    heldBack.clear();
    runUntil(() -> hasWholeLog(DISTANT));
  }

  private ReplicationGroupMember master() {
    return Objects.requireNonNull(members.get(MASTER));
  }

  private boolean hasWholeLog(GroupMemberId id) {
    return master().matchIndex(id).orElse(0L) == master().lastIndex();
  }

  private void stepAt(Duration time) {
    executor.step(master(), m -> true, Optional.empty(), time.toNanos());
  }

  private void runUntil(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Objects.requireNonNull(tasks.poll(1, TimeUnit.MINUTES), "the group is idle").run();
    }
  }

  private void start(GroupMemberId id) throws IOException {
    Store store = Store.open(dir.resolve(id.value()), StoreOptions.small());
    stores.add(store);
    ReplicationGroupBackingStore backing = ReplicationGroupBackingStore.of(store);
    GroupMemberStorageLifecycle.create(
        backing, GROUP, VoterConfiguration.of(MASTER, NEAR, DISTANT));
    GroupRanges ranges = new GroupRanges(List.of(new GroupRanges.Owned("t", KeyRange.all())));
    members.put(
        id,
        new ReplicationGroupMember(
            GroupMemberStorageLifecycle.load(
                backing, ReplicationGroupSettings.of(GROUP, id, ranges)),
            tasks::add,
            tasks::add,
            () -> 0,
            () -> 1,
            new Output(id)));
  }

  private final class Output implements GroupMemberOutputListener {
    private final GroupMemberId self;

    Output(GroupMemberId self) {
      this.self = self;
    }

    @Override
    public void send(GroupMemberId to, ReplicationGroupMessage message) {
      Runnable delivery = () -> Objects.requireNonNull(members.get(to)).received(self, message);
      (holdsBack && to.equals(DISTANT) ? heldBack : tasks).add(delivery);
    }

    @Override
    public void serving(long epoch) {}

    @Override
    public void stoppedServing(long epoch) {}

    @Override
    public void releaseLease(Optional<GroupMemberId> to) {
      releasedTo = to;
    }

    @Override
    public void failed(Throwable why) {
      throw new AssertionError(why);
    }
  }
}
