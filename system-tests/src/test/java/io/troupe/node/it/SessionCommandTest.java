package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code troupe session} with a mount that holds a lock and then stops responding. */
@RequiresMount
@LongTest
@Timeout(600)
final class SessionCommandTest {
  /** Only an eviction releases a lock within the test's time limit. */
  private static final String PATIENT = "-Dtroupe.mrc.lock-grace=1h";

  @TempDir Path dir;

  @Test
  void anAdministratorFindsAndEvictsTheHolderOfALock() throws Exception {
    try (var fixture = new MultiTenantClusterFixture(dir, NodeLaunchMode.TEST_JVM, PATIENT)) {
      Path key = fixture.key("team", "--volume home:/a");
      Path other = fixture.mount(key);
      Path one = fixture.mount(key);
      TroupeProcess sleeper = fixture.lastMounted();
      Process holder = start(one, "exec 3>held; flock 3; touch ready; read go; echo x >&3");
      try {
        TestConditionPoller.holds(
            "locked", MultiTenantClusterFixture.LIMIT, () -> Files.exists(other.resolve("ready")));

        assertThat(fixture.output("LOCKED FILE", "session list home"))
            .containsPattern("\\? +0  /a/held");
        Matcher lock =
            Pattern.compile("(\\p{XDigit}+) +\\d+  flock  write +0 +EOF +0  /a/held")
                .matcher(fixture.output("LOCKED FILE", "session list home --lock-details"));
        assertThat(lock.find()).isTrue();
        String id = lock.group(1);
        assertThat(fixture.output("troupe: ", "session evict home " + id + " --key " + key))
            .contains("unrestricted");
        assertThat(fixture.output("troupe: ", "session evict home 123"))
            .contains("has no client 123");

        evictWhileFrozen(fixture, sleeper, other, id);

        TestConditionPoller.holds(
            "it knows",
            MultiTenantClusterFixture.LIMIT,
            () -> sleeper.output().contains("event=locks-lost"));
        holder.getOutputStream().close();
        assertThat(holder.waitFor()).as("a write under the lost lock").isNotZero();
        assertThat(ShellRunner.run(one, "echo y >held && flock -n held cat held")).isEqualTo("y\n");
      } finally {
        holder.destroyForcibly();
      }
    }
  }

  private static void evictWhileFrozen(
      MultiTenantClusterFixture fixture, TroupeProcess sleeper, Path other, String id)
      throws Exception {
    Process waiter = start(other, "flock held true");
    try {
      TestConditionPoller.holds(
          "somebody waits",
          MultiTenantClusterFixture.LIMIT,
          () -> list(fixture).contains("\"waiters\":1"));
      sleeper.freeze();
      assertThat(list(fixture)).contains("\"id\":\"" + id + "\"", "\"path\":\"/a/held\"", " pid ");
      assertThat(waiter.isAlive()).isTrue();

      assertThat(fixture.output("Evicted", "session evict home " + id)).contains("1 lock ");

      assertThat(waiter.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(waiter.exitValue()).isZero();
    } finally {
      sleeper.resume();
      waiter.destroyForcibly();
    }
  }

  private static String list(MultiTenantClusterFixture fixture) {
    try {
      return fixture.output("lockList", "session list home --json --open-files");
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static Process start(Path directory, String script) throws IOException {
    return new ProcessBuilder("sh", "-c", script).directory(directory.toFile()).start();
  }
}
