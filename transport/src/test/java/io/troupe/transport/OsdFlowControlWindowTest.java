package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.testkit.TestConditionPoller;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OsdFlowControlWindowTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(3, 4)), 5);
  private static final long SECOND = 1_000_000_000L;
  private static final int QUEUE = 10;
  private static final ObjectStreamSettings SETTINGS =
      ObjectStreamSettingsFixture.of(
          "window = 2MiB, window-requests = 4, send-timeout = 2s, max-queued = " + QUEUE);

  private static final class RecordingSink implements FrameSink {
    final List<ObjectStreamFrameHeader> sent = new ArrayList<>();
    SendResult next = SendResult.DONE;
    Runnable duringSend = () -> {};

    @Override
    public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
      duringSend.run();
      if (next == SendResult.DONE) {
        sent.add(frame);
      }
      return next;
    }

    @Override
    public void close() {}
  }

  private final RecordingSink recordingSink = new RecordingSink();
  private final OsdFlowControlWindow window = new OsdFlowControlWindow(1, SETTINGS, 0);

  private static PendingClientObjectRequest read(int bytes) {
    return new PendingClientObjectRequest(
        ObjectRequest.of(
            ObjectRequest.Kind.READ, ObjectTarget.live(FILE, 0, 0), new ObjectExtent(0, 0, bytes)),
        MemorySegment.ofArray(new byte[bytes]),
        Duration.ofSeconds(5));
  }

  @Property(tries = 300)
  void respectsWindowAndLosesNoRequest(@ForAll long seed) {
    Random random = new Random(seed);
    RecordingSink out = new RecordingSink();
    OsdFlowControlWindow w = new OsdFlowControlWindow(1, SETTINGS, 0);
    int windowBytes = 1 << 20;
    int windowRequests = 1 + random.nextInt(6);
    List<PendingClientObjectRequest> accepted = new ArrayList<>();
    List<PendingClientObjectRequest> answered = new ArrayList<>();
    List<Long> correlations = new ArrayList<>();
    long now = 0;
    for (int step = 0; step < 200; step++) {
      now += random.nextInt(100_000_000);
      switch (random.nextInt(5)) {
        case 0, 1 -> {
          PendingClientObjectRequest p = read(1 + random.nextInt(400_000));
          switch (w.submit(p, now)) {
            case UNDER_WAY, QUEUED -> accepted.add(p);
            case REFUSED, ENDED, RETIRED -> {}
          }
        }
        case 2 -> {
          out.next = FrameSink.SendResult.DONE;
          w.open(out, windowBytes, windowRequests, now);
        }
        case 3 ->
            out.next = random.nextBoolean() ? FrameSink.SendResult.FULL : FrameSink.SendResult.DONE;
        default -> {
          if (!out.sent.isEmpty()) {
            long c = out.sent.remove(random.nextInt(out.sent.size())).correlation();
            w.finish(c, now).ifPresent(answered::add);
            correlations.add(c);
          }
        }
      }
      answered.addAll(w.expire(now));
      assertThat(w.bytesInFlight()).isBetween(0, windowBytes);
      assertThat(w.requestsInFlight()).isBetween(0, windowRequests);
    }
    answered.addAll(w.end());

    assertThat(correlations).doesNotHaveDuplicates();
    assertThat(answered).containsExactlyInAnyOrderElementsOf(accepted);
    assertThat(w.isEmpty()).isTrue();
  }

  @Test
  void waitsForAWindowAndThenGoesOutInOrder() {
    window.submit(read(10), 0);
    window.submit(read(20), 0);
    assertThat(recordingSink.sent).isEmpty();

    window.open(recordingSink, 1 << 20, 4, 0);

    assertThat(recordingSink.sent)
        .extracting(frame -> frame.body().creditBytes())
        .containsExactly(10, 20);
  }

  @Test
  void synchronousRepliesDoNotRecurse() {
    int[] depth = {0, 0};
    FrameSink direct =
        new FrameSink() {
          @Override
          public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
            return SendResult.GONE;
          }

          @Override
          public SendResult trySend(
              int version,
              long connection,
              long correlation,
              long startDeadline,
              PendingClientObjectRequest p) {
            depth[0]++;
            depth[1] = Math.max(depth[0], depth[1]);
            window
                .finish(correlation, 0)
                .orElseThrow()
                .done()
                .complete(Result.ok(new ObjectIoResult.Transferred(1, 1)));
            depth[0]--;
            return SendResult.DONE;
          }

          @Override
          public void close() {}
        };
    List<PendingClientObjectRequest> all = new ArrayList<>();
    for (int i = 0; i < QUEUE; i++) {
      all.add(read(1));
      window.submit(all.get(i), 0);
    }

    window.open(direct, 1 << 20, 4, 0);

    assertThat(all).allMatch(p -> p.done().isDone());
    assertThat(depth[1]).isEqualTo(1);
    assertThat(window.isEmpty()).isTrue();
  }

  @Test
  void theQueueIsBoundedWhileConnecting() {
    for (int i = 0; i < QUEUE; i++) {
      assertThat(window.submit(read(1), 0)).isEqualTo(OsdFlowControlWindow.SubmitResult.QUEUED);
    }

    assertThat(window.submit(read(1), 0)).isEqualTo(OsdFlowControlWindow.SubmitResult.REFUSED);
  }

  @Test
  void queuedRequestExpiresWhileConnecting() {
    PendingClientObjectRequest p = read(1);
    window.submit(p, 0);

    assertThat(window.expire(5 * SECOND)).isEmpty();
    assertThat(window.expire(5 * SECOND + 1)).containsExactly(p);
  }

  @Test
  void abandonedRequestOccupiesWindowUntilReply() {
    window.open(recordingSink, 1 << 20, 1, 0);
    PendingClientObjectRequest first = read(1);
    PendingClientObjectRequest second = read(2);
    window.submit(first, 0);
    window.submit(second, 4 * SECOND);

    assertThat(window.expire(6 * SECOND)).containsExactly(first);
    assertThat(recordingSink.sent).hasSize(1);
    assertThat(window.finish(0, 7 * SECOND)).isEmpty();

    assertThat(recordingSink.sent).hasSize(2);
    // The timeout restarts when a queued request is sent.
    assertThat(window.expire(11 * SECOND)).isEmpty();
    assertThat(window.expire(13 * SECOND)).containsExactly(second);
  }

  @Test
  void anOsdThatNeverAnswersIsLost() {
    window.open(recordingSink, 1 << 20, 1, 0);
    window.submit(read(1), 0);

    assertThat(window.expire(6 * SECOND)).hasSize(1);
    assertThat(window.isLost(66 * SECOND)).isFalse();
    assertThat(window.isLost(67 * SECOND)).isTrue();
  }

  @Test
  void startDeadlineLeavesTimeForReply() {
    window.onOsdClock(1_000 * SECOND, 10 * SECOND);
    window.open(recordingSink, 1 << 20, 4, 10 * SECOND);

    window.submit(read(1), 10 * SECOND);

    // Five seconds by the OSD's clock, less a quarter for the answer.
    assertThat(((FrameBody.Request) recordingSink.sent.getFirst().body()).startDeadline())
        .isEqualTo(1_003 * SECOND + 3 * SECOND / 4);
  }

  @ParameterizedTest
  @ValueSource(ints = {ObjectStreamFrameHeader.VERSION, ObjectStreamFrameHeader.VERSION_IN_TLS})
  void memoryThatCannotBeReadFailsItsRequestAlone(int version) {
    window.useFrameVersion(version);
    PendingClientObjectRequest closed;
    try (Arena arena = Arena.ofShared()) {
      closed =
          new PendingClientObjectRequest(
              new ObjectRequest.Write(ObjectTarget.live(FILE, 0, 0), new ObjectExtent(0, 0, 8)),
              arena.allocate(8),
              Duration.ofSeconds(5));
      window.submit(closed, 0);
    }
    PendingClientObjectRequest other = read(1);
    window.submit(other, 0);

    window.open(recordingSink, 1 << 20, 4, 0);

    assertThat(closed.done()).isCompletedWithValueMatching(r -> r instanceof Result.Failed<?>);
    assertThat(recordingSink.sent).hasSize(1);
    assertThat(window.requestsInFlight()).isEqualTo(1);
  }

  @Test
  void backPressureIsTriedAgainAndLostAfterADeadline() {
    window.open(recordingSink, 1 << 20, 4, 0);
    recordingSink.next = FrameSink.SendResult.FULL;
    window.submit(read(1), 0);
    assertThat(window.isBackPressured()).isTrue();

    window.pump(2 * SECOND);
    assertThat(window.isLost(2 * SECOND)).isFalse();
    assertThat(window.isLost(2 * SECOND + 1)).isTrue();

    recordingSink.next = FrameSink.SendResult.DONE;
    window.pump(3 * SECOND);
    assertThat(recordingSink.sent).hasSize(1);
    assertThat(window.isLost(9 * SECOND)).isFalse();
    assertThat(window.isBackPressured()).isFalse();
  }

  @Test
  void aClosedStreamIsLostAtOnceAndNoRequestForgotten() {
    window.open(recordingSink, 1 << 20, 4, 0);
    PendingClientObjectRequest sent = read(1);
    window.submit(sent, 0);
    recordingSink.next = FrameSink.SendResult.GONE;
    PendingClientObjectRequest unsent = read(2);
    window.submit(unsent, 0);

    assertThat(window.isLost(0)).isTrue();
    assertThat(window.end()).containsExactlyInAnyOrder(sent, unsent);
    assertThat(window.submit(read(1), 0)).isEqualTo(OsdFlowControlWindow.SubmitResult.ENDED);
  }

  @Test
  void progressDelaysTheTimeoutOfReadsButNotTheStartOfAWrite() {
    window.open(recordingSink, 100, 4, 0);
    PendingClientObjectRequest write =
        new PendingClientObjectRequest(
            ObjectRequest.of(
                ObjectRequest.Kind.WRITE, ObjectTarget.live(FILE, 0, 0), new ObjectExtent(0, 0, 1)),
            MemorySegment.ofArray(new byte[1]),
            Duration.ofSeconds(5));
    List.of(read(100), read(100), write).forEach(p -> window.submit(p, 0));

    window.extendDeadlines(9 * SECOND);

    assertThat(window.expire(9 * SECOND)).containsExactly(write);
    assertThat(window.expire(10 * SECOND)).hasSize(2);
  }

  @Test
  void anOvertakenRequestExpiresDespiteProgress() {
    window.open(recordingSink, 100, 4, 0);
    PendingClientObjectRequest stuck = read(1);
    window.submit(stuck, 0);
    for (int i = 1; i <= 4; i++) {
      window.submit(read(1), 0);
      assertThat(window.finish(i, 0)).isPresent();
    }

    window.extendDeadlines(9 * SECOND);

    assertThat(window.expire(6 * SECOND)).containsExactly(stuck);
  }

  @Test
  void anotherThreadFinishesARequestDuringASend() {
    window.open(recordingSink, 100, 4, 0);
    PendingClientObjectRequest first = read(1);
    window.submit(first, 0);
    List<PendingClientObjectRequest> finished = new ArrayList<>();
    recordingSink.duringSend =
        () ->
            CompletableFuture.supplyAsync(() -> window.finish(0, 0))
                .orTimeout(20, TimeUnit.SECONDS)
                .join()
                .ifPresent(finished::add);

    window.submit(read(1), 0);

    assertThat(finished).containsExactly(first);
  }

  @Test
  void aRequestDoesNotEndWhileItsPayloadIsRead() throws InterruptedException {
    window.open(recordingSink, 100, 4, 0);
    List<Thread> enders =
        Stream.<Runnable>of(
                () -> window.finish(0, 0).ifPresent(p -> p.fail(Errno.EBUSY, "refused")),
                () -> window.expire(60 * SECOND),
                window::end)
            .map(Thread::new)
            .toList();
    List<Thread.State> states = new ArrayList<>();
    recordingSink.duringSend =
        () -> {
          for (Thread ender : enders) {
            ender.start();
            TestConditionPoller.holds(
                "the thread waits or has ended",
                Duration.ofSeconds(20),
                () -> ender.getState() == Thread.State.WAITING || !ender.isAlive());
            states.add(ender.getState());
          }
        };

    window.submit(read(1), 0);

    assertThat(states).hasSize(3).containsOnly(Thread.State.WAITING);
    for (Thread ender : enders) {
      assertThat(ender.join(Duration.ofSeconds(20))).isTrue();
    }
    assertThat(window.isEmpty()).isTrue();
  }
}
