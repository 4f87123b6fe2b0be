package io.troupe.gateway.fs;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Result;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class VolumeGatewayActorTest {
  private static final ActorTestKit KIT =
      ActorTestKit.create(ConfigFactory.parseString("pekko.actor.provider = local"));
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final VolumeGatewayActor gateway = VolumeGatewayActor.spawn(KIT.system());

  /** Unsynchronized, like the state that the actor owns. */
  private int counter;

  private final AtomicInteger lastRequest = new AtomicInteger();
  private final Map<AdminRequest, Supplier<? extends CompletionStage<?>>> scripts =
      new ConcurrentHashMap<>();

  @BeforeEach
  void ownScriptedState() {
    gateway.own(
        new VolumeGatewayActor.Handler() {
          @Override
          public <T> CompletionStage<Result<T>> start(GatewayRequest<T> request) {
            throw new AssertionError(request);
          }

          @Override
          public CompletionStage<?> administer(AdminRequest request) {
            return Objects.requireNonNull(scripts.get(request)).get();
          }

          @Override
          public void on(GatewayCommand.Notification notification) {}
        });
  }

  /** Sends a request that the actor serves with the script. */
  private <T> CompletionStage<T> call(Supplier<CompletionStage<T>> script) {
    var request = new AdminRequest.AwaitSnapshotHidden(lastRequest.incrementAndGet());
    scripts.put(request, script);
    return gateway.forward(request);
  }

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  private <T> T await(Supplier<T> query) {
    return gateway.join(call(() -> completedFuture(query.get())));
  }

  private CompletionStage<Integer> increment() {
    return call(() -> completedFuture(++counter));
  }

  @Test
  void processesEachCallOnceAndAloneAlsoWhileItStops() throws InterruptedException {
    int callsPerThread = 20_000;
    Runnable calls = () -> IntStream.range(0, callsPerThread).forEach(i -> increment());
    Runnable stopInBetween =
        () -> {
          calls.run();
          gateway.stop();
          calls.run();
        };
    List<Thread> threads =
        List.of(
            new CallerRunsThread(calls, "reader-1", true),
            new CallerRunsThread(calls, "reader-2", true),
            new Thread(stopInBetween));

    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      assertThat(thread.join(LIMIT)).isTrue();
    }

    assertThat(increment()).succeedsWithin(LIMIT).isEqualTo(4 * callsPerThread + 1);
  }

  @Test
  void aWaitForAResultEndsWhenTheActorStops() {
    assertThat(gateway.join(increment())).isEqualTo(1);
    CompletionStage<Integer> unanswered = call(CompletableFuture::new);

    gateway.stop();

    assertThatThrownBy(() -> gateway.join(unanswered)).hasMessageContaining("has stopped");
  }

  @Test
  void neverRunsOnAnApplicationsThread() {
    assertThat(await(Thread::currentThread)).isNotEqualTo(Thread.currentThread());
  }

  @Test
  void anErrorFailsOnlyItsOwnCall() {
    CompletionStage<Integer> failed =
        call(
            () -> {
              throw new OutOfMemoryError("broken");
            });

    assertThat(failed).failsWithin(LIMIT).withThrowableThat().withMessageContaining("broken");
    assertThat(increment()).succeedsWithin(LIMIT).isEqualTo(1);
  }

  @Test
  void anEventThatThrowsAfterTheStopStrandsNoCall() {
    CompletableFuture<CompletionStage<Integer>> queuedBehind = new CompletableFuture<>();
    gateway.stop();

    gateway.execute(
        () -> {
          queuedBehind.complete(CompletableFuture.supplyAsync(this::increment).join());
          throw new IllegalStateException("the scheduler is closed");
        });

    assertThat(queuedBehind.thenCompose(call -> call)).succeedsWithin(LIMIT).isEqualTo(1);
  }

  @Test
  void aCallersContinuationMayWaitForAnotherCall() {
    CompletableFuture<Integer> reply = new CompletableFuture<>();
    CompletionStage<Integer> second =
        call(() -> gateway.pipeIn(reply)).thenApply(first -> await(() -> first + 1));

    reply.complete(1);

    assertThat(second).succeedsWithin(LIMIT).isEqualTo(2);
  }

  @Test
  void aCallCarriesItsOwnIdempotencyRecord() {
    OptionalInt within =
        IdempotencyRecord.NONE.by(7).during(() -> await(() -> gateway.memo().uid()));

    assertThat(within).hasValue(7);
    assertThat(await(() -> gateway.memo().uid())).isEmpty();
  }

  /** A closed client fails each queued request at once, and that failure starts the next. */
  @Test
  void aLongChainOfImmediateRepliesDoesNotOverflowTheStack() {
    GatewayMailbox mailbox = VolumeGatewayActor.withoutActorSystem();
    List<Integer> replies = new ArrayList<>();

    mailbox.run(() -> sendNext(mailbox, replies, 100_000));

    assertThat(replies.size()).isEqualTo(100_000);
  }

  private static void sendNext(GatewayMailbox mailbox, List<Integer> replies, int left) {
    if (left > 0) {
      var unused =
          mailbox
              .offload(() -> completedFuture(left))
              .thenAccept(
                  reply -> {
                    replies.add(reply);
                    sendNext(mailbox, replies, left - 1);
                  });
    }
  }
}
