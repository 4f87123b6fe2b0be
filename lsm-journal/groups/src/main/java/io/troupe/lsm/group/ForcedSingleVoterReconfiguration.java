package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Makes one member the only voter of a group whose majority is permanently lost. The member must be
 * stopped, and the caller must keep the other voters from serving: they are still a majority of the
 * old membership. Blocks.
 */
public final class ForcedSingleVoterReconfiguration {
  // The lost members may have continued without this one. Each gap exceeds their possible progress,
  // so that nodes that remember their numbers accept the new ones. In particular, a learner whose
  // log is longer than the survivor's gets a snapshot.
  private static final long EPOCH_GAP = 1L << 24;
  private static final long INDEX_GAP = 1L << 40;
  private static final int VIEW_GAP = 1 << 16;

  private static final long READ_BYTES = 1 << 20;

  private ForcedSingleVoterReconfiguration() {}

  /** The newest membership in a member's log, committed or not. */
  public static VoterConfiguration membership(GroupMemberStorageLifecycle member) {
    return member.loaded().logSummary().membership();
  }

  /**
   * Applies the whole log, and then switches the membership in one synced batch. If it is
   * interrupted, the old membership remains and the call can be repeated.
   *
   * @param successor a new identity, which messages of the former members do not reach
   * @param amend adds changes to the last batch; called when the ranges have the final state
   */
  public static void continueAlone(
      GroupMemberStorageLifecycle member, GroupMemberId successor, Consumer<WriteBatch> amend) {
    applyRest(member);
    LogPosition last = member.loaded().logSummary().last();
    long epoch = Math.max(member.loaded().promised(), last.epoch()) + EPOCH_GAP;
    var soleVoter =
        new VoterConfiguration(
            Math.addExact(membership(member).view(), VIEW_GAP), Set.of(successor));
    var batch = new WriteBatch().reclaiming();
    member
        .log()
        .installed(
            batch,
            new LogPositionWithMembership(
                new LogPosition(epoch, last.index() + INDEX_GAP), soleVoter),
            false);
    member.log().promise(batch, epoch);
    member.log().member(batch, successor);
    amend.accept(batch);
    member.store().commitAndWait(batch, Durability.SYNC);
  }

  /** Any entry may have been acknowledged without this member learning that it was committed. */
  private static void applyRest(GroupMemberStorageLifecycle member) {
    LogPositionWithMembership at = member.loaded().applied();
    long last = member.loaded().logSummary().lastIndex();
    while (at.index() < last) {
      List<ReplicatedLogEntry> entries;
      try (Snapshot now = member.store().snapshot()) {
        entries = member.log().read(now, at.index() + 1, last, READ_BYTES);
      }
      if (entries.isEmpty()) {
        throw new IllegalStateException("log entry " + (at.index() + 1) + " is missing");
      }
      for (ReplicatedLogEntry entry : entries) {
        var batch = new WriteBatch().reclaiming();
        VoterConfiguration voters = at.membership();
        switch (entry.content()) {
          case ReplicatedLogEntry.Batch(byte[] bytes) -> member.ranges().add(batch, bytes);
          case ReplicatedLogEntry.Members(VoterConfiguration next) -> voters = next;
          case ReplicatedLogEntry.Barrier() -> {}
        }
        at = new LogPositionWithMembership(entry.position(), voters);
        member.log().applied(batch, at);
        member.store().commitAndWait(batch, Durability.OS);
      }
    }
  }
}
