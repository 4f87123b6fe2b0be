package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.Claimed;
import io.troupe.actors.delegation.Recall;
import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.ports.ClusterPort;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The delegations of one client in one volume. All that it asks MRCs passes by, and what is known
 * need not be asked. It takes none before somebody has a use for them. Thread-safe.
 */
public final class Holder implements Delegations {
  /** For so long a file that somebody else has wanted is not asked for alone. */
  private static final long SHARED_NANOS = Duration.ofSeconds(1).toNanos();

  private static final int WANTED_BITS = 10;

  /**
   * What it works with.
   *
   * @param id names it to the MRCs; not 0
   */
  public record Around(
      long id,
      VolumeId volume,
      ClusterPort cluster,
      Timer timer,
      InstantSource clock,
      Supplier<ActorRef<SessionEvent>> session,
      Writes writes) {}

  private final Around around;
  private final Set<Rule> rules;
  private final HeldCache cache;

  /** Under the lock of the cache. */
  private final Reach reach = new Reach();

  private final long[] sharedUntil = new long[1 << WANTED_BITS];
  private volatile Optional<Terms> terms = Optional.empty();

  /** Changes that are to be sent, and of which nobody knows yet what they concern. */
  private int changesToCome;

  private final AtomicLong changes = new AtomicLong();
  private final AtomicLong handOvers = new AtomicLong();

  public Holder(Around around, Set<Rule> rules) {
    this.around = around;
    this.rules = rules;
    this.cache = new HeldCache(rules);
    Arrays.fill(sharedUntil, around.timer().nanos());
  }

  /** See {@link Attempt#holder}. */
  public long id() {
    return around.id();
  }

  @Override
  public void takeFor(OuterCache outer) {
    terms = Optional.of(new Terms(around, cache, outer, rules));
  }

  @Override
  public boolean areTaken() {
    return terms.isPresent() && around.cluster().view().protocol() >= Protocol.DELEGATIONS;
  }

  @Override
  public CompletionStage<Void> end() {
    return terms.map(Terms::end).orElseGet(Delegations.super::end);
  }

  // ---- what is known

  private long leftNanos(long inode) {
    return terms.map(t -> t.leftNanos(PartitionId.numberOf(inode))).orElse(0L);
  }

  /** As the MRC has them. */
  public Optional<Attributes> attributes(long inode) {
    synchronized (cache) {
      return cache.attributes(inode).filter(a -> leftNanos(inode) > 0);
    }
  }

  /** Where a name leads; 0 for nowhere. */
  public OptionalLong target(long directory, Name name) {
    synchronized (cache) {
      long inode = cache.lookup(directory, name, around.timer()::nanos);
      return inode != HeldCache.UNKNOWN && leftNanos(directory) > 0
          ? OptionalLong.of(inode)
          : OptionalLong.empty();
    }
  }

  /** A page of a listing, if all that it shows is held. */
  public Optional<DirectoryPage> page(long directory, long afterCookie, int maxEntries) {
    synchronized (cache) {
      return cache.page(directory, Math.max(0, afterCookie), maxEntries, i -> leftNanos(i) > 0);
    }
  }

  /** Whether a listing is likely to stay held: no other client has changed it just now. */
  public boolean keepsListing(long directory) {
    synchronized (cache) {
      return leftNanos(directory) > 0 && !isShared(directory);
    }
  }

  /** Notes an open; empty if the file is in no held listing, or has deferred changes. */
  public Optional<ListedOpen> noteOpen(long file) {
    synchronized (cache) {
      return cache.noteOpen(file).filter(open -> leftNanos(file) > 0);
    }
  }

  /**
   * Notes that a program is about to work through a directory, and has opened none of its files.
   */
  public void beginPass(long directory) {
    synchronized (cache) {
      cache.beginPass(directory);
    }
  }

  /** What the current pass over a directory has not opened, beginning after a position. */
  public Unopened unopened(long directory, long afterCookie) {
    synchronized (cache) {
      return leftNanos(directory) > 0 ? cache.unopened(directory, afterCookie) : Unopened.NOTHING;
    }
  }

  /**
   * Whether an inode is known not to have an extended attribute.
   *
   * @param isInherited new inodes may have it from their directory
   */
  public boolean misses(long inode, Name xattr, boolean isInherited) {
    synchronized (cache) {
      return cache.misses(inode, xattr, isInherited) && leftNanos(inode) > 0;
    }
  }

