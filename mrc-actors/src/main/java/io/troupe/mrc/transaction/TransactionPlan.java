package io.troupe.mrc.transaction;

import io.troupe.actors.errors.Result;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The operations that each partition performs in a transaction.
 *
 * @param toPrepare operations that must be prepared first
 * @param withDecision the coordinator's operations, applied in the decision's commit
 * @param cycleChecks paths that must not pass through a moved directory
 * @param inode the inode in the reply; 0 for none, {@link TransactionParticipantOperation#MADE} for
 *     the new one
 * @param readOnlyResult the reply if nothing changes. It is based on several reads, so the
 *     operations are no-ops that verify that all those reads hold at one instant
 */
record TransactionPlan(
    List<TransactionParticipantOperation> toPrepare,
    List<TransactionParticipantOperation> withDecision,
    List<CycleCheck> cycleChecks,
    long inode,
    Optional<Result<ReplyCacheEntry.Value>> readOnlyResult) {

  /** Requires that the path from a directory to the root avoids the moved directory. */
  record CycleCheck(long from, long moved) {}

  TransactionPlan {
    toPrepare = List.copyOf(toPrepare);
    withDecision = List.copyOf(withDecision);
    cycleChecks = List.copyOf(cycleChecks);
  }

  static TransactionPlan of(
      TransactionParticipantOperation toPrepare,
      TransactionParticipantOperation withDecision,
      long inode) {
    return new TransactionPlan(
        List.of(toPrepare), List.of(withDecision), List.of(), inode, Optional.empty());
  }

  /** Whether the plan depends on the targets of entries, which may change until they are locked. */
  boolean dependsOnEntries() {
    return Stream.concat(toPrepare.stream(), withDecision.stream())
        .anyMatch(s -> s instanceof TransactionParticipantOperation.Entry e && e.from() != 0);
  }

  /** Whether the plan expects the same entry targets as these preconditions. */
  boolean satisfies(List<DentryPrecondition> preconditions) {
    return Stream.concat(toPrepare.stream(), withDecision.stream())
        .noneMatch(
            share ->
                share instanceof TransactionParticipantOperation.Entry e
                    && preconditions.stream()
                        .anyMatch(
                            s ->
                                s.directory() == e.directory()
                                    && s.name().equals(e.name())
                                    && s.inode() != e.from()));
  }

  /** Returns a plan that also puts the name of the inode that loses a link into the trash. */
  TransactionPlan withTrash() {
    return new TransactionPlan(
        withTrash(toPrepare), withTrash(withDecision), cycleChecks, inode, readOnlyResult);
  }

  /** The addition comes first, because it records the directory's mtime from before the change. */
  private List<TransactionParticipantOperation> withTrash(
      List<TransactionParticipantOperation> some) {
    List<TransactionParticipantOperation> all = new ArrayList<>(some);
    for (TransactionParticipantOperation share : some) {
      if (share instanceof TransactionParticipantOperation.Entry e && dropsLinkOf(e.from())) {
        all.addFirst(
            new TransactionParticipantOperation.AddToTrash(e.directory(), e.name(), e.from()));
      }
    }
    return all;
  }

  private boolean dropsLinkOf(long target) {
    return Stream.concat(toPrepare.stream(), withDecision.stream())
        .anyMatch(
            share ->
                (share instanceof TransactionParticipantOperation.Unlink u && u.inode() == target)
                    || (share instanceof TransactionParticipantOperation.RemoveDirectory d
                        && d.inode() == target));
  }

  /** Returns a plan in which the coordinator also prepares its operations. */
  TransactionPlan preparingAll() {
    return new TransactionPlan(
        Stream.concat(withDecision.stream(), toPrepare.stream()).toList(),
        List.of(),
        cycleChecks,
        inode,
        readOnlyResult);
  }

  /**
   * Whether the decision makes the whole change visible: a new directory exists from its prepare.
   */
  boolean isVisibleOnDecision() {
    return toPrepare.stream().allMatch(s -> s instanceof TransactionParticipantOperation.Make);
  }
}
