package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.locks.FileLocks;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.locks.LockWish;
import io.troupe.actors.locks.LocksTold;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.locks.FileLockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Simulates three clients with two programs each that lock ranges of two files, and the MRC that
 * arbitrates between them. The production code runs step by step on one thread. Messages are
 * delayed, lost and duplicated, the MRC restarts, and clients switch to new sessions as those
 * without a durable session do.
 */
final class FileLockSim {
  private static final VolumeId VOLUME = new VolumeId(new UUID(0, 1));
  private static final int FILES = 2;
  private static final int CLIENTS = 3;
  private static final int PROGRAMS = 2;
  private static final int BYTES = 6;
  private static final int LOCKS = 25;

  private static final int MRC_STARTS = 4;

  private static final Duration GRACE = Duration.ofSeconds(15);

  private static final Duration MAX_HOLD = Duration.ofSeconds(8);

  /** The longest acceptable wait for a lock, allowing for being overtaken several times. */
  private static final long MAX_WAIT_NANOS = Duration.ofMinutes(30).toNanos();

  /** About ten times the steps that a run needs. */
  private static final int MAX_STEPS = 300_000;

  private final SimTimer sim;
  private final Random random;
  private final Set<SharedLockArbiter.LockSafetyRule> rules;
  private final int lossPercent;
  private final int latePercent;

  /** The mean number of seconds between a client's session changes. */
  private final int renewals;

  /** The files that the MRC has durably marked as possibly locked. */
  private final Set<Long> lockMarkers = new HashSet<>();

  private final List<Client> clients = new ArrayList<>();
  private final List<PendingReply<?>> pendingReplies = new ArrayList<>();

  /** The locks that programs have been granted, by file. */
  private final Map<Long, FileLocks<Program>> held = new HashMap<>();

  private MrcProcess mrc;
  private int starts;
  private int working;
  private final List<Program> programs = new ArrayList<>();
  private @Nullable Throwable failure;

  int grantCount;

  private record PendingReply<T>(TestInbox<Result<T>> inbox, Consumer<Result<T>> to) {
    boolean tryDeliver() {
      if (!inbox.hasMessages()) {
        return false;
      }
      to.accept(inbox.receiveMessage());
      return true;
    }
  }

