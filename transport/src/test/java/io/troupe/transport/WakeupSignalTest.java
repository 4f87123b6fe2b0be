package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class WakeupSignalTest {
  private static final int AWAKE = 0;
  private static final int ASLEEP = 2;
  private static final long HOURS = TimeUnit.HOURS.toNanos(5);

  @TempDir Path directory;

  @BeforeEach
  void needsLinux() {
    assumeTrue(Futex.isAvailable());
  }

  /** Follows the protocol of a sender and a poller. No wake-up may be lost, whatever its timing. */
  @Test
  void sharedSignalLosesNoWakeup() throws Exception {
    Path file = directory.resolve("wake");
    WakeupSignal.FutexSignal sleeper = WakeupSignal.FutexSignal.create(file);
    WakeupSignal.FutexSignal other = WakeupSignal.FutexSignal.find(file).orElseThrow();
    AtomicInteger message = new AtomicInteger();
    SynchronousQueue<Integer> seen = new SynchronousQueue<>();
    Thread thread =
        Thread.ofPlatform()
            .daemon()
            .start(
                () -> {
                  for (int next = 1; next <= 2_000; next++) {
                    while (message.get() < next) {
                      sleeper.setState(ASLEEP);
                      if (message.get() < next) {
                        sleeper.sleep(ASLEEP, HOURS);
                      }
                    }
                    put(seen, next);
                  }
                });
    for (int i = 1; i <= 2_000; i++) {
      message.set(i);
      if (other.state() == ASLEEP) {
        other.wake(AWAKE);
      }
      assertThat(seen.poll(30, TimeUnit.SECONDS)).isEqualTo(i);
    }
    thread.join();
  }

  private static void put(SynchronousQueue<Integer> seen, int next) {
    try {
      seen.put(next);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void wakeupBeforeFirstSleepIsNotLost() {
    WakeupSignal near = new WakeupSignal.InProcessSignal();
    near.setState(ASLEEP);
    near.wake(AWAKE);
    near.sleep(ASLEEP, HOURS);

    assertThat(near.state()).isEqualTo(ASLEEP);
  }

  @Test
  void findsNothingWithoutFile() {
    assertThat(WakeupSignal.FutexSignal.find(directory.resolve("wake"))).isEmpty();
  }

  /** Models a root mount next to an OSD that runs as another user and cannot write to the file. */
  @Test
  void isNotPublishedToSecondUser() throws Exception {
    Path alarm = directory.resolve("wake");
    WakeupSignal.FutexSignal made = WakeupSignal.FutexSignal.create(alarm);
    Path driver = Files.createDirectory(directory.resolve("driver"));
    assertThat(made.state()).isEqualTo(AWAKE);
    assertThat(
            PollerWakeupRegistry.publish(new PollerWakeupRegistry.Key(driver.toString(), 1), alarm))
        .isTrue();
    try {
      Files.setOwner(
          driver,
          driver.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
    } catch (IOException e) {
      assumeTrue(false, "only root gives files away");
    }

    assertThat(
            PollerWakeupRegistry.publish(new PollerWakeupRegistry.Key(driver.toString(), 2), alarm))
        .isFalse();
    assertThat(
            PollerWakeupRegistry.waker(new PollerWakeupRegistry.Key(driver.toString(), 2))
                .hasListener())
        .isFalse();
  }

  /** Models a root mount next to an OSD that runs as another user. */
  @Test
  void isGivenToTheUserOfTheFirstDriver() throws Exception {
    Path alarm = directory.resolve("wake");
    WakeupSignal.FutexSignal made = WakeupSignal.FutexSignal.create(alarm);
    Path driver = Files.createDirectory(directory.resolve("driver"));
    UserPrincipal nobody =
        driver.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
    try {
      Files.setOwner(driver, nobody);
    } catch (IOException e) {
      assumeTrue(false, "only root gives files away");
    }

    assertThat(
            PollerWakeupRegistry.publish(new PollerWakeupRegistry.Key(driver.toString(), 1), alarm))
        .isTrue();
    assertThat(Files.getOwner(alarm)).isEqualTo(nobody);
    made.setState(ASLEEP);
    PollerWakeupRegistry.waker(new PollerWakeupRegistry.Key(driver.toString(), 1)).wakeListener();
    assertThat(made.state()).isEqualTo(AWAKE);
  }

  /** A program that uses the client without enabling native access. */
  static final class WithoutNativeAccess {
    public static void main(String[] args) {
      System.out.print(Futex.isAvailable());
    }
  }

  @Test
  void printsNoWarningWithoutNativeAccess() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                WithoutNativeAccess.class.getName())
            .redirectErrorStream(true)
            .start();

    assertThat(process.inputReader().readAllAsString()).isEqualTo("false");
  }

  @Test
  void switchingSignalWakesPoller() throws Exception {
    PollerIdleStrategy idle = new PollerIdleStrategy();
    AtomicInteger rounds = new AtomicInteger();
    Thread poller =
        Thread.ofPlatform()
            .daemon()
            .start(
                () -> {
                  while (rounds.get() < 1_000) {
                    rounds.incrementAndGet();
                    idle.idle(0, PollerIdleStrategy.Urgency.NOTHING);
                  }
                });
    for (int i = 0; rounds.get() < 1_000; i++) {
      if (i % 10 == 0) {
        idle.useSignal(WakeupSignal.FutexSignal.create(directory.resolve("wake-" + i)));
      }
      idle.wake();
    }
    poller.join(TimeUnit.SECONDS.toMillis(30));
    assertThat(poller.isAlive()).isFalse();
  }
}
