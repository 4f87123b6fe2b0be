package io.troupe.bench.leases;

import com.typesafe.config.ConfigFactory;
import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.MeasurementUnit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Three actors that exchange the lease protocol's message pattern without its logic. An acquisition
 * is two requests to both peers, each of which needs one reply, and a release is a one-way message.
 */
final class ActorMessagingBaseline implements AutoCloseable {
  private static final String NAME = "bare";

  private sealed interface Message {
    record Begin(int asks) implements Message {}

    record Ask(int left, ActorRef<Message> replyTo) implements Message {}

    record Answer(int left) implements Message {}

    record Tell() implements Message {}
  }

  private final ActorSystem<Void> system =
      ActorSystem.create(
          Behaviors.empty(),
          NAME,
          ConfigFactory.parseString("pekko.loglevel = WARNING").withFallback(ConfigFactory.load()));
  private final Semaphore free = new Semaphore(LeaseBenchConfig.IN_FLIGHT);
  private final ActorRef<Message> first;

  ActorMessagingBaseline() {
    Behavior<Message> other =
        Behaviors.receive(Message.class)
            .onMessage(
                Message.Ask.class,
                a -> {
                  a.replyTo().tell(new Message.Answer(a.left()));
                  return Behaviors.same();
                })
            .onMessage(Message.Tell.class, t -> Behaviors.same())
            .build();
    List<ActorRef<Message>> others =
        List.of(
            system.systemActorOf(other, "second", Props.empty()),
            system.systemActorOf(other, "third", Props.empty()));
    first = system.systemActorOf(first(others), "first", Props.empty());
  }

  /** Returns the proposer, which proceeds on one of every two replies to model a majority. */
  private Behavior<Message> first(List<ActorRef<Message>> others) {
    return Behaviors.setup(
        context -> {
          int[] answers = {0};
          return Behaviors.receive(Message.class)
              .onMessage(
                  Message.Begin.class,
                  b -> {
                    ask(others, b.asks() - 1, context.getSelf());
                    return Behaviors.same();
                  })
              .onMessage(
                  Message.Answer.class,
                  a -> {
                    if (answers[0]++ % 2 == 0) {
                      if (a.left() > 0) {
                        ask(others, a.left() - 1, context.getSelf());
                      } else {
                        others.forEach(o -> o.tell(new Message.Tell()));
                        free.release();
                      }
                    }
                    return Behaviors.same();
                  })
              .build();
        });
  }

  private static void ask(List<ActorRef<Message>> others, int left, ActorRef<Message> self) {
    others.forEach(o -> o.tell(new Message.Ask(left, self)));
  }

  List<BenchMeasurement> negotiate(Duration limit) throws Exception {
    long startNanos = System.nanoTime();
    int count = 0;
    while (System.nanoTime() - startNanos < limit.toNanos()) {
      begin(2);
      count++;
    }
    acquire(LeaseBenchConfig.IN_FLIGHT);
    free.release(LeaseBenchConfig.IN_FLIGHT);
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    return List.of(new BenchMeasurement("", MeasurementUnit.OPERATIONS, count / seconds));
  }

  /** Sends evenly paced requests at the rate of lease renewals. */
  List<BenchMeasurement> measureRenewals(LeaseBenchConfig leaseBenchConfig, Duration limit)
      throws Exception {
    double perTick = leaseBenchConfig.renewalsPerSecond() * LeaseBenchConfig.TICK_MICROS / 1e6;
    Thread pace =
        Thread.ofPlatform()
            .start(
                () -> {
                  double due = 0;
                  try {
                    while (true) {
                      Thread.sleep(LeaseBenchConfig.TICK_MICROS / 1000);
                      for (due += perTick; due >= 1; due--) {
                        begin(1);
                      }
                    }
                  } catch (InterruptedException | TimeoutException e) {
                    // The pass has ended.
                  }
                });
    try {
      return List.of(
          new BenchMeasurement(
              "", MeasurementUnit.SHARE, ActorSystemCpuMeter.shareOf(NAME, limit)));
    } finally {
      pace.interrupt();
      pace.join();
      acquire(LeaseBenchConfig.IN_FLIGHT);
      free.release(LeaseBenchConfig.IN_FLIGHT);
    }
  }

  private void begin(int asks) throws InterruptedException, TimeoutException {
    acquire(1);
    first.tell(new Message.Begin(asks));
  }

  private void acquire(int n) throws InterruptedException, TimeoutException {
    if (!free.tryAcquire(n, 30, TimeUnit.SECONDS)) {
      throw new TimeoutException("the baseline actors did not answer");
    }
  }

  @Override
  public void close() {
    system.terminate();
  }
}
