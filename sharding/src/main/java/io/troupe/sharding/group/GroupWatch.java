package io.troupe.sharding.group;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.group.GroupId;
import io.troupe.lsm.group.GroupMember;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/** Logs the phases of a group's failover with their durations, and the cause of a stall. */
final class GroupWatch {
  /** How long a stall lasts before it is logged, and between repeated log lines. */
  private static final long STALL_NANOS = Duration.ofSeconds(3).toNanos();

  /** An ongoing condition, with the time when it began or was last logged. */
  private static final class Stall {
    private long since;
    private boolean on;

    /** Updates the condition, and returns whether to log it now. */
    boolean isTold(boolean now, long nanos) {
      if (!now || !on) {
        on = now;
        since = nanos;
        return false;
      }
      boolean told = nanos - since >= STALL_NANOS;
      since = told ? nanos : since;
      return told;
    }
  }

  private final GroupId group;
  private final Logger log;
  private final Stall expired = new Stall();
  private final Stall recovering = new Stall();
  private final Stall waiting = new Stall();
  private long progressed = -1;
  private long masterHeardAt = System.nanoTime();
  private long leaseWonAt = masterHeardAt;

  GroupWatch(GroupId group, Logger log) {
    this.group = group;
    this.log = log;
  }

  /** A master was active just now: it has sent entries, or this member has stopped serving. */
  void masterActive() {
    masterHeardAt = System.nanoTime();
  }

  void leaseWon() {
    leaseWonAt = System.nanoTime();
    log.info("group={} event=lease-won silence-ms={}", group, millisSince(masterHeardAt));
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
  void look(GroupMember member, MasterLease lease, Instant now) {
    long nanos = System.nanoTime();
    Mastership mastership = lease.mastership();
    boolean over = !mastership.until().equals(Instant.MIN) && !mastership.isValid(now);
    if (expired.isTold(over, nanos)) {
      log.warn("group={} event=lease-not-renewed until={}", group, mastership.until());
    }
    if (recovering.isTold(member.isRecovering(), nanos)) {
      log.warn("group={} event=not-serving-yet {}; {}", group, member, lease);
    }
    boolean stands = member.underWay() > 0 && member.applied() == progressed;
    progressed = member.applied();
    if (waiting.isTold(stands, nanos)) {
      String matches =
          member.membership().voters().stream()
              .map(v -> v + "=" + member.match(v).map(Object::toString).orElse("-"))
              .collect(Collectors.joining(" "));
      log.warn(
          "group={} event=no-majority waiting={} {}; {}; {}",
          group,
          member.underWay(),
          matches,
          member,
          lease);
    }
  }
}
