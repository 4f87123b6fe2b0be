package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.data.FlushSafetyRules;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIoFixtures;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.osd.replica.SimOsd;
import io.troupe.osd.store.SimReplicaSet;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Simulates two real clients with one file on three real OSDs, one step at a time on one thread.
 * The clients write, truncate, read and flush, while messages are lost, OSDs lose power, stop,
 * fail, fill up or hang, and the MRC loses state. The seed decides which faults occur.
 *
 * <p>Some or all of the OSDs may be replica sets of three. Their masters fail over, and their
 * members are partitioned, lose their disks or are replaced.
 */
final class FlushSim {
  private static final ActorRef<SessionEvent> SESSION = TestInbox.<SessionEvent>create().getRef();
  private static final int CHANGES = 40;
  private static final int MAX_FAULTS = 100;
  private static final int BRIEF_CHANGES = 16;
  private static final int BRIEF_MAX_FAULTS = 30;
  private static final long STUCK_NANOS = Duration.ofSeconds(1).toNanos();

  /** Longer than the clients' timeout, so that no call sees two failovers. */
  private static final long BETWEEN_LOSSES_NANOS = Duration.ofSeconds(40).toNanos();

  private static final int OBJECT = FakeSingleFileCluster.STRIPING.objectSizeBytes();

  private final SimTimer sim;
  private final SimClusterWithRealOsds cluster;
  private final FileHistoryChecker model = new FileHistoryChecker();
  private final List<Client> clients = new ArrayList<>();
  private final Duration timeout;
  private final boolean truncates;
  private final boolean punches;
  private final boolean crashes;
  private final boolean faults;
  private final boolean replaysWrites;
  private final long memory;

  /** The OSDs that are replica sets; they come first in the stripe. */
  final List<SimReplicaSet> sets = new ArrayList<>();

  /**
   * The only faults are losses of set members, and clients replay writes, so no call may fail. Time
   * advances only when everything waits, so that no deadline is missed by chance.
   */
  final boolean isFailoverOnly;

  private long nextLossNanos;
  private final List<Throwable> failures = new ArrayList<>();
  private int opens;
  private int faultCount;
  private int inFlight;
  private long changedAtNanos;

  /** Selects a cheap run: fewer changes and faults, and fewer flushes while changes are stuck. */
  boolean isBrief;

  /** Whether OSDs also restart cleanly. */
  boolean hasCleanRestarts;

  /** Whether OSD clocks jump ahead so far that replays are refused. */
  boolean expiresReplayWindow;

  /** Flushes that succeeded. */
  int synced;

  int steps;

  /**
   * Creates a simulation.
   *
   * @param replaysWrites whether clients replay the writes that OSDs have lost
   * @param disabledOsdRule the name of an OSD rule to disable, or an empty string
   * @param setCount the number of OSDs that are replica sets
   */
  FlushSim(
      long seed,
      FlushSafetyRules rules,
      boolean replaysWrites,
      String disabledOsdRule,
      int setCount)
      throws IOException {
    sim = new SimTimer(seed);
    cluster = new SimClusterWithRealOsds(sim, setCount, model::markAllAtRisk, disabledOsdRule);
    cluster.real.forEach(osd -> osd.set().ifPresent(sets::add));
    isFailoverOnly = setCount > 0 && replaysWrites && seed % 3 == 1 && seed % 8 != 0;
    cluster.lossPercent = isFailoverOnly ? 0 : sim.random.nextInt(3) * 3;
    sim.stepsPerTimeAdvance = isFailoverOnly ? Integer.MAX_VALUE : 30;
    cluster.slowPercent = sim.random.nextInt(3) * 10;
    timeout = Duration.ofSeconds(isFailoverOnly || sim.random.nextBoolean() ? 30 : 8);
    truncates = sim.random.nextInt(3) == 0;
    punches = seed % 4 == 2;
    crashes = sim.random.nextInt(3) > 0;
    faults = !isFailoverOnly && sim.random.nextInt(3) == 0;
    cluster.durability =
        !isFailoverOnly && sim.random.nextInt(3) == 0
            ? MetadataDurability.INTERVAL
            : MetadataDurability.ALWAYS;
    cluster.isShared = sim.random.nextInt(3) > 0;
    boolean isMemoryShort =
        replaysWrites && seed % 8 == 0; // some writes are then lost, and reported
    this.replaysWrites = replaysWrites && !isMemoryShort;
    this.memory = isMemoryShort ? 32 << 10 : this.replaysWrites ? 1 << 20 : 0;
    for (int i = 0; i < (cluster.isShared ? 2 : 1); i++) {
      clients.add(new Client(i, rules));
    }
  }

