package io.troupe.sharding.group;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.group.ReplicationGroupMember;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/** Logs the phases of a group's failover with their durations, and the cause of a stall. */
final class GroupFailoverLogger {
  /** How long a stall lasts before it is logged, and between repeated log lines. */
  private static final long STALL_NANOS = Duration.ofSeconds(3).toNanos();

  /** An ongoing condition, with the time when it began or was last logged. */
  private static final class Stall {
    private long since;
    private boolean on;

    /** Updates the condition, and returns whether to log it now. */
    boolean shouldLog(boolean now, long nanos) {
      if (!now || !on) {
        on = now;
        since = nanos;
        return false;
      }
      boolean due = nanos - since >= STALL_NANOS;
      since = due ? nanos : since;
      return due;
    }
  }

  private final ReplicationGroupId group;
  private final Logger log;
  private final Stall expired = new Stall();
  private final Stall recovering = new Stall();
  private final Stall waiting = new Stall();
  private long lastApplied = -1;
  private long masterActiveAt = System.nanoTime();
  private long leaseWonAt = masterActiveAt;

  GroupFailoverLogger(ReplicationGroupId group, Logger log) {
    this.group = group;
    this.log = log;
  }

  /** A master was active just now: it has sent entries, or this member has stopped serving. */
  void masterActive() {
    masterActiveAt = System.nanoTime();
  }

  void leaseWon() {
    leaseWonAt = System.nanoTime();
    log.info("group={} event=lease-won silence-ms={}", group, millisSince(masterActiveAt));
  }

  void leaseReleased(Optional<NodeId> successor) {
    log.info(
        "group={} event=lease-released successor={}",
        group,
        successor.map(NodeId::toString).orElse("any"));
  }

  void serving(long epoch) {
    log.info(
        "group={} epoch={} event=serving recovery-ms={}", group, epoch, millisSince(leaseWonAt));
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  /** Logs stalls. Called periodically. */
  void checkStalls(ReplicationGroupMember member, MasterElection lease, Instant now) {
    long nanos = System.nanoTime();
    GroupMasterLease mastership = lease.mastership();
    boolean over = !mastership.until().equals(Instant.MIN) && !mastership.isValid(now);
    if (expired.shouldLog(over, nanos)) {
      log.warn("group={} event=lease-not-renewed until={}", group, mastership.until());
    }
    if (recovering.shouldLog(member.isRecovering(), nanos)) {
      log.warn("group={} event=not-serving-yet {}; {}", group, member, lease);
    }
    boolean stalled = member.pendingProposals() > 0 && member.applied() == lastApplied;
    lastApplied = member.applied();
    if (waiting.shouldLog(stalled, nanos)) {
      String matches =
          member.membership().voters().stream()
              .map(v -> v + "=" + member.matchIndex(v).map(Object::toString).orElse("-"))
              .collect(Collectors.joining(" "));
      log.warn(
          "group={} event=no-majority waiting={} {}; {}; {}",
          group,
          member.pendingProposals(),
          matches,
          member,
          lease);
    }
  }
}
