package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.function.Consumer;

/** A client of a simulated OSD. It reconnects when its connection ends. */
final class SimStreamClient {
  private final ObjectStreamSimulator sim;
  private final long id;
  private final int firstStream;
  private long connections;
  private ObjectStreamClientProtocol streamClientProtocol;
  private FrameSink out;

  SimStreamClient(ObjectStreamSimulator sim, long id) {
    this.sim = sim;
    this.id = id;
    this.firstStream = ObjectStreamFrameHeader.FIRST_REPLY_STREAM + (int) id * 10_000;
    connect();
    sim.every(10 * ObjectStreamSimulator.MILLI, this::round);
  }

  private void connect() {
    int stream = firstStream + (int) connections;
    ObjectStreamClientProtocol c =
        new ObjectStreamClientProtocol(
            new ObjectStreamClientProtocol.ConnectionIdentity(
                id, ++connections, id * 1_000_000 + connections, stream, "sim"),
            sim.settings,
            sim::now);
    FrameAssembler in =
        new FrameAssembler(
            new FrameAssembler.FrameHandler() {
              @Override
              public java.util.Optional<FrameAssembler.PayloadReceiver> begin(
                  ObjectStreamFrameHeader frame, int session) {
                c.onReceived(sim.now());
                return c.begin(frame, session);
              }
            });
    streamClientProtocol = c;
    out = sim.connect(stream, in);
    c.begin(
        out,
        ObjectStreamFrameHeader.greeting(ClientReplyChannel.IPC, ObjectStreamSimulator.OSD),
        sim.now());
  }

  /** Returns the number of connections opened so far. */
  long connections() {
    return connections;
  }

  private void round() {
    ObjectStreamClientProtocol c = streamClientProtocol;
    c.sendPending(sim.now());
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
    attempt(request, memory, sim.now() + limit.toNanos(), 2 * ObjectStreamSimulator.MILLI, outcome);
  }

  private void attempt(
      ObjectRequest request,
      MemorySegment memory,
      long end,
      long pause,
      Consumer<Boolean> outcome) {
    long left = Math.max(0, end - sim.now());
    PendingClientObjectRequest p =
        new PendingClientObjectRequest(request, memory, Duration.ofNanos(left / 2));
    var unused =
        p.done()
            .thenAccept(
                r -> {
                  if (!(r instanceof Result.Failed<ObjectIoResult>(Errno errno, String detail))) {
                    outcome.accept(true);
                  } else if (errno != Errno.EBUSY && errno != Errno.ETIMEDOUT) {
                    throw new AssertionError("a program would be told " + errno + ": " + detail);
                  } else if (sim.now() >= end) {
                    outcome.accept(false);
                  } else {
                    long next = Math.min(2 * pause, 250 * ObjectStreamSimulator.MILLI);
                    sim.after(
                        Math.min(pause, end - sim.now()),
                        () -> attempt(request, memory, end, next, outcome));
                  }
                });
    var submitResult = streamClientProtocol.submit(p, sim.now());
    if (submitResult == OsdFlowControlWindow.SubmitResult.RETIRED) {
      p.fail(Errno.ETIMEDOUT, "retired");
    }
  }
}