  /** One mount, or one program. */
  private final class Client {
    final int number;
    final VolumeFileSystem fs;
    long handle;

    Client(int number, FlushSafetyRules rules) {
      this.number = number;
      RetryExecutor retry = new RetryExecutor(sim, timeout);
      fs =
          new VolumeFileSystem(
              SimClusterWithRealOsds.FILE.volume(),
              cluster,
              new MetadataRpcClient(cluster, retry, cluster.durability),
              new StripedIo(ThrottledObjectIoFixtures.create(cluster, retry)),
              retry,
              SESSION,
              sim,
              rules,
              new WriteMemoryBudget(memory, timeout, sim),
              DelegationClientOptions.random());
      fs.quiesce().exempt(); // the model of the MRC coordinates no snapshots
      open();
    }

    void open() {
      await(
          fs.open(FakeSingleFileCluster.INODE, false),
          opened -> {
            if (opened instanceof Result.Ok<OpenedFile>(OpenedFile o)) {
              handle = o.handle();
              opens++;
              sim.soon(this::change);
              sim.soon(this::change);
              sim.soon(this::flush);
              sim.soon(this::read);
            } else {
              sim.soon(this::open);
            }
          });
    }

    /** Issues changes one after the other. */
    void change() {
      if (areAllChangesBegun()) {
        return;
      }
      changedAtNanos = sim.nanos();
      if (truncates && sim.random.nextInt(3) == 0) {
        int to = sim.random.nextInt(FileHistoryChecker.UNITS);
        FileHistoryChecker.Change c = model.truncate(number, to);
        await(
            fs.truncate(FakeSingleFileCluster.INODE, (long) to * FileHistoryChecker.UNIT),
            r -> {
              if (r instanceof Result.Ok<?>) {
                model.ended(c, true);
              } // a failed truncate may still be completed by the next open
              sim.soon(this::change);
            });
        return;
      }
      int from = sim.random.nextInt(FileHistoryChecker.UNITS - 1);
      int to = Math.min(FileHistoryChecker.UNITS, from + 1 + sim.random.nextInt(30));
      if (punches && sim.random.nextInt(3) == 0) {
        punch(from, to);
        return;
      }
      FileHistoryChecker.Change c = model.write(number, from, to);
      byte[] bytes = new byte[(to - from) * FileHistoryChecker.UNIT];
      Arrays.fill(bytes, c.value);
      await(
          fs.write(
              handle, (long) from * FileHistoryChecker.UNIT, MemorySegment.ofArray(bytes), false),
          r -> {
            model.ended(c, r instanceof Result.Ok<Integer>);
            sim.soon(this::change);
          });
    }

    /** Data that other clients wrote beyond the size at the MRC may survive the punch. */
    private void punch(int from, int to) {
      int certain = Math.clamp(cluster.size / FileHistoryChecker.UNIT, from, to);
      FileHistoryChecker.Change c = model.punch(number, from, certain);
      FileHistoryChecker.Change beyondEnd = model.punch(number, certain, to);
      long length = (long) (to - from) * FileHistoryChecker.UNIT;
      await(
          fs.punch(handle, (long) from * FileHistoryChecker.UNIT, length, false),
          r -> {
            model.ended(c, r instanceof Result.Ok<Done>);
            model.ended(beyondEnd, false);
            sim.soon(this::change);
          });
    }

    void flush() {
      long begun = model.tick();
      // If closes sync in the background, their flush promises no durability.
      boolean closes = sim.random.nextInt(3) == 0;
      boolean isDurable = !closes || cluster.durability == MetadataDurability.ALWAYS;
      await(
          closes ? fs.flush(handle) : fs.fsync(handle),
          r -> {
            if (r instanceof Result.Ok<Done> && isDurable) {
              synced++;
              model.synced(number, begun);
              model.checkSize(cluster.durableSize());
            }
            recordLoss(r);
            if (!areAllChangesBegun()) {
              afterRandomDelay(this::flush);
            }
          });
    }

    /** Records a result that reports lost writes. */
    void recordLoss(Result<?> r) {
      if (r instanceof Result.Failed<?> f && f.detail().contains("lost writes")) {
        assertThat(replaysWrites && !faults && !expiresReplayWindow).as(f.detail()).isFalse();
        model.lossReportedTo(number);
      }
    }