  FileLockSim(long seed, Set<SharedLockArbiter.LockSafetyRule> rules) {
    this.sim = new SimTimer(seed);
    this.random = new Random(seed);
    this.rules = rules;
    this.lossPercent = random.nextInt(3) * 5;
    this.latePercent = random.nextInt(3) * 10;
    this.renewals = random.nextBoolean() ? 60 : 6;
    this.mrc = new MrcProcess();
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(new Client(i));
    }
  }

  /** Runs until all programs have finished. */
  void run() {
    mrc.begin();
    clients.forEach(Client::begin);
    for (int steps = 0; failure == null && sim.step(); steps++) {
      assertThat(steps).as("what has happened; %s", programs).isLessThan(MAX_STEPS);
    }
    if (failure != null) {
      throw new AssertionError(failure);
    }
    assertThat(working).as("programs that have not ended: %s", programs).isZero();
  }

  /** Records failures, which a completion stage would swallow. */
  private void checked(Runnable action) {
    try {
      action.run();
    } catch (RuntimeException | AssertionError e) {
      failure = failure == null ? e : failure;
    }
  }

  private boolean happens(int percent) {
    return random.nextInt(100) < percent;
  }

  private void withinASecond(Runnable action) {
    within(Duration.ofSeconds(1), action);
  }

  private void within(Duration longest, Runnable action) {
    sim.after(Duration.ofMillis(random.nextInt((int) longest.toMillis())), action);
  }

  /** One incarnation of the Volume. */
  private final class MrcProcess {
    private final ReopenGracePeriod grace = new ReopenGracePeriod();
    private final PartitionOpenCounts opens = new PartitionOpenCounts(1000, s -> {}, s -> {});
    private final FileLockCoordinator claims =
        new FileLockCoordinator(
            new PartitionId(VOLUME, 0),
            this::lockMarkers,
            opens,
            new NoDurableSessionsStub(),
            grace,
            inode -> false,
            rules);
    private final int number = ++starts;

    private FileLockCoordinator.LockMarkers lockMarkers(LongPredicate isLocked) {
      return new FileLockCoordinator.LockMarkers() {
        @Override
        public boolean has(long inode) {
          return lockMarkers.contains(inode);
        }

        @Override
        public void add(long inode, Consumer<Result<Done>> then) {
          commit(
              () -> {
                lockMarkers.add(inode);
                then.accept(Result.ok(Done.DONE));
              });
        }

        @Override
        public void remove(long inode) {
          commit(
              () -> {
                if (!isLocked.test(inode)) {
                  lockMarkers.remove(inode);
                }
              });
        }
      };
    }

    private void commit(Runnable action) {
      sim.soon(
          () -> {
            if (mrc == this) {
              action.run();
              deliverMessages();
            }
          });
    }

    void begin() {
      sim.after(
          GRACE,
          () -> {
            if (mrc == this) {
              grace.end();
              claims.graceOver();
              deliverMessages();
            }
          });
      if (number < MRC_STARTS) {
        sim.after(Duration.ofSeconds(random.nextInt(60)), FileLockSim.this::restart);
      }
    }
  }

  private void restart() {
    mrc = new MrcProcess();
    mrc.begin();
  }

  /** Puts the MRC's pending replies and events on the network. */
  private void deliverMessages() {
    pendingReplies.removeIf(PendingReply::tryDeliver);
    for (Client c : clients) {
      c.formerSessions.forEach(c::deliverMessages);
      c.deliverMessages(c.inbox);
    }
  }

  /** Sends a request to whichever MRC incarnation is running when it arrives. */
  private <T> CompletionStage<Result<T>> ask(
      Function<ActorRef<Result<T>>, VolumeCommand> command, Consumer<VolumeCommand> handler) {
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    sim.after(Duration.ofSeconds(2), () -> answer.complete(Result.failed(Errno.EAGAIN)));
    Runnable arrives =
        () -> {
          TestInbox<Result<T>> inbox = TestInbox.create();
          pendingReplies.add(
              new PendingReply<>(
                  inbox,
                  result -> {
                    if (!happens(lossPercent)) {
                      sim.soon(() -> answer.complete(result));
                    }
                  }));
          handler.accept(command.apply(inbox.getRef()));
          deliverMessages();
        };
    if (!happens(lossPercent)) {
      sim.soon(arrives);
    }
    if (happens(latePercent)) {
      withinASecond(arrives);
    }
    return answer;
  }

  /** One mount. */
  private final class Client implements FileLockBackend {
    private final int number;
    private TestInbox<SessionEvent> inbox = TestInbox.create();
    private final ClientLocks locks = new ClientLocks(this, sim);

    /** How many programs have a file open, or are about to. */
    private final Map<Long, Integer> opens = new HashMap<>();

    /** The files whose locks this client has claimed at the current MRC, and at an earlier one. */
    private final Set<Long> claimed = new HashSet<>();

    private final Set<Long> known = new HashSet<>();
    private int knownIncarnation;

    /** Earlier sessions that have not ended yet. */
    private final List<TestInbox<SessionEvent>> formerSessions = new ArrayList<>();

    /** The number of open reports in transit to the MRC. */
    private int unreportedOpens;

    Client(int number) {
      this.number = number;
    }

    private void deliverMessages(TestInbox<SessionEvent> session) {
      while (session.hasMessages()) {
        if (session.receiveMessage() instanceof SessionEvent.LocksWanted(FileId file)
            && !happens(lossPercent)) {
          sim.soon(() -> locks.heard(file.inode()));
        }
      }
    }

    void begin() {
      for (int i = 0; i < PROGRAMS; i++) {
        working++;
        new Program(this, i).next();
      }
      tick();
    }

    /** Detects an MRC restart, and reports the open files. */
    private void tick() {
      if (mrc.number != knownIncarnation) {
        knownIncarnation = mrc.number;
        known.addAll(claimed);
        claimed.clear();
        reportOpens();
        locks.tellAll();
      }
      if (unreportedOpens == 0 && locks.hasTold()) {
        formerSessions.forEach(this::end);
        formerSessions.clear();
      }
      if (random.nextInt(renewals) == 0) {
        renew();
      }
      locks.tick();
      if (working > 0) {
        sim.after(Duration.ofSeconds(1), this::tick);
      }
    }

    private void reportOpens() {
      MrcProcess now = mrc;
      ActorRef<SessionEvent> session = inbox.getRef();
      opens.forEach(
          (inode, count) -> {
            boolean mayHaveLocks = known.contains(inode) || claimed.contains(inode);
            unreportedOpens++;
            sim.soon(
                () -> {
                  unreportedOpens--;
                  if (session.equals(inbox.getRef()) && opens.containsKey(inode)) {
                    now.opens.atLeast(inode, session, 1);
                    if (mayHaveLocks) {
                      now.claims.reopened(inode, session, true);
                    }
                    FileLockSim.this.deliverMessages();
                  }
                });
          });
    }

    /** Switches to a new session, as after an eviction by the cluster. */
    private void renew() {
      formerSessions.add(inbox);
      inbox = TestInbox.create();
      known.addAll(claimed);
      claimed.clear();
      reportOpens();
      locks.tellAll();
    }

    private void end(TestInbox<SessionEvent> former) {
      sim.soon(
          () -> {
            mrc.claims.forget(former.getRef());
            List<Long> unused = mrc.opens.forget(former.getRef());
            FileLockSim.this.deliverMessages();
          });
    }

    void open(long inode) {
      if (opens.merge(inode, 1, Integer::sum) == 1) {
        mrc.opens.atLeast(inode, inbox.getRef(), 1);
      }
    }

    /** The last close releases all the client's locks on the file. */
    void close(long inode) {
      if (opens.merge(inode, -1, Integer::sum) > 0) {
        return;
      }
      opens.remove(inode);
      claimed.remove(inode);
      known.remove(inode);
      if (mrc.opens.close(inode, inbox.getRef())) {
        mrc.claims.closed(inode, inbox.getRef());
        FileLockSim.this.deliverMessages();
      }
    }

    @Override
    public CompletionStage<Result<Boolean>> claim(long inode, long number) {
      if (claimed.contains(inode)) {
        return CompletableFuture.completedFuture(Result.ok(false));
      }
      int asked = knownIncarnation;
      ActorRef<SessionEvent> session = inbox.getRef();
      CompletionStage<Result<Done>> answer =
          ask(
              r -> new VolumeCommand.ClaimLocks(inode, session, r, true, number),
              c -> {
                VolumeCommand.ClaimLocks claim = (VolumeCommand.ClaimLocks) c;
                mrc.claims.claim(claim, claim.replyTo()::tell);
              });
      return answer.thenCompose(
          result -> {
            boolean isOld = asked != knownIncarnation || !session.equals(inbox.getRef());
            boolean asksAgain = result instanceof Result.Ok<Done> ? isOld : isUnanswered(result);
            if (asksAgain && opens.containsKey(inode)) {
              CompletableFuture<Result<Boolean>> again = new CompletableFuture<>();
              sim.after(
                  Duration.ofMillis(100), () -> claim(inode, number).thenAccept(again::complete));
              return again;
            }
            if (result instanceof Result.Ok<Done> && opens.containsKey(inode)) {
              claimed.add(inode);
            } else {
              known.remove(inode);
            }
            return CompletableFuture.completedFuture(result.map(done -> true));
          });
    }

    private static boolean isUnanswered(Result<Done> result) {
      return result instanceof Result.Failed<Done> f && f.errno() == Errno.EAGAIN;
    }

    @Override
    public boolean isOpen(long inode) {
      return opens.containsKey(inode);
    }

    @Override
    public void share(long inode) {
      claimed.remove(inode);
      known.remove(inode);
    }

    @Override
    public boolean mayShare(long inode) {
      return true;
    }

    /** Completes after a delay, as if the request to the MRC needed retries. */
    @Override
    public CompletionStage<Result<Done>> publish(long inode) {
      CompletableFuture<Result<Done>> done = new CompletableFuture<>();
      withinASecond(() -> done.complete(Result.ok(Done.DONE)));
      return done;
    }

    @Override
    public CompletionStage<Result<LocksTold>> update(
        long inode, long sequence, List<Lock> has, List<LockWish> requests) {
      int serves = knownIncarnation;
      ActorRef<SessionEvent> session = inbox.getRef();
      return ask(
          r ->
              new VolumeCommand.TellLocks(
                  inode, new Incarnation(Epoch.NONE, serves), session, sequence, has, requests, r),
          c -> {
            VolumeCommand.TellLocks tells = (VolumeCommand.TellLocks) c;
            if (tells.incarnation().number() == mrc.number) {
              mrc.claims.handleReport(tells);
            } else {
              tells.replyTo().tell(Result.failed(Errno.ESTALE));
            }
          });
    }

    @Override
    public CompletionStage<Result<List<Lock>>> findConflicts(long inode, Lock wanted) {
      return ask(
          r -> new VolumeCommand.FindLock(inode, inbox.getRef(), wanted, r),
          c -> mrc.claims.find((VolumeCommand.FindLock) c));
    }
  }

  /** Repeatedly acquires a lock, holds it, possibly converts it, and releases it. */
  private final class Program {
    private final Client client;
    private final LockOwner name;
    private final LockOwner known;
    private int left = LOCKS;

    /** Files that it has open. */
    private final SortedSet<Long> files = new TreeSet<>();

    private long requests;
    private String state = "";

    Program(Client client, int number) {
      programs.add(this);
      this.client = client;
      this.name = new LockOwner(0, number, random.nextInt(4) == 0);
      this.known = name.of(client.number + 1);
    }

    @Override
    public String toString() {
      return known + " " + state;
    }

    void next() {
      if (left-- == 0) {
        state = "done";
        working--;
        return;
      }
      openAndLock(1L + random.nextInt(FILES));
    }

    private void openAndLock(long inode) {
      if (files.add(inode)) {
        client.open(inode);
      }
      requestLock(inode);
    }

    private FileLocks<Program> held(long inode) {
      return held.computeIfAbsent(inode, i -> new FileLocks<>());
    }

    private void requestLock(long inode) {
      int start = random.nextInt(BYTES);
      int end = start + random.nextInt(BYTES - start);
      Lock lock = new Lock(name, 1, random.nextBoolean(), start, end, 1);
      boolean waits = random.nextInt(3) > 0;
      long since = sim.nanos();
      long request = name.name() << 32 | ++requests;
      if (waits && random.nextInt(8) == 0) {
        withinASecond(() -> client.locks.giveUp(request));
      }
      if (name.flock()) {
        held(inode).remove(known, 0, Long.MAX_VALUE); // a flock conversion releases the lock first
      } else if (!lock.exclusive()) {
        downgrade(inode, start, end);
      }
      state = "wants " + inode + " " + lock + " " + waits;
      var unused =
          client
              .locks
              .lock(inode, lock, waits, request)
              .thenAccept(answer -> checked(() -> answered(inode, lock, since, answer)));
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
      assertThat(sim.nanos() - since).as("time that it took").isLessThan(MAX_WAIT_NANOS);
      if (answer instanceof Result.Failed<Boolean> f) {
        assertThat(f.errno()).isIn(Errno.EAGAIN, Errno.EINTR, Errno.ENOLCK, Errno.EDEADLK);
      } else {
        grantCount++;
        Lock mine = lock.of(known.client());
        assertThat(held(inode).conflict(mine)).as("what excludes %s", mine).isEmpty();
        held(inode).put(mine);
      }
      boolean hasAny = held(inode).held().stream().anyMatch(l -> l.owner().equals(known));
      if (hasAny && random.nextBoolean()) {
        // The order is random, so some programs deadlock.
        within(MAX_HOLD, () -> openAndLock(1L + random.nextInt(FILES)));
      } else {
        within(MAX_HOLD, this::releaseAll);
      }
    }

    private void releaseAll() {
      if (files.isEmpty()) {
        withinASecond(this::next);
        return;
      }
      long inode = files.removeFirst();
      state = "gives back " + inode;
      held(inode).remove(known, 0, Long.MAX_VALUE);
      var unused =
          client
              .locks
              .unlock(inode, name, 0, Long.MAX_VALUE)
              .thenAccept(
                  done -> {
                    client.close(inode);
                    releaseAll();
                  });
    }
  }
}
