package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.FsException;
import io.troupe.sharding.joining.ClusterJoiner;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** Several nodes in this JVM that log no error, and leave no thread behind. */
@Isolated("it reads the log and counts threads")
final class CleanNodeLifecycleTest {
  private static final Duration SHORT = Duration.ofMillis(500);

  @TempDir Path dir;
  private final Deque<ClusterNodeFixture> nodes = new ArrayDeque<>();

  @AfterEach
  void stopAll() {
    ClusterNodeFixture.closeAll(nodes);
  }

  private ClusterNodeFixture node(int number, Set<Role> roles, String... seeds)
      throws InterruptedException {
    ClusterNodeFixture n = new ClusterNodeFixture(number, roles, dir, 0, "", seeds);
    nodes.push(n);
    return n;
  }

  @Test
  void entitiesLiveOnTheirOwnerOrNowhere() throws Throwable {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    log.start();
    root.addAppender(log);
    try {
      ClusterNodeFixture head = node(1, Set.of(Role.DIR, Role.OSD));
      ClusterNodeFixture second = node(2, Set.of(Role.OSD), head.address());
      TestConditionPoller.holds(
          "served by their owners",
          ClusterNodeFixture.LIMIT,
          () -> head.getsReplyFrom(1) && head.getsReplyFrom(2));
      assertThat(ClusterNodeFixture.await(second.askReplica(1, ClusterNodeFixture.LIMIT)))
          .isEqualTo(1);

      second.leave();
      TestConditionPoller.holds(
          "the leaver is gone", ClusterNodeFixture.LIMIT, () -> !head.sees(2));
      long before = System.nanoTime();
      assertThatThrownBy(
              () -> ClusterNodeFixture.await(head.askReplica(2, ClusterNodeFixture.LIMIT)))
          .isInstanceOf(FsException.class)
          .hasMessageContaining("is currently unavailable");
      assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(5));
      // For a node that never existed, the coordinator leaves the shard unallocated.
      assertThatThrownBy(() -> ClusterNodeFixture.await(head.askReplicaViaRegion(9, SHORT)))
          .isInstanceOf(TimeoutException.class);

      node(2, Set.of(Role.OSD), head.address());
      TestConditionPoller.holds(
          "served again", ClusterNodeFixture.LIMIT, () -> head.getsReplyFrom(2));

      List<ILoggingEvent> errors =
          List.copyOf(log.list).stream()
              .filter(e -> e.getLevel().isGreaterOrEqual(Level.ERROR))
              .toList();
      assertThat(errors).isEmpty();
    } finally {
      root.detachAppender(log);
    }
  }

  @Test
  void aStartThatFailsOrIsInterruptedLeavesNothingBehind() {
    long before = systems();
    assertThatThrownBy(() -> node(1, Set.of(Role.OSD), "no address"))
        .isInstanceOf(IllegalArgumentException.class);
    Thread starter = Thread.currentThread();
    Thread.ofVirtual()
        .start(
            () -> {
              TestConditionPoller.holds(
                  "it waits to join", ClusterNodeFixture.LIMIT, () -> isJoining(starter));
              starter.interrupt();
            });
    assertThatThrownBy(() -> node(2, Set.of(Role.OSD), "127.0.0.1:1"))
        .isInstanceOf(InterruptedException.class);

    TestConditionPoller.holds(
        "threads are gone", ClusterNodeFixture.LIMIT, () -> systems() <= before);
  }

  private static boolean isJoining(Thread starter) {
    return starter.getState() == Thread.State.TIMED_WAITING
        && Arrays.stream(starter.getStackTrace())
            .anyMatch(
                f ->
                    f.getClassName().equals(ClusterJoiner.class.getName())
                        && f.getMethodName().equals("join"));
  }

  private static long systems() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(t -> t.getName().startsWith(NodeAddresses.SYSTEM + "-"))
        .count();
  }
}
