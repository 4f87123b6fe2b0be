package io.troupe.mrc.volume;

import io.troupe.actors.delegation.Recall;
import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.delegation.Term;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.time.TickClock;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.delegation.Claims;
import io.troupe.mrc.delegation.Grants;
import io.troupe.mrc.delegation.Rule;
import io.troupe.mrc.namespace.Namespace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a Volume to its {@link Grants}: sends the recalls, maintains the holder records, and
 * determines the cache keys that each read exposes.
 */
final class Delegating implements Grants.Port {
  private static final Logger LOG = LoggerFactory.getLogger(Delegating.class);

  private final PartitionId partition;
  private final Namespace namespace;
  private final Surroundings around;
  private final Consumer<QueuedChange<?>> changes;
  private final Grants grants;
  private final Claims claims;
  private final TickClock clock;
  private final SizeRecovery sizes;
  private final Supplier<OptionalLong> underWay;
  private OptionalLong atLastTick = OptionalLong.empty();
  private boolean ticks;

  Delegating(
      PartitionId partition,
      Namespace namespace,
      Surroundings around,
      Consumer<QueuedChange<?>> changes,
      Supplier<OptionalLong> underWay,
      TouchedFiles touched,
      Consumer<Runnable> guarded,
      Incarnation incarnation,
      Duration claimTimeout,
      Set<Rule> rules) {
    this.partition = partition;
    this.namespace = namespace;
    this.around = around;
    this.changes = changes;
    this.underWay = underWay;
    this.clock = new TickClock(Grants.TICK, around::nanos);
    this.claims = new Claims(claimTimeout, clock::millis, rules, this::timedOut);
    this.grants = new Grants(this, claims, clock::millis, incarnation.number(), rules);
    this.sizes = new SizeRecovery(namespace, grants, around, touched, changes, guarded);
  }

  SizeRecovery sizes() {
    return sizes;
  }

  Grants grants() {
    return grants;
  }

  /** Loads the state after the first recovery, before any request is answered. */
  void begin() {
    grants.begin(namespace.holders());
    claims.load(namespace.claims());
    sizes.begin();
    tickLater();
  }

  private void timedOut(long holder) {
    LOG.warn(
        "partition={} holder={} event=mount-evicted cause=\"{}\"",
        partition,
        Long.toHexString(holder),
        "it did not flush within troupe.mrc.claim-timeout, and another client needs its files");
  }

  /** Starts a batch if the claims have changed. Every batch carries their records along. */
  void saveClaims() {
    if (!claims.isSaved()) {
      changes.accept(QueuedChange.reclaiming(n -> Result.ok(Done.DONE), result -> {}));
    }
  }

  void tickLater() {
    if (!ticks && !(grants.isIdle() && claims.isSaved())) {
      ticks = true;
      clock.tick();
      around.later(
          Grants.TICK,
          () -> {
            ticks = false;
            tickLater();
            OptionalLong now = underWay.get();
            // While the disk hangs, holders cannot flush and must not expire.
            if (now.isEmpty() || !now.equals(atLastTick)) {
              grants.tick();
              saveClaims();
            } else {
              clock.pause();
            }
            atLastTick = now;
          });
    }
  }

  void renew(VolumeCommand.RenewTerm c) {
    Term term = grants.renew(c);
    tickLater();
    if (grants.isNoted(c.holder())) {
      c.replyTo().tell(Result.ok(term));
      return;
    }
    // Synced: after a power loss, the next Volume recalls only from the holders on record.
    changes.accept(
        QueuedChange.<Done>reclaiming(
                n -> n.addHolder(c.holder()),
                noted -> {
                  if (noted instanceof Result.Ok<Done>
                      && !grants.noted(c.holder(), term.number())) {
                    c.refuse(Errno.EAGAIN, "the delegation lease ended before it was recorded");
                  } else {
                    c.replyTo().tell(noted.map(done -> term));
                  }
                })
            .synced());
  }

