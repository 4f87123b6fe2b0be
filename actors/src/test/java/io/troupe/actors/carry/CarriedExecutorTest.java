package io.troupe.actors.carry;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.ask.Asks;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CarriedExecutorTest {
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  """
                  all {
                    type = Dispatcher
                    executor = "io.troupe.actors.carry.CarriedExecutor"
                    carried { pool = "fork-join-executor", actors-only = off }
                    fork-join-executor { parallelism-min = 1, parallelism-max = 1 }
                  }
                  actors {
                    type = Dispatcher
                    executor = "io.troupe.actors.carry.CarriedExecutor"
                    carried { pool = "thread-pool-executor", actors-only = on }
                    thread-pool-executor.fixed-pool-size = 1
                  }
                  """)
              .withFallback(ConfigFactory.load()));

  private static final Duration LIMIT = Duration.ofSeconds(10);

  private record Where(ActorRef<String> replyTo) {}

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void actorsAnswerOnTheThreadThatAsks() throws Exception {
    for (String dispatcher : new String[] {"all", "actors"}) {
      ActorRef<Where> last = spawn(whereItRuns(), dispatcher);
      ActorRef<Where> first = spawn(passingOn(last), dispatcher);

      // An actor that is not idle yet keeps running on its previous thread.
      String where = "";
      for (int i = 0; !where.equals("carrying") && i < 1_000; i++) {
        where = askedWhileCarrying(first);
      }
      assertThat(where).isEqualTo("carrying");
      for (int i = 0; where.equals("carrying") && i < 1_000; i++) {
        where = asked(first).get(10, TimeUnit.SECONDS);
      }
      assertThat(where).contains(dispatcher);
    }
  }

  @Test
  void otherTasksAreCarriedUnlessToldOtherwise() throws Exception {
    assertThat(whereATaskRuns("all")).isEqualTo("carrying");
    assertThat(whereATaskRuns("actors")).contains("actors");
  }

  @Test
  void aPollerLeavesTheActorsOfADiskDispatcherToTheirPool() throws Exception {
    ActorRef<Where> routing = spawn(whereItRuns(), "all");
    ActorRef<Where> disk = spawn(whereItRuns(), "actors");

    String where = "";
    for (int i = 0; !where.equals("poller") && i < 1_000; i++) {
      where = askedByAPoller(routing);
    }

    assertThat(where).isEqualTo("poller");
    for (int i = 0; i < 100; i++) {
      assertThat(askedByAPoller(disk)).contains("actors");
    }
  }

  @Test
  void onlyAThreadOfTheDiskPoolKeepsAReadUntilItsActorIsIdle() throws Exception {
    ActorRef<Where> reader =
        spawn(
            Behaviors.receiveMessage(
                where -> {
                  CarryingThread.readLast(
                      () -> where.replyTo().tell(Thread.currentThread().getName()),
                      read -> new Thread(read, "another").start());
                  return Behaviors.same();
                }),
            "actors");

    String where = "";
    for (int i = 0; !where.contains("actors") && i < 1_000; i++) {
      where = asked(reader).get(10, TimeUnit.SECONDS);
    }
    assertThat(where).contains("actors");
    for (int i = 0; i < 100; i++) {
      assertThat(askedWhileCarrying(reader)).isNotEqualTo("carrying");
    }
  }

  @Test
  void anActorThatWaitsForADiskDoesNotHoldBackActorsOfOtherDispatchers() throws Exception {
    ActorRef<Where> other = spawn(whereItRuns(), "all");
    CompletableFuture<Void> disk = new CompletableFuture<>();
    ActorRef<Where> hanging =
        kit.spawn(
            Behaviors.receiveMessage(
                where -> {
                  other.tell(where);
                  disk.get(30, TimeUnit.SECONDS);
                  return Behaviors.same();
                }),
            DispatcherSelector.fromConfig("actors"));

    try {
      assertThat(asked(hanging).get(10, TimeUnit.SECONDS)).contains("all");
    } finally {
      disk.complete(null);
    }
  }

  private String askedByAPoller(ActorRef<Where> actor) throws Exception {
    CompletableFuture<String> answer = new CompletableFuture<>();
    Runnable ask =
        () -> {
          var unused = asked(actor).thenAccept(answer::complete);
        };
    CarryingThread.forPoller(() -> CarryingThread.carryIfPossible(ask), "poller").start();
    return answer.get(10, TimeUnit.SECONDS);
  }

  private static Behavior<Where> whereItRuns() {
    return Behaviors.receiveMessage(
        where -> {
          where.replyTo().tell(Thread.currentThread().getName());
          return Behaviors.same();
        });
  }

  private static Behavior<Where> passingOn(ActorRef<Where> next) {
    return Behaviors.receiveMessage(
        where -> {
          next.tell(where);
          return Behaviors.same();
        });
  }

  private ActorRef<Where> spawn(Behavior<Where> behavior, String dispatcher) throws Exception {
    ActorRef<Where> ref = kit.spawn(behavior, DispatcherSelector.fromConfig(dispatcher));
    asked(ref).get(10, TimeUnit.SECONDS);
    return ref;
  }

  private CompletableFuture<String> asked(ActorRef<Where> actor) {
    return Asks.ask(actor, Where::new, LIMIT, kit.system());
  }

  private String askedWhileCarrying(ActorRef<Where> actor) throws Exception {
    return carried(
        answer -> {
          var unused = asked(actor).thenAccept(answer::complete);
        });
  }

  private String whereATaskRuns(String dispatcher) throws Exception {
    var executor = kit.system().dispatchers().lookup(DispatcherSelector.fromConfig(dispatcher));
    return carried(
        answer -> executor.execute(() -> answer.complete(Thread.currentThread().getName())));
  }

  private interface Begin {
    void begin(CompletableFuture<String> answer);
  }

  private static String carried(Begin begin) throws Exception {
    var answer = new CompletableFuture<String>();
    var thread =
        new CarryingThread(
            () -> ((CarryingThread) Thread.currentThread()).carry(() -> begin.begin(answer)),
            "carrying");
    thread.setDaemon(true);
    thread.start();
    return answer.get(10, TimeUnit.SECONDS);
  }
}
