package io.troupe.actors.carry;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.ask.InlineAskPattern;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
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
                  peer = ${actors}
                  members = ${all} { carried.never-blocks = on }
                  """)
              .withFallback(ConfigFactory.load())
              .resolve());

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private record GetThreadName(ActorRef<String> replyTo) {}

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void actorsRunOnCallingThread() throws Exception {
    for (String dispatcher : new String[] {"all", "actors"}) {
      ActorRef<GetThreadName> last = spawn(threadNameReporter(), dispatcher);
      ActorRef<GetThreadName> first = spawn(forwarder(last), dispatcher);

      // An actor that is not idle yet keeps running on its previous thread.
      String where = "";
      for (int i = 0; !where.equals("carrying") && i < 1_000; i++) {
        where = askInline(first);
      }
      assertThat(where).isEqualTo("carrying");
      for (int i = 0; where.equals("carrying") && i < 1_000; i++) {
        where = asked(first).get(10, TimeUnit.SECONDS);
      }
      assertThat(where).contains(dispatcher);
    }
  }

  @Test
  void twoDiskPoolsThatWaitForEachOtherGrow() {
    List<Executor> pools =
        Stream.of("actors", "peer")
            .<Executor>map(
                name -> kit.system().dispatchers().lookup(DispatcherSelector.fromConfig(name)))
            .toList();
    Phaser bothBusy = new Phaser(2);

    List<CompletableFuture<Integer>> answers =
        Stream.of(0, 1)
            .map(
                own ->
                    CompletableFuture.supplyAsync(
                        () -> {
                          bothBusy.arriveAndAwaitAdvance();
                          return CallerRunsThread.awaitPeer(
                              CompletableFuture.supplyAsync(() -> own, pools.get(1 - own)));
                        },
                        pools.get(own)))
            .toList();

    assertThat(answers.get(0)).succeedsWithin(TIMEOUT).isEqualTo(0);
    assertThat(answers.get(1)).succeedsWithin(TIMEOUT).isEqualTo(1);
  }

  @Test
  void plainTasksRunInlineUnlessActorsOnly() throws Exception {
    assertThat(threadOfTask("all")).isEqualTo("carrying");
    assertThat(threadOfTask("actors")).contains("actors");
  }

  @Test
  void aPollerLeavesTheActorsOfADiskDispatcherToTheirPool() throws Exception {
    ActorRef<GetThreadName> routing = spawn(threadNameReporter(), "all");
    ActorRef<GetThreadName> disk = spawn(threadNameReporter(), "actors");

    String where = "";
    for (int i = 0; !where.equals("poller") && i < 1_000; i++) {
      where = askFromPoller(routing);
    }

    assertThat(where).isEqualTo("poller");
    for (int i = 0; i < 100; i++) {
      assertThat(askFromPoller(disk)).contains("actors");
    }
  }

  @Test
  void onlyAThreadOfTheDiskPoolKeepsAReadUntilItsActorIsIdle() throws Exception {
    ActorRef<GetThreadName> reader =
        spawn(
            Behaviors.receiveMessage(
                getThreadName -> {
                  CallerRunsThread.readInlineOrInPool(
                      () -> getThreadName.replyTo().tell(Thread.currentThread().getName()),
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
      assertThat(askInline(reader)).isNotEqualTo("carrying");
    }
  }

  @Test
  void anActorThatWaitsForADiskDoesNotHoldBackActorsOfOtherDispatchers() throws Exception {
    ActorRef<GetThreadName> other = spawn(threadNameReporter(), "all");
    CompletableFuture<Void> disk = new CompletableFuture<>();
    ActorRef<GetThreadName> hanging =
        kit.spawn(
            Behaviors.receiveMessage(
                getThreadName -> {
                  other.tell(getThreadName);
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

  @Test
  void anActorThatNeverBlocksRunsOnTheDiskThreadBeforeThatWaits() throws Exception {
    ActorRef<GetThreadName> member = spawn(threadNameReporter(), "members");
    ActorRef<GetThreadName> waiting =
        spawn(
            Behaviors.receiveMessage(
                getThreadName -> {
                  getThreadName.replyTo().tell(asked(member).get(10, TimeUnit.SECONDS));
                  return Behaviors.same();
                }),
            "actors");

    String where = "";
    for (int i = 0; !where.contains("actors") && i < 1_000; i++) {
      where = asked(waiting).get(10, TimeUnit.SECONDS);
    }

    assertThat(where).contains("actors");
  }

  private String askFromPoller(ActorRef<GetThreadName> actor) throws Exception {
    CompletableFuture<String> answer = new CompletableFuture<>();
    Runnable ask =
        () -> {
          var unused = asked(actor).thenAccept(answer::complete);
        };
    CallerRunsThread.forPoller(() -> CallerRunsThread.runInlineIfPossible(ask), "poller").start();
    return answer.get(10, TimeUnit.SECONDS);
  }

  private static Behavior<GetThreadName> threadNameReporter() {
    return Behaviors.receiveMessage(
        getThreadName -> {
          getThreadName.replyTo().tell(Thread.currentThread().getName());
          return Behaviors.same();
        });
  }

  private static Behavior<GetThreadName> forwarder(ActorRef<GetThreadName> next) {
    return Behaviors.receiveMessage(
        getThreadName -> {
          next.tell(getThreadName);
          return Behaviors.same();
        });
  }

  private ActorRef<GetThreadName> spawn(Behavior<GetThreadName> behavior, String dispatcher)
      throws Exception {
    ActorRef<GetThreadName> ref = kit.spawn(behavior, DispatcherSelector.fromConfig(dispatcher));
    asked(ref).get(10, TimeUnit.SECONDS);
    return ref;
  }

  private CompletableFuture<String> asked(ActorRef<GetThreadName> actor) {
    return InlineAskPattern.ask(actor, GetThreadName::new, TIMEOUT, kit.system());
  }

  private String askInline(ActorRef<GetThreadName> actor) throws Exception {
    return runInline(
        answer -> {
          var unused = asked(actor).thenAccept(answer::complete);
        });
  }

  private String threadOfTask(String dispatcher) throws Exception {
    var executor = kit.system().dispatchers().lookup(DispatcherSelector.fromConfig(dispatcher));
    return runInline(
        answer -> executor.execute(() -> answer.complete(Thread.currentThread().getName())));
  }

  private interface AsyncAction {
    void begin(CompletableFuture<String> answer);
  }

  private static String runInline(AsyncAction asyncAction) throws Exception {
    var answer = new CompletableFuture<String>();
    var thread =
        new CallerRunsThread(
            () ->
                ((CallerRunsThread) Thread.currentThread())
                    .runInline(() -> asyncAction.begin(answer)),
            "carrying",
            true);
    thread.setDaemon(true);
    thread.start();
    return answer.get(10, TimeUnit.SECONDS);
  }
}
