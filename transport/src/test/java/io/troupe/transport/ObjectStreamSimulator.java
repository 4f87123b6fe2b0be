package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.testkit.SimEventLoop;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;

/**
 * Simulates one OSD with a disk, its clients and their channels, on one thread in virtual time.
 * Both protocol ends are production code. Channels behave like Aeron's: data arrives complete and
 * in order but delayed, even after the sender has closed the stream.
 */
final class ObjectStreamSimulator {
  static final long MILLI = 1_000_000L;
  static final long SECOND = 1_000 * MILLI;
  static final String OSD = "the osd";

  private static final int CHANNEL_CAPACITY = 8 << 20;

  /** How long a driver keeps retransmitting after a stream is closed. */
  private static final long LINGER = 5 * SECOND;

  /** One request at the disk. */
  private record DiskTask(
      ObjectRequest request, MemorySegment payload, ObjectResponder responder) {}

  /** Observes the requests that the disk executes. */
  interface ExecutionListener {
    void onExecute(ObjectRequest request, long version);
  }

  final Random random;
  final ObjectStreamSettings settings;
  private final SimEventLoop events;

  private final ObjectStreamServerProtocol server;
  private final FrameAssembler atOsd;
  private final Map<Integer, FrameAssembler> listeners = new HashMap<>();
  private int sessions;

  private final Deque<DiskTask> queue = new ArrayDeque<>();
  private final ExecutionListener listener;
  private final long diskNanos;
  private boolean diskIsBusy;
  private long diskPausesUntil;

  /** The length of the network outage in each period. */
  private long outageNanos;

  private long outagePeriodNanos = SECOND;
  private int lossPercent;
  private int damagedPerMille;

  /** The total time for which the OSD's clock has stalled. */
  private long osdClockStallNanos;

  ObjectStreamSimulator(
      long seed,
      ObjectStreamSettings settings,
      ObjectStreamSafetyRules rules,
      long diskNanos,
      ExecutionListener listener) {
    this.random = new Random(seed);
    this.events = new SimEventLoop(random);
    events.advance(Duration.ofSeconds(1_000));
    this.settings = settings;
    this.diskNanos = diskNanos;
    this.listener = listener;
    this.server =
        new ObjectStreamServerProtocol(
            OSD,
            settings,
            rules,
            this::onRequest,
            new SimReplyStreamFactory(),
            () -> now() - osdClockStallNanos,
            () -> {});
    this.atOsd = new FrameAssembler(server.frameHandler(true));
    every(2 * MILLI, this::osdRound);
    every(200 * MILLI, server::sweep);
  }

  // ---- time

  long now() {
    return events.nanos();
  }

  void after(long nanos, Runnable action) {
    events.after(Duration.ofNanos(nanos), action);
  }

  void every(long nanos, Runnable action) {
    after(
        nanos,
        () -> {
          action.run();
          every(nanos, action);
        });
  }

  void run(long nanos) {
    events.runFor(Duration.ofNanos(nanos));
  }

  // ---- channels

  void injectOutages(long nanos, long period) {
    outageNanos = nanos;
    outagePeriodNanos = period;
  }

  void lose(int percent) {
    lossPercent = percent;
  }

  /** Sets the share of fragments that arrive with a flipped bit. */
  void damage(int perMille) {
    damagedPerMille = perMille;
  }

  private void flip(byte[] bytes) {
    if (damagedPerMille > 0 && bytes.length > 0 && random.nextInt(1000) < damagedPerMille) {
      bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
    }
  }

  /** Stalls the OSD's clock, as when a virtual machine is paused for a snapshot. */
  void stallOsdClock(long nanos) {
    osdClockStallNanos += nanos;
  }

  private long arrival(long earliest) {
    long at = Math.max(earliest, now() + 50_000 + random.nextInt(200_000));
    if (random.nextInt(100) < lossPercent) {
      at += random.nextInt(100) * MILLI;
    }
    if (at % outagePeriodNanos < outageNanos) {
      // The data is retransmitted after the outage.
      at += outageNanos - at % outagePeriodNanos + random.nextInt(200) * MILLI;
    }
    return at;
  }

