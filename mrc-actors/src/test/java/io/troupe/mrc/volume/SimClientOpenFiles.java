package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.SessionOpenCount;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.SessionOpenCountFixtures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A simulated client's open files. It periodically polls the Volume's incarnation, reports files
 * that this Volume does not know, and then sends its closes, one message at a time.
 */
final class SimClientOpenFiles {
  /** An open and the Volume incarnation that counted it. */
  record CountedOpen(long inode, long volume) {}

  private final ReplicatedPartitionSim sim;
  private final SimMrcMachine home;
  private final ActorRef<SessionEvent> session;

  /** The open inodes, with the Volume incarnations that know each. */
  private final Map<Long, Set<Long>> open = new HashMap<>();

  private List<Long> toClose = new ArrayList<>();

  /** The closes in flight. */
  private List<Long> closing = List.of();

  private long number;
  private long round;

  /** Whether a report is unacknowledged, and must be repeated before any close. */
  private boolean isReporting;

  private Optional<CountedOpen> answered = Optional.empty();

  SimClientOpenFiles(ReplicatedPartitionSim sim, SimMrcMachine home, String name) {
    this.sim = sim;
    this.home = home;
    this.session = SimActorRefs.session(name.replace(' ', '-'));
  }

  void begin() {
    tick();
  }

  ActorRef<SessionEvent> session() {
    return session;
  }

  /** Records that a Volume has counted an open and is about to reply. */
  void answered(long inode) {
    answered = Optional.of(new CountedOpen(inode, sim.currentVolume().number));
  }

  /** Returns the open that belongs to the reply being sent. */
  Optional<CountedOpen> takeCountedOpen() {
    Optional<CountedOpen> last = answered;
    answered = Optional.empty();
    return last;
  }

  /** Records an open whose reply has reached the client. */
  void opened(CountedOpen file) {
    open.put(file.inode(), new HashSet<>(Set.of(file.volume())));
  }

  void closeAll() {
    toClose.addAll(open.keySet());
    open.clear();
  }

  @Override
  public String toString() {
    return "open " + open + ", to close " + toClose + ", closing " + closing;
  }

  boolean isIdle() {
    return open.isEmpty() && toClose.isEmpty() && closing.isEmpty();
  }

  /** Whether this Volume must keep the file: it knows of the open, or is in its grace period. */
  boolean isProtectedFrom(long inode, SimVolumeEntity volume) {
    Set<Long> knowing = open.get(inode);
    return knowing != null
        && (knowing.contains(volume.number)
            || sim.now() < volume.startMicros + SimVolumeEntity.GRACE);
  }

  private void tick() {
    sim.schedule(sim.between(100_000, 400_000), this::tick);
    if (!isIdle() || sim.isOver()) {
      SimMrcMachine to = sim.machine(sim.anyMachine());
      sim.ask(
          home,
          to,
          new VolumeCommand.GetIncarnation(
              SimActorRefs.to(
                  result -> {
                    if (result
                        instanceof
                        Result.Ok<PartitionServerIncarnation>(PartitionServerIncarnation now)) {
                      sim.deliver(to, home, () -> onIncarnation(to, now));
                    }
                  })));
    }
  }

  private void onIncarnation(SimMrcMachine to, PartitionServerIncarnation now) {
    List<SessionOpenCount> unknown = new ArrayList<>();
    open.forEach(
        (inode, knowing) -> {
          if (isReporting || !knowing.contains(now.number())) {
            unknown.add(SessionOpenCountFixtures.create(inode, 1, false));
          }
        });
    if (isReporting || !unknown.isEmpty()) {
      report(to, now, unknown);
    } else if (!toClose.isEmpty() || !closing.isEmpty()) {
      close(to, now);
    }
  }

  private void report(
      SimMrcMachine to, PartitionServerIncarnation now, List<SessionOpenCount> files) {
    isReporting = true;
    long mine = ++round;
    sim.ask(
        home,
        to,
        new VolumeCommand.Reopen(
            now,
            mine,
            session,
            files,
            SimActorRefs.to(
                result ->
                    sim.deliver(
                        to,
                        home,
                        () -> {
                          if (result instanceof Result.Ok<Done> && mine == round) {
                            isReporting = false;
                            for (SessionOpenCount f : files) {
                              if (open.containsKey(f.inode())) {
                                Objects.requireNonNull(open.get(f.inode())).add(now.number());
                              }
                            }
                          }
                        })),
            0));
  }

  private void close(SimMrcMachine to, PartitionServerIncarnation now) {
    if (closing.isEmpty()) {
      closing = toClose;
      toClose = new ArrayList<>();
      number++;
    }
    long mine = number;
    sim.ask(
        home,
        to,
        new VolumeCommand.CloseFiles(
            now,
            mine,
            closing,
            session,
            SimActorRefs.to(
                result ->
                    sim.deliver(
                        to,
                        home,
                        () -> {
                          if (result instanceof Result.Ok<Done> && mine == number) {
                            closing = List.of();
                          }
                        }))));
  }
}