  /**
   * Ends a delegation lease and the holder's allowances. The reply follows the commit, so that the
   * next Volume does not wait for a client that has left.
   */
  void end(VolumeCommand.EndTerm c) {
    grants.end(c);
    long upTo = grants.hasTerm(c.holder()) ? 0 : Long.MAX_VALUE;
    changes.accept(
        QueuedChange.reclaiming(n -> n.allowances().release(c.holder(), upTo), c.replyTo()::tell));
  }

  @Override
  public void recall(ActorRef<SessionEvent> session, Recall recall) {
    session.tell(new SessionEvent.Recalled(partition, recall));
  }

  /** If this commit fails, the next Volume waits for the holder once, and then retries. */
  @Override
  public void gone(long holder) {
    changes.accept(QueuedChange.reclaiming(n -> n.removeHolder(holder), result -> {}));
  }

  @Override
  public void released(long holder) {
    sizes.released(holder);
  }

  /** See {@link Grants#admits}. A listing exposes more keys, see {@link #lists}. */
  boolean admits(long reader, VolumeCommand.Read read, Runnable again) {
    if (read instanceof VolumeCommand.Lookup c && grants.holdsBack(reader, c.parent(), again)) {
      return false;
    }
    if (!grants.isIdle() && !grants.admits(reader, subjects(read), again)) {
      return false;
    }
    if (read instanceof VolumeCommand.Describe c && sizes.isRunning(c.inode())) {
      c.replyTo().tell(SizeRecovery.refusal(c.inode()));
      return false;
    }
    return true;
  }

  private List<Long> subjects(VolumeCommand.Read read) {
    return switch (read) {
      case VolumeCommand.Lookup c -> subjects(c);
      case VolumeCommand.GetAttributes c -> List.of(c.inode());
      case VolumeCommand.Describe c -> List.of(c.inode());
      case VolumeCommand.GetXattr c -> List.of(c.inode());
      case VolumeCommand.ListXattrs c -> List.of(c.inode());
      case VolumeCommand.Follow c -> List.of(c.inode());
      case VolumeCommand.FollowAll c -> c.inodes();
      case VolumeCommand.ReadDirectory c -> List.of();
      case VolumeCommand.ReadLink c -> List.of(); // never changes
      case VolumeCommand.GetUsage _,
          VolumeCommand.GetProtection _,
          VolumeCommand.GetReservation _,
          VolumeCommand.GetQuotas _,
          VolumeCommand.ListQuotas _,
          VolumeCommand.ReadAudit _ ->
          List.of();
    };
  }

  /**
   * Returns a lookup's keys. A commit between this read and the reply changes the name's key too,
   * so the reply waits for it.
   */
  private List<Long> subjects(VolumeCommand.Lookup c) {
    long name = c.name().isDots() ? c.parent() : Subjects.ofName(c.parent(), c.name());
    long target = c.name().length() > Name.MAX_BYTES ? 0 : namespace.target(c.parent(), c.name());
    return isHere(target) ? List.of(name, target) : List.of(name);
  }

  private boolean isHere(long inode) {
    return inode != 0 && PartitionId.numberOf(inode) == partition.number();
  }

  /**
   * Sends a page of a listing, or has it read again later.
   *
   * @param hasWaited whether the listing was blocked before
   */
  void lists(
      long reader,
      long directory,
      DirectoryPage page,
      boolean hasWaited,
      Runnable again,
      Runnable answer) {
    if (grants.isIdle()) {
      answer.run();
      return;
    }
    List<Long> subjects = new ArrayList<>(2 * page.entries().size() + 1);
    subjects.add(directory);
    for (DirectoryEntry e : page.entries()) {
      subjects.add(Subjects.ofName(directory, e.name()));
      if (isHere(e.attributes().inode())) {
        subjects.add(e.attributes().inode());
      }
    }
    if (hasWaited) {
      grants.admitAgain(reader, subjects, again, answer);
    } else if (grants.admits(reader, subjects, again)) {
      answer.run();
    }
  }
}