    void read() {
      if (areAllChangesBegun()) {
        return;
      }
      int unit = sim.random.nextInt(FileHistoryChecker.UNITS);
      MemorySegment memory = MemorySegment.ofArray(new byte[FileHistoryChecker.UNIT]);
      long begun = model.tick();
      await(
          fs.read(handle, (long) unit * FileHistoryChecker.UNIT, memory),
          r -> {
            if (r instanceof Result.Ok<Integer>(Integer n) && n == FileHistoryChecker.UNIT) {
              check(unit, memory, begun, replaysWrites ? number : FileHistoryChecker.NO_CLIENT);
            }
            afterRandomDelay(this::read);
          });
    }
  }

  /** Delays an endless loop, so that simulated time can advance for the waiting calls. */
  private void afterRandomDelay(Runnable action) {
    boolean isIdle = isBrief && sim.nanos() - changedAtNanos > STUCK_NANOS;
    sim.after(Duration.ofMillis(sim.random.nextInt(isIdle ? 3_000 : 200)), action);
  }

  private boolean areAllChangesBegun() {
    return model.count() >= (isBrief ? BRIEF_CHANGES : CHANGES);
  }

  private void check(int unit, MemorySegment bytes, long since, int reader) {
    byte first = bytes.get(ValueLayout.JAVA_BYTE, 0);
    byte last = bytes.get(ValueLayout.JAVA_BYTE, FileHistoryChecker.UNIT - 1);
    model.check(unit, first, since, reader);
    if (last != first) {
      model.check(unit, last, since, reader);
    }
  }

  /** Runs a continuation, and checks that a failure is EIO or ENOSPC. */
  private <T> void await(CompletionStage<Result<T>> stage, Consumer<Result<T>> then) {
    inFlight++;
    if (isFailoverOnly && sim.random.nextInt(3) == 0) {
      inSomeSteps(sim.random.nextInt(8), this::injectFailover);
    }
    var unused =
        stage.whenComplete(
            (result, failure) -> {
              inFlight--;
              try {
                if (failure != null) {
                  throw new AssertionError(failure);
                }
                if (result instanceof Result.Failed<T>(Errno errno, String detail)) {
                  if (isFailoverOnly || (errno != Errno.EIO && errno != Errno.ENOSPC)) {
                    throw new AssertionError("a call failed with " + errno + ": " + detail);
                  }
                }
                then.accept(result);
              } catch (RuntimeException | AssertionError e) {
                failures.add(e); // the stage would swallow the exception
              }
            });
  }

  // ---- faults

  private void injectFault() {
    if (areAllChangesBegun() || ++faultCount > (isBrief ? BRIEF_MAX_FAULTS : MAX_FAULTS)) {
      return;
    }
    clients.get(sim.random.nextInt(clients.size())).fs.report();
    SimOsd osd = anyOsd();
    osd.set().ifPresent(this::injectSetFault);
    int what = sim.random.nextInt(24);
    if (crashes && what < 4) {
      if (what < 3) {
        osd.losePower();
      } else {
        osd.kill();
      }
      // A read repairs a new master, so check rarely: clients must also find data missing.
      if (sets.isEmpty() || sim.random.nextInt(4) == 0) {
        checkContent(false);
      }
    } else if (crashes && what == 4) {
      cluster.losePower();
    } else if (what == 5) {
      cluster.restartMrc();
    } else if (what == 6) {
      osd.passivateAll();
    } else if (faults && what == 7) {
      osd.failSoon();
    } else if (faults && what == 8) {
      osd.fill();
      sim.after(Duration.ofSeconds(sim.random.nextInt(60)), osd::heal);
    } else if (faults && what == 9) {
      osd.setHung(true);
      sim.after(Duration.ofSeconds(sim.random.nextInt(60)), () -> osd.setHung(false));
    } else if (faults && what == 10) {
      cluster.isMrcOffline = true;
      sim.after(Duration.ofSeconds(sim.random.nextInt(60)), () -> cluster.isMrcOffline = false);
    } else if (hasCleanRestarts && (what == 11 || what == 12)) {
      osd.restart();
    } else if (expiresReplayWindow && what == 13) {
      osd.advanceTime(Duration.ofMinutes(11));
    }
    sim.after(Duration.ofMillis(sim.random.nextInt(100)), this::injectFault);
  }

  /** Picks an OSD, preferring replica sets. */
  private SimOsd anyOsd() {
    boolean isSet = !sets.isEmpty() && (isFailoverOnly || sim.random.nextBoolean());
    return cluster.real.get(sim.random.nextInt(isSet ? sets.size() : cluster.real.size()));
  }

  private void injectSetFault(SimReplicaSet set) {
    int what = sim.random.nextInt(24);
    if (what < 6) {
      set.injectMemberFault();
    } else if (crashes && what == 6) {
      set.losePowerSoon();
    }
  }

