package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.OpenCount;
import io.troupe.actors.volume.VolumeCommand;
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
final class SimOpens {
  /** An open and the Volume incarnation that counted it. */
  record Answered(long inode, long volume) {}

  private final PartitionSim sim;
  private final SimMachine home;
  private final ActorRef<SessionEvent> session;

  /** The open inodes, with the Volume incarnations that know each. */
  private final Map<Long, Set<Long>> open = new HashMap<>();

  private List<Long> toClose = new ArrayList<>();

  /** The closes in flight. */
  private List<Long> closing = List.of();

  private long number;
  private long round;

  /** Whether a report is unacknowledged, and must be repeated before any close. */
  private boolean telling;

  private Optional<Answered> answered = Optional.empty();

  SimOpens(PartitionSim sim, SimMachine home, String name) {
    this.sim = sim;
    this.home = home;
    this.session = SimRefs.session(name.replace(' ', '-'));
  }

  void begin() {
    tick();
  }

  ActorRef<SessionEvent> session() {
    return session;
  }

  /** Records that a Volume has counted an open and is about to reply. */
  void answered(long inode) {
    answered = Optional.of(new Answered(inode, sim.acting().number));
  }

  /** Returns the open that belongs to the reply being sent. */
  Optional<Answered> ofThisAnswer() {
    Optional<Answered> last = answered;
    answered = Optional.empty();
    return last;
  }

  /** Records an open whose reply has reached the client. */
  void opened(Answered file) {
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
  boolean misses(long inode, SimVolume volume) {
    Set<Long> knowing = open.get(inode);
    return knowing != null
        && (knowing.contains(volume.number) || sim.now() < volume.begun + SimVolume.GRACE);
  }

  private void tick() {
    sim.later(sim.between(100_000, 400_000), this::tick);
    if (!isIdle() || sim.isOver()) {
      SimMachine to = sim.machine(sim.anyMachine());
      sim.ask(
          home,
          to,
          new VolumeCommand.GetIncarnation(
              SimRefs.to(
                  result -> {
                    if (result instanceof Result.Ok<Incarnation>(Incarnation now)) {
                      sim.deliver(to, home, () -> serves(to, now));
                    }
                  })));
    }
  }

  private void serves(SimMachine to, Incarnation now) {
    List<OpenCount> unknown = new ArrayList<>();
    open.forEach(
        (inode, knowing) -> {
          if (telling || !knowing.contains(now.number())) {
            unknown.add(new OpenCount(inode, 1, false));
          }
        });
    if (telling || !unknown.isEmpty()) {
      tell(to, now, unknown);
    } else if (!toClose.isEmpty() || !closing.isEmpty()) {
      close(to, now);
    }
  }

  private void tell(SimMachine to, Incarnation now, List<OpenCount> files) {
    telling = true;
    long mine = ++round;
    sim.ask(
        home,
        to,
        new VolumeCommand.Reopen(
            now,
            mine,
            session,
            files,
            SimRefs.to(
                result ->
                    sim.deliver(
                        to,
                        home,
                        () -> {
                          if (result instanceof Result.Ok<Done> && mine == round) {
                            telling = false;
                            for (OpenCount f : files) {
                              if (open.containsKey(f.inode())) {
                                Objects.requireNonNull(open.get(f.inode())).add(now.number());
                              }
                            }
                          }
                        }))));
  }

  private void close(SimMachine to, Incarnation now) {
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
            SimRefs.to(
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
