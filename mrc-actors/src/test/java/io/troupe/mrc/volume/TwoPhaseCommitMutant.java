package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.VolumeCommandFixtures;
import java.util.Optional;

/** A deliberate bug in the transaction protocol, which the simulation must detect. */
enum TwoPhaseCommitMutant {
  NONE,
  /** A prepare takes no locks. */
  HOLDS_NOTHING,
  /** Decisions are not persisted. */
  DECIDES_FROM_MEMORY,
  /** A transaction that is unknown to its coordinator counts as committed. */
  PRESUMES_COMMIT,
  /** A decision commits any prepare of its transaction, even a delayed one. */
  IGNORES_TICKETS,
  /** The cycle check passes directories that other transactions are moving. */
  CLIMBS_PAST_OTHERS,
  /** There is no cycle check. */
  CLIMBS_NOT,
  /** A decision is deleted before all participants have committed. */
  FORGETS_EARLY,
  /** Failures are not stored, so a delayed attempt can succeed after its retry failed. */
  FORGETS_REFUSALS,
  /** Clients' deadlines are not checked. */
  IGNORES_DEADLINES;

  /**
   * Delivers a command to a partition, with this bug applied.
   *
   * @param sometimes whether an intermittent bug triggers this time
   */
  void deliver(SimTransactionPartition to, VolumeCommand.Asked command, boolean sometimes) {
    switch (command) {
      case VolumeCommand.Once c when this == IGNORES_DEADLINES ->
          to.process.ask(
              new VolumeCommand.Once(
                  VolumeCommandFixtures.attempt(c.attempt().operation(), c.attempt().again()),
                  c.command()));
      case VolumeCommand.Climb c when this == CLIMBS_NOT ->
          c.replyTo().tell(Result.ok(new AncestorWalkResult.To(FileId.ROOT_INODE)));
      case VolumeCommand.Climb c
          when this == CLIMBS_PAST_OTHERS
              && to.namespace
                      .walkAncestors(c.transaction(), c.directory(), c.lookedFor())
                      .orElse(null)
                  instanceof AncestorWalkResult.Held(TransactionId by) ->
          to.process.ask(new VolumeCommand.Climb(by, c.directory(), c.lookedFor(), c.replyTo()));
      case VolumeCommand.Conclude c when this == FORGETS_EARLY && sometimes ->
          c.replyTo().tell(Result.ok(Done.DONE));
      case VolumeCommand.Conclude c when this == IGNORES_TICKETS ->
          to.process.ask(
              new VolumeCommand.Conclude(
                  c.transaction(),
                  to.namespace
                      .preparedTransactions(Optional.empty(), 1_000)
                      .getOrDefault(c.transaction(), c.ticket()),
                  c.carryOut(),
                  c.replyTo(),
                  0));
      case VolumeCommand.GetVerdict c when this == PRESUMES_COMMIT ->
          to.process.ask(
              new VolumeCommand.GetVerdict(
                  c.transaction(),
                  c.ticket(),
                  SimActorRefs.to(
                      verdict ->
                          c.replyTo()
                              .tell(
                                  verdict instanceof Result.Ok<Boolean>
                                      ? Result.ok(true)
                                      : verdict))));
      default -> to.process.ask(command);
    }
  }
}
