package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.FsException;
import io.troupe.testkit.Eventually;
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
final class UndisturbedNodesTest {
  private static final Duration SHORT = Duration.ofMillis(500);

  @TempDir Path dir;
  private final Deque<TestNode> nodes = new ArrayDeque<>();

  @AfterEach
  void stopAll() {
    TestNode.closeAll(nodes);
  }

  private TestNode node(int number, Set<Role> roles, String... seeds) throws InterruptedException {
    TestNode n = new TestNode(number, roles, dir, 0, "", seeds);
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
      TestNode head = node(1, Set.of(Role.DIR, Role.OSD));
      TestNode second = node(2, Set.of(Role.OSD), head.address());
      Eventually.holds(
          "served by their owners",
          TestNode.LIMIT,
          () -> head.hasAnswerOf(1) && head.hasAnswerOf(2));
      assertThat(TestNode.await(second.whoServes(1, TestNode.LIMIT))).isEqualTo(1);

      second.leave();
      Eventually.holds("the leaver is gone", TestNode.LIMIT, () -> !head.sees(2));
      long before = System.nanoTime();
      assertThatThrownBy(() -> TestNode.await(head.whoServes(2, TestNode.LIMIT)))
          .isInstanceOf(FsException.class)
          .hasMessageContaining("is not in the cluster now");
      assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(5));
      // For a node that never existed, the coordinator leaves the shard unallocated.
      assertThatThrownBy(() -> TestNode.await(head.whoServesUnchecked(9, SHORT)))
          .isInstanceOf(TimeoutException.class);

      node(2, Set.of(Role.OSD), head.address());
      Eventually.holds("served again", TestNode.LIMIT, () -> head.hasAnswerOf(2));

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
              Eventually.holds("it waits to join", TestNode.LIMIT, () -> isJoining(starter));
              starter.interrupt();
            });
    assertThatThrownBy(() -> node(2, Set.of(Role.OSD), "127.0.0.1:1"))
        .isInstanceOf(InterruptedException.class);

    Eventually.holds("threads are gone", TestNode.LIMIT, () -> systems() <= before);
  }

  private static boolean isJoining(Thread starter) {
    return starter.getState() == Thread.State.TIMED_WAITING
        && Arrays.stream(starter.getStackTrace()).anyMatch(f -> f.getMethodName().equals("join"));
  }

  private static long systems() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(t -> t.getName().startsWith(ClusterNode.SYSTEM + "-"))
        .count();
  }
}
