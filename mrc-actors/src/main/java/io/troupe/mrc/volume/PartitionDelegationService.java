package io.troupe.mrc.volume;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.delegation.DelegationLease;
import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.time.StallExcludingClock;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.delegation.DelegationSafetyRule;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.delegation.ExclusiveDelegationTable;
import io.troupe.mrc.namespace.NamespaceReader;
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
 * Connects a Volume to its {@link DelegationTable}: sends the recalls, maintains the holder
 * records, and determines the cache keys that each read exposes.
 */
final class PartitionDelegationService implements DelegationTable.DelegationEffects {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionDelegationService.class);
  private static final String LEASE_ENDED = "the delegation lease ended before it was recorded";

  private final PartitionId partition;
  private final NamespaceReader namespace;
  private final PartitionRuntimeServices context;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final DelegationTable delegations;
  private final ExclusiveDelegationTable exclusiveDelegationTable;
  private final StallExcludingClock clock;
  private final FileSizeRecovery sizes;
  private final Supplier<OptionalLong> inFlightBatch;
  private OptionalLong batchAtLastTick = OptionalLong.empty();
  private boolean isTickScheduled;

  PartitionDelegationService(
      PartitionId partition,
      NamespaceReader namespace,
      PartitionRuntimeServices context,
      Consumer<QueuedMetadataChange<?>> changes,
      Supplier<OptionalLong> inFlightBatch,
      Consumer<Runnable> guarded,
      PartitionServerIncarnation incarnation,
      Duration claimTimeout,
      Set<DelegationSafetyRule> rules) {
    this.partition = partition;
    this.namespace = namespace;
    this.context = context;
    this.changes = changes;
    this.inFlightBatch = inFlightBatch;
    this.clock = new StallExcludingClock(DelegationTable.TICK, context::nanos);
    this.exclusiveDelegationTable =
        new ExclusiveDelegationTable(claimTimeout, clock::millis, rules, this::timedOut);
    this.delegations =
        new DelegationTable(
            this, exclusiveDelegationTable, clock::millis, incarnation.number(), rules);
    this.sizes = new FileSizeRecovery(namespace, delegations, context, changes, guarded);
  }

  FileSizeRecovery sizes() {
    return sizes;
  }

  DelegationTable delegations() {
    return delegations;
  }

  /** Loads the state after the first recovery, before any request is answered. */
  void begin() {
    delegations.begin(namespace.holders());
    exclusiveDelegationTable.load(namespace.claims());
    sizes.begin();
    scheduleTick();
  }

  private void timedOut(long holder) {
    LOG.warn(
        "partition={} holder={} event=mount-evicted cause=\"{}\"",
        partition,
        Long.toHexString(holder),
        "the mount did not flush within troupe.mrc.eviction-timeout, and another client"
            + " needs its files");
  }

  /**
   * Starts a batch if claims have changed or leases have ended. Every batch carries those records.
   */
  void saveRecords() {
    if (!delegations.isSaved()) {
      changes.accept(QueuedMetadataChange.reclaiming(n -> Result.ok(Done.DONE), result -> {}));
    }
  }

  void scheduleTick() {
    if (!isTickScheduled && !(delegations.isIdle() && delegations.isSaved())) {
      isTickScheduled = true;
      clock.tick();
      context.schedule(
          DelegationTable.TICK,
          () -> {
            isTickScheduled = false;
            scheduleTick();
            OptionalLong now = inFlightBatch.get();
            // While the disk hangs, holders cannot flush and must not expire.
            if (now.isEmpty() || !now.equals(batchAtLastTick)) {
              delegations.tick();
              saveRecords();
            } else {
              clock.pause();
            }
            batchAtLastTick = now;
          });
    }
  }

  void renew(VolumeCommand.RenewTerm c) {
    DelegationLease term = delegations.renew(c);
    scheduleTick();
    if (delegations.isRecorded(c.holder())) {
      c.replyTo().tell(Result.ok(term));
      return;
    }
    // Synced: after a power loss, the next Volume recalls only from the holders on record.
    changes.accept(
        QueuedMetadataChange.<Done>reclaiming(
                // An earlier batch may have carried the removal of this lease's record.
                n ->
                    delegations.hasLease(c.holder(), term.number())
                        ? n.addHolder(c.holder(), term.origin())
                        : Result.failed(Errno.EAGAIN, LEASE_ENDED),
                recorded -> {
                  if (recorded instanceof Result.Ok<Done>
                      && !delegations.markRecorded(c.holder(), term.number())) {
                    c.refuse(Errno.EAGAIN, LEASE_ENDED);
                  } else {
                    c.replyTo().tell(recorded.map(done -> term));
                  }
                })
            .synced());
  }

  /**
   * Ends a delegation lease and the holder's allowances. The reply follows the commit, so that the
   * next Volume does not wait for a client that has left.
   */
  void end(VolumeCommand.EndTerm c) {
    delegations.end(c);
    long upTo = delegations.hasLease(c.holder()) ? 0 : Long.MAX_VALUE;
    changes.accept(
        QueuedMetadataChange.reclaiming(
            n -> n.allowances().release(c.holder(), upTo), c.replyTo()::tell));
  }

  @Override
  public void recall(ActorRef<SessionEvent> session, DelegationRecall recall) {
    session.tell(new SessionEvent.Recalled(partition, recall));
  }

  @Override
  public void holderRecordChanged() {
    saveRecords();
    scheduleTick(); // which retries if the batch fails
  }

  @Override
  public void released(long holder) {
    sizes.released(holder);
  }

  /** See {@link DelegationTable#admits}. A listing exposes more keys, see {@link #admitListing}. */
  boolean admits(NamespaceReader cached, long reader, VolumeCommand.Read read, Runnable retry) {
    if (read instanceof VolumeCommand.Lookup c && delegations.blocks(reader, c.parent(), retry)) {
      return false;
    }
    if (!delegations.isIdle() && !delegations.admits(reader, cacheKeys(cached, read), retry)) {
      return false;
    }
    if (read instanceof VolumeCommand.Describe c && sizes.isRunning(c.inode())) {
      c.replyTo().tell(FileSizeRecovery.refusal(c.inode()));
      return false;
    }
    return true;
  }

  private List<Long> cacheKeys(NamespaceReader cached, VolumeCommand.Read read) {
    return switch (read) {
      case VolumeCommand.Lookup c -> cacheKeys(cached, c);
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
  private List<Long> cacheKeys(NamespaceReader cached, VolumeCommand.Lookup c) {
    long name = c.name().isDots() ? c.parent() : DelegationCacheKeys.ofName(c.parent(), c.name());
    long target = c.name().length() > Name.MAX_BYTES ? 0 : cached.target(c.parent(), c.name());
    return isLocal(target) ? List.of(name, target) : List.of(name);
  }

  private boolean isLocal(long inode) {
    return inode != 0 && PartitionId.numberOf(inode) == partition.number();
  }

  /**
   * Sends a page of a listing, or has it read again later.
   *
   * @param hasWaited whether the listing was blocked before
   */
  void admitListing(
      long reader,
      long directory,
      DirectoryPage page,
      boolean hasWaited,
      Runnable retry,
      Runnable answer) {
    if (delegations.isIdle()) {
      answer.run();
      return;
    }
    List<Long> cacheKeys = new ArrayList<>(2 * page.entries().size() + 1);
    cacheKeys.add(directory);
    for (DirectoryEntry e : page.entries()) {
      cacheKeys.add(DelegationCacheKeys.ofName(directory, e.name()));
      if (isLocal(e.attributes().inode())) {
        cacheKeys.add(e.attributes().inode());
      }
    }
    if (hasWaited) {
      delegations.admitAgain(reader, cacheKeys, retry, answer);
    } else if (delegations.admits(reader, cacheKeys, retry)) {
      answer.run();
    }
  }
}