  /** Fails a member of a set while a call is in flight. */
  private void injectFailover() {
    if (areAllChangesBegun()) {
      return;
    }
    SimOsd osd = anyOsd();
    if (sim.nanos() >= nextLossNanos && sim.random.nextInt(6) == 0) {
      nextLossNanos = sim.nanos() + BETWEEN_LOSSES_NANOS;
      osd.losePower();
    } else if (sim.random.nextInt(3) == 0) {
      osd.set().orElseThrow().injectMemberFault();
    }
  }

  private void inSomeSteps(int count, Runnable action) {
    sim.soon(count == 0 ? action : () -> inSomeSteps(count - 1, action));
  }

  /** Checks the data on the OSDs, bypassing the clients. */
  private void checkContent(boolean all) {
    long now = model.tick();
    for (int object = 0;
        object * OBJECT < FileHistoryChecker.UNITS * FileHistoryChecker.UNIT;
        object++) {
      Optional<byte[]> content = cluster.content(object);
      if (all) {
        assertThat(content).as("object %d", object).isPresent();
      }
      if (content.isPresent()) {
        MemorySegment bytes = MemorySegment.ofArray(content.get());
        for (int at = 0; at < OBJECT; at += FileHistoryChecker.UNIT) {
          int unit = (object * OBJECT + at) / FileHistoryChecker.UNIT;
          check(
              unit, bytes.asSlice(at, FileHistoryChecker.UNIT), now, FileHistoryChecker.NO_CLIENT);
        }
      }
    }
  }

  void run() {
    if (!isFailoverOnly) {
      sim.soon(this::injectFault);
    }
    settle();
    recoverAndCheck();
  }

  /** The MRC is offline from the opens until the last flush has failed, and no write follows. */
  void runWithMrcOutage() {
    while (opens < clients.size() && sim.step()) {
      steps++;
    }
    cluster.isMrcOffline = true;
    settle();
    clients.forEach(Client::flush);
    settle();

    cluster.isMrcOffline = false;
    clients.forEach(Client::flush);
    settle();
    recoverAndCheck();
  }

  /** An fsync fails on a hung OSD, which then loses the write, and the client calls fsync again. */
  void runWithFailedSync() {
    settle();
    Client client = clients.getFirst();
    FileHistoryChecker.Change c = model.write(client.number, 0, 1);
    MemorySegment bytes = MemorySegment.ofArray(new byte[FileHistoryChecker.UNIT]).fill(c.value);
    SimOsd osd = cluster.real.getFirst();
    await(
        client.fs.write(client.handle, 0, bytes, false),
        r -> {
          model.ended(c, r instanceof Result.Ok<Integer>);
          osd.setHung(true);
          client.flush();
          sim.after(
              timeout.multipliedBy(3),
              () -> {
                osd.losePower();
                osd.setHung(false);
                client.flush();
              });
        });
    settle();
    recoverAndCheck();
  }

  private void recoverAndCheck() {
    cluster.lossPercent = 0;
    cluster.isMrcOffline = false;
    sets.forEach(SimReplicaSet::healNetwork);
    for (SimOsd osd : cluster.real) {
      osd.heal();
      osd.setHung(false);
    }
    settle();
    for (Client c : clients) {
      await(c.fs.release(c.handle), c::recordLoss);
      c.fs.close();
    }
    settle();
    for (int i = 0; i < 4; i++) {
      sim.advance(Duration.ofSeconds(1));
      clients.forEach(c -> c.fs.report());
      settle();
    }
    assertThat(clients).allMatch(c -> c.fs.isDone());
    model.checkMaxSize(cluster.size);
    checkEnd();
    if (replaysWrites) {
      model.clearRisk();
      checkContent(true);
    }
    settle();
    sets.forEach(SimReplicaSet::loseAllDisksButOne);
    cluster.real.forEach(SimOsd::losePower);
    checkContent(true);
  }

  /** Checks that a write or a truncate explains the file's last unit. */
  private void checkEnd() {
    long last = cluster.size - FileHistoryChecker.UNIT;
    if (last >= 0) {
      cluster
          .content(last / OBJECT)
          .ifPresent(bytes -> model.checkEnd(cluster.size, bytes[(int) (last % OBJECT)]));
    }
  }

  /** Runs until no event is left, and checks that all calls have returned. */
  private void settle() {
    for (int maxSteps = steps + 200_000; sim.step(); steps++) {
      if (steps >= maxSteps) {
        throw new AssertionError("it goes on for ever");
      }
      if (!failures.isEmpty()) {
        throw new AssertionError(failures.getFirst());
      }
    }
    assertThat(inFlight).as("somebody waits for ever").isZero();
  }
}
