package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.locks.PerFileLockQueue;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Three clients of a {@link ClusterSim} with two programs each lock ranges of two files. Messages
 * are delayed, lost and duplicated, and the MRC restarts. Two in three seeds have no durable
 * sessions, and their clients switch to new sessions. Conflicting locks must never be granted.
 */
final class FileLockWorkload {
  private static final int CLIENTS = 3;
  private static final int PROGRAMS = 2;
  private static final int BYTES = 6;
  private static final int LOCKS = 25;
  private static final int MRC_RESTARTS = 3;
  private static final int MAX_HOLD_MILLIS = 8_000;

  /** The longest acceptable wait for a lock, allowing for being overtaken several times. */
  private static final long MAX_WAIT_NANOS = Duration.ofMinutes(30).toNanos();

  /** Several times as long as a run needs. */
  private static final Duration MAX_RUN_TIME = Duration.ofHours(1);

  private final ClusterSimDriver sim;
  private final RandomGenerator random;
  private final boolean hasDurableSessions;

  /** The locks that programs have been granted, by file. */
  private final Map<Long, PerFileLockQueue<Program>> held = new HashMap<>();

  private int grantCount;

  FileLockWorkload(long seed, ClusterSimSafetyRules rules) throws IOException {
    hasDurableSessions = seed % 2 == 0;
    sim =
        new ClusterSimDriver(
            seed,
            rules,
            ClusterSimSettings.withProtocol(
                hasDurableSessions ? ProtocolVersions.NEWEST : ClusterSimSettings.RELEASE_0_2),
            ClusterSimDriver.javaClients(CLIENTS, MetadataDurability.INTERVAL, 0, 0));
    random = sim.events.random;
  }

  /** Runs until all programs have finished, and returns the number of granted locks. */
  int run() {
    sim.cluster.setNetwork(
        new SimNetworkLink.Profile(random.nextInt(6), random.nextInt(3) * 5, 5, 1_000, 30));
    int sessionMillis = random.nextBoolean() ? 120_000 : 12_000;
    for (SimMount mount : sim.cluster.mounts) {
      for (int i = 0; i < PROGRAMS; i++) {
        new Program(mount, i).next();
      }
      if (!hasDurableSessions) {
        repeatFault(Integer.MAX_VALUE, sessionMillis, mount::replaceSession);
      }
    }
    repeatFault(MRC_RESTARTS, 60_000, () -> sim.restartMrc(random.nextBoolean()));
    sim.events.after(
        MAX_RUN_TIME,
        () -> {
          throw new AssertionError("programs still wait after " + grantCount + " grants");
        });
    sim.settle();
    return grantCount;
  }

  private void repeatFault(int times, int millis, Runnable fault) {
    if (times > 0) {
      sim.events.within(
          millis,
          () -> {
            fault.run();
            repeatFault(times - 1, millis, fault);
          });
    }
  }

  /** Repeatedly acquires a lock, holds it, possibly converts it, and releases it. */
  private final class Program {
    private final VolumeFileSystem fs;
    private final LockOwner name;
    private final LockOwner known;
    private int left = LOCKS;

    /** The handles of its open files, by inode. */
    private final TreeMap<Long, Long> handles = new TreeMap<>();

    private long requests;

    Program(SimMount client, int number) {
      this.fs = client.fs();
      this.name = new LockOwner(0, number, random.nextInt(4) == 0);
      this.known = name.of(client.number + 1);
    }

    void next() {
      if (left-- > 0) {
        openAndLock();
      }
    }

    private void openAndLock() {
      long inode = sim.events.oneOf(sim.cluster.sharedFiles);
      if (handles.containsKey(inode)) {
        requestLock(inode);
        return;
      }
      sim.then(
          fs.open(inode, false),
          opened -> {
            handles.put(inode, opened.orThrow().handle());
            sim.within(1, () -> requestLock(inode));
          });
    }

    private PerFileLockQueue<Program> held(long inode) {
      return held.computeIfAbsent(inode, i -> new PerFileLockQueue<>());
    }

    private void requestLock(long inode) {
      int start = random.nextInt(BYTES);
      int end = start + random.nextInt(BYTES - start);
      Lock lock =
          new Lock(
              name,
              Objects.requireNonNull(handles.get(inode)),
              random.nextBoolean(),
              start,
              end,
              1);
      boolean waits = random.nextInt(3) > 0;
      long since = sim.events.nanos();
      long request = name.name() << 32 | ++requests;
      if (waits && random.nextInt(8) == 0) {
        sim.within(1_000, () -> fs.locks().giveUp(request));
      }
      if (name.flock()) {
        held(inode).remove(known, 0, Long.MAX_VALUE); // a flock conversion releases the lock first
      } else if (!lock.exclusive()) {
        downgrade(inode, start, end);
      }
      sim.then(
          fs.locks().lock(inode, lock, waits, request),
          answer -> answered(inode, lock, since, answer));
    }

    /**
     * Downgrades early, since other clients may share the range before this program gets its reply.
     */
    private void downgrade(long inode, long start, long end) {
      for (Lock l : held(inode).held()) {
        long from = Math.max(start, l.start());
        long to = Math.min(end, l.end());
        if (l.owner().equals(known) && from <= to) {
          held(inode).put(new Lock(known, 1, false, from, to, 1));
        }
      }
    }

    private void answered(long inode, Lock lock, long since, Result<Boolean> answer) {
      assertThat(sim.events.nanos() - since).as("time that it took").isLessThan(MAX_WAIT_NANOS);
      if (answer instanceof Result.Failed<Boolean> f) {
        assertThat(f.errno()).isIn(Errno.EAGAIN, Errno.EINTR, Errno.ENOLCK, Errno.EDEADLK);
      } else {
        grantCount++;
        Lock mine = lock.of(known.client());
        assertThat(held(inode).conflict(mine)).as("what excludes %s", mine).isEmpty();
        held(inode).put(mine);
        if (random.nextInt(4) == 0) { // the unlock then has to publish the write first
          sim.then(
              fs.write(
                  Objects.requireNonNull(handles.get(inode)),
                  lock.start(),
                  MemorySegment.ofArray(new byte[1]),
                  false),
              _ -> {});
        }
      }
      boolean hasAny = held(inode).held().stream().anyMatch(l -> l.owner().equals(known));
      if (hasAny && random.nextBoolean()) {
        // The order is random, so some programs deadlock.
        sim.within(MAX_HOLD_MILLIS, this::openAndLock);
      } else {
        sim.within(MAX_HOLD_MILLIS, this::releaseAll);
      }
    }

    private void releaseAll() {
      if (handles.isEmpty()) {
        sim.within(1_000, this::next);
        return;
      }
      long inode = handles.firstKey();
      long handle = Objects.requireNonNull(handles.remove(inode));
      held(inode).remove(known, 0, Long.MAX_VALUE);
      sim.then(
          fs.locks().unlock(inode, name, 0, Long.MAX_VALUE).thenCompose(done -> fs.release(handle)),
          released -> sim.within(1, this::releaseAll));
    }
  }
}