  /** One stream in one direction. */
  private final class SimChannel implements FrameSink {
    private final int session = ++sessions;
    private final FrameAssembler to;
    private final int size = 100 + random.nextInt(300); // so that small messages are fragmented too
    private long last;
    private int bytesInFlight;
    private boolean closed;
    private long closedAt;

    SimChannel(FrameAssembler to) {
      this.to = to;
    }

    @Override
    public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
      if (closed) {
        return SendResult.GONE;
      }
      if (bytesInFlight > CHANNEL_CAPACITY) {
        return SendResult.FULL;
      }
      for (MessageFragmenter.Fragment f :
          MessageFragmenter.of(frame, payload.toArray(ValueLayout.JAVA_BYTE), size, session)) {
        bytesInFlight += f.bytes().length;
        flip(f.bytes());
        last = arrival(last);
        after(
            last - now(),
            () -> {
              bytesInFlight -= f.bytes().length;
              if (!closed || now() - closedAt < LINGER) {
                f.deliver(to);
              }
            });
      }
      return SendResult.DONE;
    }

    @Override
    public void close() {
      closed = true;
      closedAt = now();
    }
  }

  /** Registers a client's reply stream, and returns its channel to the OSD. */
  FrameSink connect(int replyStream, FrameAssembler client) {
    listeners.put(replyStream, client);
    return new SimChannel(atOsd);
  }

  private final class SimReplyStreamFactory
      implements ObjectStreamServerProtocol.ReplyStreamFactory {
    private final Map<Long, Long> ready = new HashMap<>();
    private long last;

    @Override
    public String source(OsdPerClientState.Origin origin) {
      return ClientReplyChannel.IPC;
    }

    @Override
    public long begin(OsdPerClientState.Origin origin, String channel, int stream) {
      ready.put(++last, now() + random.nextInt(30) * MILLI);
      return last;
    }

    @Override
    public Optional<FrameSink> poll(long registrationId, String channel, int stream) {
      if (now() < ready.getOrDefault(registrationId, Long.MAX_VALUE)) {
        return Optional.empty();
      }
      return Optional.of(new SimChannel(Objects.requireNonNull(listeners.get(stream))));
    }

    @Override
    public void abandon(long registrationId) {
      ready.remove(registrationId);
    }
  }

  // ---- the OSD

  private void osdRound() {
    server.flushReplies();
    server.finishConnections();
  }

  private void onRequest(ObjectRequest request, MemorySegment payload, ObjectResponder responder) {
    if (queue.size() >= 5_000) {
      responder.failed(Errno.EBUSY, "too many");
      return;
    }
    queue.add(new DiskTask(request, payload, responder));
    disk();
  }

  void pauseDisk(long nanos) {
    diskPausesUntil = now() + nanos;
  }

  /** Executes one request at a time, as a Replica does. */
  private void disk() {
    while (!diskIsBusy && !queue.isEmpty()) {
      if (now() < diskPausesUntil) {
        diskIsBusy = true;
        after(diskPausesUntil - now(), this::diskIsFree);
        return;
      }
      DiskTask t = queue.remove();
      if (!t.responder.begin()) {
        continue;
      }
      boolean writes = t.request.kind() == ObjectRequest.Kind.WRITE;
      listener.onExecute(t.request, writes ? t.payload.get(ValueLayout.JAVA_LONG_UNALIGNED, 0) : 0);
      diskIsBusy = true;
      after(
          diskNanos,
          () -> {
            t.responder.ok(
                writes
                    ? MemorySegment.NULL
                    : MemorySegment.ofArray(new byte[t.request.lengthBytes()]),
                1);
            diskIsFree();
          });
    }
  }

  private void diskIsFree() {
    diskIsBusy = false;
    disk();
  }
}
