package io.troupe.gateway.delegation;

import static io.troupe.actors.ask.AsyncResultCombinators.both;
import static io.troupe.actors.ask.AsyncResultCombinators.done;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.delegation.ExclusiveDelegationGrant;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Holds the delegations of one client in one volume. It observes all MRC requests, and serves
 * cached results in place of further ones. It acquires no delegations before {@link #takeFor}.
 *
 * <p>Confined to the gateway actor, except for {@link Delegations} and {@link #attributes}, which
 * read only what the actor has published.
 */
public final class DelegationClient implements Delegations {
  /**
   * After another client has used a file, no exclusive delegation on it is requested for this long.
   */
  private static final long SHARED_NANOS = Duration.ofSeconds(1).toNanos();

  private static final int SHARED_SLOT_BITS = 10;

  /**
   * The dependencies of the delegation client.
   *
   * @param id identifies the client to the MRCs; not 0
   */
  public record Around(
      long id,
      VolumeId volume,
      ClusterRpcClient cluster,
      Timer timer,
      InstantSource clock,
      Supplier<ActorRef<SessionEvent>> session,
      ClientDirtyState writes) {}

  private final Around context;
  private final Set<DelegationClientSafetyRule> rules;
  private final DelegatedMetadataCache cache;

  private final DelegationPrefetchSizer prefetchSizer = new DelegationPrefetchSizer();

  private final long[] sharedUntil = new long[1 << SHARED_SLOT_BITS];
  private volatile Optional<DelegationLeaseRenewer> leases = Optional.empty();

  /**
   * The number of changes that are about to be sent, and whose cache keys are not registered yet.
   */
  private int pendingChanges;

  private long changes;
  private long flushCount;

  public DelegationClient(Around context, Set<DelegationClientSafetyRule> rules) {
    this.context = context;
    this.rules = rules;
    this.cache = new DelegatedMetadataCache(rules);
    Arrays.fill(sharedUntil, context.timer().nanos());
  }

  /** See {@link io.troupe.actors.volume.RequestAttemptContext#holder}. */
  public long id() {
    return context.id();
  }

  @Override
  public void takeFor(OuterCache outer) {
    leases = Optional.of(new DelegationLeaseRenewer(context, cache, outer, rules));
  }

  @Override
  public boolean areTaken() {
    return leases.isPresent();
  }

  @Override
  public CompletionStage<Void> end() {
    if (!context.cluster().mailbox().isCurrent()) {
      return context.cluster().mailbox().forward(new AdminRequest.ReturnDelegations());
    }
    return leases.map(DelegationLeaseRenewer::releaseAll).orElseGet(Delegations.super::end);
  }

  // ---- cache lookups

  /** Outside the actor, read this before the cache: a new lease does not cover older entries. */
  private long remainingNanos(long inode) {
    return leases.map(t -> t.remainingNanos(PartitionId.numberOf(inode))).orElse(0L);
  }

  /** Returns the cached attributes, without this client's unreported writes. */
  public Optional<Attributes> attributes(long inode) {
    return remainingNanos(inode) > 0 ? cache.publishedAttributes(inode) : Optional.empty();
  }

  /**
   * Identifies the cached attributes. While the number stays the same, no client has reported a
   * change of the file.
   */
  public OptionalLong attributesStamp(long inode) {
    return remainingNanos(inode) > 0 ? cache.attributesStamp(inode) : OptionalLong.empty();
  }

  /** Returns the cached inode of a name; 0 if the name is known not to exist. */
  public OptionalLong target(long directory, Name name) {
    long inode = cache.lookup(directory, name, context.timer()::nanos);
    return inode != DelegatedMetadataCache.UNKNOWN && remainingNanos(directory) > 0
        ? OptionalLong.of(inode)
        : OptionalLong.empty();
  }

  /** Returns a page of a listing, if all its entries are cached. */
  public Optional<DirectoryPage> page(long directory, long afterCookie, int maxEntries) {
    return cache.page(directory, Math.max(0, afterCookie), maxEntries, i -> remainingNanos(i) > 0);
  }

  /**
   * Whether a listing is likely to stay cached, because no other client has changed it recently.
   */
  public boolean keepsListing(long directory) {
    return remainingNanos(directory) > 0 && !isShared(directory);
  }

  /**
   * Records an open; returns empty if the file is in no cached listing, or has buffered changes.
   */
  public Optional<DirectoryScanOpenEvent> noteOpen(long file) {
    return cache.recordOpen(file).filter(open -> remainingNanos(file) > 0);
  }

  /**
   * Records that a program is about to work through a directory, and has opened none of its files.
   */
  public void beginPass(long directory) {
    cache.beginPass(directory);
  }

  /**
   * Returns the entries that the current pass over a directory has not opened, beginning after a
   * position.
   */
  public FilePrefetchCandidates unopened(long directory, long afterCookie) {
    return remainingNanos(directory) > 0
        ? cache.unopened(directory, afterCookie)
        : FilePrefetchCandidates.NOTHING;
  }

  /**
   * Whether an inode is known not to have an extended attribute.
   *
   * @param isInherited new inodes may have it from their directory
   */
  public boolean misses(long inode, Name xattr, boolean isInherited) {
    return cache.lacksXattr(inode, xattr, isInherited) && remainingNanos(inode) > 0;
  }

  /** Returns the names of all extended attributes of an inode, if they are known. */
  public Optional<List<Name>> xattrNames(long inode) {
    return cache.xattrNames(inode).filter(_ -> remainingNanos(inode) > 0);
  }

  /**
   * Whether this client is the sole writer, so that the MRC asks it for the size before serving
   * others.
   */
  public boolean writesAlone(long inode) {
    return aloneSince(inode) != 0;
  }

  /**
   * Identifies the period in which this client has been the sole writer of a file. While the number
   * stays the same, no other client has opened the file or reported a write to it.
   *
   * @return 0 if this client is not the sole writer now
   */
  public long aloneSince(long inode) {
    long since = cache.soleWriterSince(inode);
    return since != 0 && remainingNanos(inode) > 0 ? since : 0;
  }

  /** Whether this client is the sole writer of a file that no other client has open. */
  public boolean isExclusive(long inode) {
    return cache.isExclusive(inode) && remainingNanos(inode) > 0;
  }

  /** Whether a client that has lost the MRC may still use a file that {@link #isExclusive}. */
  public boolean mayHaveSilentOpener(long inode) {
    return cache.cachedInode(inode).map(i -> i.mayHaveSilentOpener).orElse(true);
  }

  /** Whether this client has an exclusive delegation on the inode, and may buffer its changes. */
  public boolean isClaimed(long inode) {
    return cache.isClaimed(inode);
  }

  /** Numbers the unbroken series of leases from the inode's partition, starting at 1. */
  public long tenure(long inode) {
    return leases.map(t -> t.generation(PartitionId.numberOf(inode))).orElse(1L);
  }

  /**
   * The number that identifies the lease from the inode's partition and those that continue it; 0
   * if there is none.
   */
  public long termNumber(long inode) {
    return leases.map(t -> t.continuityToken(PartitionId.numberOf(inode))).orElse(0L);
  }

  /** The minimum remaining time of the lease from the inode's partition. */
  public long termLeftNanos(long inode) {
    return remainingNanos(inode);
  }

  @Override
  public long validNanos(Attributes visibleAttributes) {
    long remaining = remainingNanos(visibleAttributes.inode());
    Optional<Attributes> held = cache.publishedAttributes(visibleAttributes.inode());
    return held.map(context.writes()::overlay).filter(visibleAttributes::equals).isPresent()
        ? remaining
        : 0;
  }

  @Override
  public long validNanos(long directory, Name name, long inode) {
    long remaining = remainingNanos(directory);
    return cache.publishedEntry(directory, name) == inode ? remaining : 0;
  }

  @Override
  public long missesValidNanos(long directory) {
    long remaining = remainingNanos(directory);
    return cache.isOwnDirectory(directory) ? remaining : 0;
  }

  private boolean isShared(long inode) {
    return context.timer().nanos() - sharedUntil[DelegationCacheKeys.slot(inode, SHARED_SLOT_BITS)]
        < 0;
  }

  private void markShared(Collection<Long> cacheKeys) {
    long until = context.timer().nanos() + SHARED_NANOS;
    cacheKeys.forEach(any -> sharedUntil[DelegationCacheKeys.slot(any, SHARED_SLOT_BITS)] = until);
  }

  // ---- buffered changes

  /** The outcome of {@link #defer}. */
  public sealed interface Deferral {
    record Made(PredictedMetadataChange change) implements Deferral {}

    /**
     * The change may be buffered after a {@linkplain #claim claim} of these inodes.
     *
     * @param likely inodes that the next changes will probably need
     */
    record Unclaimed(Set<Long> inodes, List<Long> likely) implements Deferral {}

    record None() implements Deferral {}
  }

  /**
   * Completes a change locally if possible. This is atomic with respect to recalls.
   *
   * @param uid the calling user, if known
   * @param backlog accepts or rejects the change; must not block
   */
  public Deferral defer(
      int partition,
      FileTime now,
      OptionalInt uid,
      Function<MetadataChangePredictor, Optional<PredictedMetadataChange>> operation,
      Predicate<PredictedMetadataChange> backlog) {
    if ((pendingChanges > 0 && rules.contains(DelegationClientSafetyRule.MIND_CHANGES_TO_COME))
        || leases.map(t -> t.remainingNanos(partition)).orElse(0L) <= 0) {
      return new Deferral.None();
    }
    Optional<WriteBackPermissionPredictor> rights =
        WriteBackPermissionPredictor.of(cache, context.cluster().grant());
    MetadataChangePredictor predictor =
        new MetadataChangePredictor(cache, partition, now, uid, rights);
    Optional<PredictedMetadataChange> change =
        operation
            .apply(predictor)
            .filter(c -> rights.map(r -> r.allow(c.change(), context.session().get())).orElse(true))
            .filter(backlog);
    if (change.isPresent()) {
      cache.applyLocally(change.get());
      leases.orElseThrow().claims(partition).used(context.timer().nanos());
      prefetchSizer.onChangeBuffered();
      if (!isAboutSize(change.get().change())) {
        changes++;
      }
      return new Deferral.Made(change.get());
    }
    return predictor.unclaimed().isEmpty()
            || predictor.unclaimed().stream().anyMatch(this::isShared)
        ? new Deferral.None()
        : new Deferral.Unclaimed(
            predictor.unclaimed(),
            predictor.prefetchCandidates(prefetchSizer.next()).stream()
                .filter(i -> !isShared(i))
                .toList());
  }

  /**
   * Requests exclusive delegations, without retries. Needed inodes that the MRC denies are not
   * requested again for a while.
   */
  public CompletionStage<Result<ExclusiveDelegationGrant>> claim(
      PartitionId partition, Deferral.Unclaimed missing) {
    List<Long> inodes =
        Stream.concat(missing.inodes().stream(), missing.likely().stream())
            .distinct()
            .limit(VolumeCommand.MAX_CLAIMED)
            .toList();
    OptionalLong stamp = asks(partition);
    long number = leases.orElseThrow().nextClaim(partition.number());
    CompletionStage<Result<ExclusiveDelegationGrant>> reply =
        context
            .cluster()
            .askVolume(partition, r -> new VolumeCommand.Claim(id(), inodes, r, number));
    return reply.thenApply(
        result -> {
          List<Attributes> grantedInodes =
              result instanceof Result.Ok<ExclusiveDelegationGrant>(ExclusiveDelegationGrant c)
                  ? c.inodes()
                  : List.of();
          if (leases.orElseThrow().claims(partition.number()).accepts(number)) {
            stamp.ifPresent(s -> cache.onClaimed(partition.number(), s, grantedInodes));
          }
          markShared(
              missing.inodes().stream()
                  .filter(i -> grantedInodes.stream().noneMatch(a -> a.inode() == i))
                  .toList());
          return result;
        });
  }

  /** Records that the MRC has applied buffered changes of these cache keys. */
  public void handedOver(List<Long> cacheKeys) {
    cache.onFlushed(cacheKeys);
    flushCount++;
  }

  /**
   * Drops the partition's cache, because the MRC did not apply some buffered changes as predicted.
   */
  public void misled(int partition) {
    leases.ifPresent(t -> t.invalidatePartition(partition));
  }

  /** Stops buffering in the partition until new exclusive delegations are granted. */
  public void dropClaims(int partition) {
    cache.dropClaims(partition);
  }

  /** Grows with each {@link #handedOver}. */
  public long handOvers() {
    return flushCount;
  }

  /** Makes the kernel drop the pages and attributes of a file whose writes are lost. */
  public void invalidateOuterCache(long inode) {
    leases.ifPresent(renewer -> renewer.invalidateOuterCache(inode));
  }

  /**
   * Whether a batch of buffered changes, which the MRC always syncs, had the inode's last change,
   * and followed all of this client's unbuffered changes.
   */
  public boolean isSynced(long inode) {
    return cache.isSynced(inode) && remainingNanos(inode) > 0;
  }

  /** Whether the cache key has an unflushed change. */
  public boolean isDeferred(long cacheKey) {
    return cache.isDeferred(cacheKey);
  }

  /** Returns the partitions that have unflushed changes. */
  public List<Integer> behind() {
    return context.writes().behind();
  }

  /** Completes when the MRC has all changes now buffered for these partitions, or with EIO. */
  public CompletionStage<Result<Done>> handOver(List<Integer> partitions) {
    CompletionStage<Result<Done>> all = done();
    for (int partition :
        rules.contains(DelegationClientSafetyRule.DEFERRED_FIRST)
            ? partitions
            : List.<Integer>of()) {
      all = both(all, context.writes().handOver(partition));
    }
    return all;
  }

  /**
   * Suspends buffering from when a change is requested until it {@linkplain #begins begins}.
   * Otherwise that change would overtake buffered changes that were computed without it.
   *
   * @param delta 1 before, -1 afterwards
   */
  public void changesToCome(int delta) {
    pendingChanges += delta;
  }

  // ---- MRC requests

  /**
   * Returns the stamp for a request that is about to be sent; empty if it will earn no delegation.
   */
  public OptionalLong asks(PartitionId partition) {
    if (!areTaken() || !leases.orElseThrow().use(partition.number())) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(cache.stamp());
  }

  /**
   * Caches the reply to a read or an open.
   *
   * @param stamp taken before the request was sent
   */
  public void read(
      PartitionId partition, long stamp, VolumeCommand.Asked command, Result<?> reply) {
    cache.onReadReply(partition.number(), stamp, command, reply);
  }

  /** Renews the lease early, because the partition's master did not reply or no longer serves. */
  public void doubt(PartitionId partition) {
    leases.ifPresent(t -> t.suspectFailover(partition.number()));
  }

  /** Registers a change before its first attempt; {@link #ended} follows. */
  public InFlightMetadataChange begins(PartitionId partition, VolumeCommand.Change command) {
    InFlightMetadataChange change = cache.beginChange(partition.number(), command);
    change.requestsSoleWriter =
        command instanceof VolumeCommand.CreateFile
            || (command instanceof VolumeCommand.ReportSize c
                && !c.handsBack()
                && !isShared(c.inode()));
    return change;
  }

  /** Like {@link #begins}, for a truncate. */
  public InFlightMetadataChange truncateBegins(long inode) {
    return cache.beginTruncate(inode);
  }

  /**
   * Handles the final reply to a change.
   *
   * @param isFirst whether the change was sent only once
   */
  public void ended(InFlightMetadataChange change, Result<?> reply, boolean isFirst) {
    cache.endChange(change, reply, isFirst);
    if (!change.isReport()) {
      changes++;
    }
  }

  private static boolean isAboutSize(BufferedMetadataChange change) {
    return change instanceof BufferedMetadataChange.ReportSize
        || change instanceof BufferedMetadataChange.SetSizeMark;
  }

  /**
   * Counts this client's buffered or completed namespace changes, without size reports and marks.
   */
  public long changes() {
    return changes;
  }

  /** Handles a recall from a Volume entity. */
  public void recalled(PartitionId partition, DelegationRecall recall) {
    if (recall.cause() != DelegationRecall.Cause.ROOM) {
      markShared(recall.alone());
      markShared(recall.subjects());
    }
    leases.ifPresent(t -> t.onRecall(partition.number(), recall));
  }
}