  /** Whether whoever looks at the file has this client asked first how far it has written. */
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
    synchronized (cache) {
      long since = cache.aloneSince(inode);
      return since != 0 && leftNanos(inode) > 0 ? since : 0;
    }
  }

  /** Whether this client is the sole writer of a file that no other client has open. */
  public boolean isExclusive(long inode) {
    synchronized (cache) {
      return cache.isExclusive(inode) && leftNanos(inode) > 0;
    }
  }

  /** Whether changes of an inode may be deferred. */
  public boolean isClaimed(long inode) {
    synchronized (cache) {
      return cache.isClaimed(inode);
    }
  }

  /** Numbers the unbroken series of terms with the inode's partition, from 1. */
  public long tenure(long inode) {
    synchronized (cache) {
      return terms.map(t -> t.tenure(PartitionId.numberOf(inode))).orElse(1L);
    }
  }

  /** The MRC's number of the term with the inode's partition; 0 if there is none. */
  public long termNumber(long inode) {
    synchronized (cache) {
      return terms.map(t -> t.number(PartitionId.numberOf(inode))).orElse(0L);
    }
  }

  /** How long the term with the inode's partition lasts at least. */
  public long termLeftNanos(long inode) {
    synchronized (cache) {
      return leftNanos(inode);
    }
  }

  @Override
  public long validNanos(Attributes shown) {
    Optional<Attributes> held;
    long left;
    synchronized (cache) {
      held = cache.attributes(shown.inode());
      left = leftNanos(shown.inode());
    }
    return held.map(around.writes()::overlay).filter(shown::equals).isPresent() ? left : 0;
  }

  @Override
  public long validNanos(long directory, Name name, long inode) {
    synchronized (cache) {
      return cache.entry(directory, name) == inode ? leftNanos(directory) : 0;
    }
  }

  private boolean isShared(long inode) {
    return around.timer().nanos() - sharedUntil[Subjects.slot(inode, WANTED_BITS)] < 0;
  }

  private void share(Collection<Long> subjects) {
    long until = around.timer().nanos() + SHARED_NANOS;
    subjects.forEach(any -> sharedUntil[Subjects.slot(any, WANTED_BITS)] = until);
  }

  // ---- what is deferred

  /** What has come of {@link #defer}. */
  public sealed interface Deferral {
    record Made(Foreseen change) implements Deferral {}

    /**
     * It may work after a {@linkplain #claim claim}.
     *
     * @param likely are needed next
     */
    record Unclaimed(Set<Long> inodes, List<Long> likely) implements Deferral {}

    record None() implements Deferral {}
  }

  /**
   * Answers a change here, if that may be. No recall comes between its steps.
   *
   * @param uid the calling user, if known
   * @param backlog takes it, or says that it does not; blocks for nothing
   */
  public Deferral defer(
      int partition,
      FileTime now,
      OptionalInt uid,
      Function<Forecast, Optional<Foreseen>> wish,
      Predicate<Foreseen> backlog) {
    synchronized (cache) {
      if ((changesToCome > 0 && rules.contains(Rule.MIND_CHANGES_TO_COME))
          || terms.map(t -> t.leftNanos(partition)).orElse(0L) <= 0) {
        return new Deferral.None();
      }
      Optional<KeyRights> rights = KeyRights.of(cache, around.cluster().grant());
      Forecast forecast = new Forecast(cache, partition, now, uid, rights);
      Optional<Foreseen> change =
          wish.apply(forecast)
              .filter(
                  c -> rights.map(r -> r.allow(c.change(), around.session().get())).orElse(true))
              .filter(backlog);
      if (change.isPresent()) {
        cache.deferred(change.get());
        terms.orElseThrow().claims(partition).used(around.timer().nanos());
        reach.deferred();
        changes.incrementAndGet();
        return new Deferral.Made(change.get());
      }
      return forecast.unclaimed().isEmpty()
              || forecast.unclaimed().stream().anyMatch(this::isShared)
          ? new Deferral.None()
          : new Deferral.Unclaimed(
              forecast.unclaimed(),
              forecast.likely(reach.next()).stream().filter(i -> !isShared(i)).toList());
    }
  }

  /** Asks once; what is needed and not given is not asked for again for a while. */
  public CompletionStage<Result<Claimed>> claim(PartitionId partition, Deferral.Unclaimed wanted) {
    List<Long> inodes =
        Stream.concat(wanted.inodes().stream(), wanted.likely().stream())
            .distinct()
            .limit(VolumeCommand.MAX_CLAIMED)
            .toList();
    OptionalLong stamp = asks(partition);
    long number = terms.orElseThrow().nextClaim(partition.number());
    CompletionStage<Result<Claimed>> answer =
        around
            .cluster()
            .askVolume(partition, r -> new VolumeCommand.Claim(id(), inodes, r, number));
    return answer.thenApply(
        result -> {
          List<Attributes> given =
              result instanceof Result.Ok<Claimed>(Claimed c) ? c.inodes() : List.of();
          synchronized (cache) {
            if (terms.orElseThrow().claims(partition.number()).accepts(number)) {
              stamp.ifPresent(s -> cache.claimed(partition.number(), s, given));
            }
            share(
                wanted.inodes().stream()
                    .filter(i -> given.stream().noneMatch(a -> a.inode() == i))
                    .toList());
          }
          return result;
        });
  }

  /** The MRC has changes of these subjects that were deferred. */
  public void handedOver(List<Long> subjects) {
    synchronized (cache) {
      cache.handedOver(subjects);
      handOvers.incrementAndGet();
    }
  }

  /**
   * Some were not carried out as they were answered: nothing counts that is known of the partition.
   */
  public void misled(int partition) {
    terms.ifPresent(t -> t.forget(partition));
  }

  /** Nothing is deferred in the partition before it is claimed anew. */
  public void dropClaims(int partition) {
    synchronized (cache) {
      cache.dropClaims(partition);
    }
  }

  /** Grows with each {@link #handedOver}. */
  public long handOvers() {
    return handOvers.get();
  }

  /** Whether the MRC lacks a change of that subject. */
  public boolean isDeferred(long subject) {
    synchronized (cache) {
      return cache.isDeferred(subject);
    }
  }

  /** The partitions in which it lacks any. */
  public List<Integer> behind() {
    return around.writes().behind();
  }

  /** Completes when it has all that these lack now, or with EIO. */
  public CompletionStage<Result<Done>> handOver(List<Integer> partitions) {
    CompletionStage<Result<Done>> all = CompletableFuture.completedFuture(Result.ok(Done.DONE));
    for (int partition : rules.contains(Rule.DEFERRED_FIRST) ? partitions : List.<Integer>of()) {
      all =
          all.thenCombine(
              around.writes().handOver(partition), (a, b) -> a instanceof Result.Ok<Done> ? b : a);
    }
    return all;
  }

  /**
   * Nothing is deferred from when a change is asked for until it {@linkplain #begins begins}: it
   * would overtake what was answered without it.
   *
   * @param more 1 before, -1 afterwards
   */
  public void changesToCome(int more) {
    synchronized (cache) {
      changesToCome += more;
    }
  }

  // ---- what is asked

  /** Before a partition is asked for something; empty where nothing will be held by that. */
  public OptionalLong asks(PartitionId partition) {
    if (!areTaken() || !terms.orElseThrow().use(partition.number())) {
      return OptionalLong.empty();
    }
    synchronized (cache) {
      return OptionalLong.of(cache.stamp());
    }
  }

  /**
   * The answer to a read or an open.
   *
   * @param stamp from before it was asked
   */
  public void read(
      PartitionId partition, long stamp, VolumeCommand.Asked command, Result<?> answer) {
    synchronized (cache) {
      cache.read(partition.number(), stamp, command, answer);
    }
  }

  /** Who was asked did not answer, or does not serve. */
  public void doubt(PartitionId partition) {
    terms.ifPresent(t -> t.doubt(partition.number()));
  }

  /** Before the first attempt of a change; {@link #ended} follows. */
  public OwnChange begins(PartitionId partition, VolumeCommand.Change command) {
    synchronized (cache) {
      OwnChange change = cache.begins(partition.number(), command);
      change.wantsAlone =
          command instanceof VolumeCommand.CreateFile
              || (command instanceof VolumeCommand.ReportSize c
                  && !c.handsBack()
                  && !isShared(c.inode()));
      return change;
    }
  }

  /** The same of a truncate. */
  public OwnChange truncateBegins(long inode) {
    synchronized (cache) {
      return cache.truncateBegins(inode);
    }
  }

  /**
   * Its last answer.
   *
   * @param isFirst it was asked for once
   */
  public void ended(OwnChange change, Result<?> answer, boolean isFirst) {
    synchronized (cache) {
      cache.ended(change, answer, isFirst);
    }
    if (!change.isReport()) {
      changes.incrementAndGet();
    }
  }

  /** Grows with each change of the namespace that this client has deferred or completed. */
  public long changes() {
    return changes.get();
  }

  /** What a Volume has sent. */
  public void recalled(PartitionId partition, Recall recall) {
    if (recall.cause() != Recall.Cause.ROOM) {
      synchronized (cache) {
        share(recall.alone());
        share(recall.subjects());
      }
    }
    terms.ifPresent(t -> t.recalled(partition.number(), recall));
  }
}
