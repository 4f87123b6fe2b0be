package io.troupe.actors.stream;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.function.Consumer;

/** A client of a simulated OSD. It reconnects when its connection ends. */
final class SimStreamClient {
  private final SimStreams sim;
  private final long id;
  private final int firstStream;
  private long connections;
  private Conversation conversation;
  private FrameSink out;

  SimStreamClient(SimStreams sim, long id) {
    this.sim = sim;
    this.id = id;
    this.firstStream = Frame.FIRST_REPLY_STREAM + (int) id * 10_000;
    connect();
    sim.every(10 * SimStreams.MILLI, this::round);
  }

  private void connect() {
    int stream = firstStream + (int) connections;
    Conversation c =
        new Conversation(
            new Conversation.Identity(
                id, ++connections, id * 1_000_000 + connections, stream, "sim"),
            sim.settings,
            sim::now);
    Assembly in =
        new Assembly(
            new Assembly.Target() {
              @Override
              public java.util.Optional<Assembly.Slot> begin(Frame frame, int session) {
                c.heard(sim.now());
                return c.begin(frame, session);
              }
            });
    conversation = c;
    out = sim.connect(stream, in);
    c.begin(out, Frame.greeting(ReplyChannel.IPC, SimStreams.OSD), sim.now());
  }

  /** Returns the number of connections opened so far. */
  long connections() {
    return connections;
  }

  private void round() {
    Conversation c = conversation;
    c.speak(sim.now());
    c.tick(sim.now());
    if (c.hasEnded()) {
      FrameSink old = out;
      connect();
      c.close("");
      old.close();
    }
  }

  /** Sends a request, and retries until the time limit as the gateway does. */
  void transfer(
      ObjectRequest request, MemorySegment memory, Duration limit, Consumer<Boolean> outcome) {
    attempt(request, memory, sim.now() + limit.toNanos(), 2 * SimStreams.MILLI, outcome);
  }

  private void attempt(
      ObjectRequest request,
      MemorySegment memory,
      long end,
      long pause,
      Consumer<Boolean> outcome) {
    long left = Math.max(0, end - sim.now());
    Pending p = new Pending(request, memory, Duration.ofNanos(left / 2));
    var unused =
        p.done()
            .thenAccept(
                r -> {
                  if (!(r instanceof Result.Failed<Transfer>(Errno errno, String detail))) {
                    outcome.accept(true);
                  } else if (errno != Errno.EBUSY && errno != Errno.ETIMEDOUT) {
                    throw new AssertionError("a program would be told " + errno + ": " + detail);
                  } else if (sim.now() >= end) {
                    outcome.accept(false);
                  } else {
                    long next = Math.min(2 * pause, 250 * SimStreams.MILLI);
                    sim.after(
                        Math.min(pause, end - sim.now()),
                        () -> attempt(request, memory, end, next, outcome));
                  }
                });
    var submitted = conversation.submit(p, sim.now());
    if (submitted == RequestWindow.Submitted.RETIRED) {
      p.fail(Errno.ETIMEDOUT, "retired");
    }
  }
}
