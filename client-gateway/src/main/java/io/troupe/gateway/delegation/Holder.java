package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.Recall;
import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.ports.ClusterPort;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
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
  private final long[] sharedUntil = new long[1 << WANTED_BITS];
  private volatile Optional<Terms> terms = Optional.empty();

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
      long inode = cache.target(directory, name);
      return inode != HeldCache.UNKNOWN && leftNanos(directory) > 0
          ? OptionalLong.of(inode)
          : OptionalLong.empty();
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
    synchronized (cache) {
      return cache.writesAlone(inode) && leftNanos(inode) > 0;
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
                  && around.timer().nanos() - sharedUntil[Subjects.slot(c.inode(), WANTED_BITS)]
                      >= 0);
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
  }

  /** What a Volume has sent. */
  public void recalled(PartitionId partition, Recall recall) {
    if (recall.cause() != Recall.Cause.ROOM) {
      long until = around.timer().nanos() + SHARED_NANOS;
      synchronized (cache) {
        recall.alone().forEach(file -> sharedUntil[Subjects.slot(file, WANTED_BITS)] = until);
        recall.subjects().forEach(any -> sharedUntil[Subjects.slot(any, WANTED_BITS)] = until);
      }
    }
    terms.ifPresent(t -> t.recalled(partition.number(), recall));
  }
}
