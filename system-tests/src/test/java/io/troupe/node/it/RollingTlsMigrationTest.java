package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Secures an unauthenticated cluster node by node, as docs/keys.md describes, while a mount is in
 * use.
 */
@RequiresMount
@Timeout(1200)
@LongTest
final class RollingTlsMigrationTest {
  @TempDir Path dir;

  @Test
  void noCallFails() throws Exception {
    Path mount = Files.createDirectory(dir.resolve("mnt"));
    Path settings = Files.writeString(dir.resolve("mount.conf"), "");
    String osdPort = "--roles osd --port " + FreePortFinder.find();
    try (SecuredClusterFixture cluster = new SecuredClusterFixture(dir)) {
      TroupeProcess head = cluster.startHead(TEST_JVM, "is running", "-Dtroupe.security=none");
      String osdOptions = osdPort + " --seed " + cluster.head();
      TroupeProcess osd = cluster.node("osd", osdOptions);
      cluster.runCommand("volume home", "mkvol home");
      cluster.startAsOtherUser(
          "Stop with",
          "mount home %s --node %s --config %s -Dtroupe.gateway.hard=true"
              .formatted(mount, cluster.head(), settings));
      Process writer =
          new ProcessBuilder(
                  "sh",
                  "-ec",
                  "i=0; until [ -e ../stop ]; do i=$((i+1)); seq $i 20000 >f$i; sync f$i; seq $i 20000 | cmp - f$i; echo $i >../done; sleep 0.3; done"
                      .replace("../", dir + "/"))
              .directory(mount.toFile())
              .redirectErrorStream(true)
              .redirectOutput(dir.resolve("writer.out").toFile())
              .start();
      try {
        for (String mode : List.of("accept", "prefer", "tls")) {
          String securityOption = " -Dtroupe.security=" + mode;
          head.terminate();
          head = cluster.startHead(TEST_JVM, "is running", securityOption);
          awaitProgress(writer);
          String token = mode.equals("accept") ? " --join " + cluster.invite("osd") : "";
          osd.terminate();
          osd = cluster.node("osd", osdOptions + securityOption + token);
          awaitProgress(writer);
          if (mode.equals("accept")) {
            Files.writeString(
                settings,
                "troupe { security = prefer, tls.key = \"%s\" }"
                    .formatted(cluster.createClient("mount")));
            cluster.start(" serves ", "remount " + mount);
            awaitProgress(writer);
          }
        }
        Files.createFile(dir.resolve("stop"));

        assertThat(writer.waitFor(2, TimeUnit.MINUTES)).isTrue();
        assertThat(writer.exitValue()).as(Files.readString(dir.resolve("writer.out"))).isZero();
        assertThat(
                cluster.startAsOtherUser("troupe: ", "status --node " + cluster.head()).readyLine())
            .contains("without a key");
      } finally {
        writer.destroyForcibly();
        TroupeProcess.detach(mount);
      }
    }
  }

  private void awaitProgress(Process writer) throws IOException {
    for (int files = 0; files < 2; files++) {
      Files.deleteIfExists(dir.resolve("done"));
      TestConditionPoller.holds(
          "the writer goes on",
          Duration.ofMinutes(2),
          () -> Files.exists(dir.resolve("done")) || !writer.isAlive());
    }
    assertThat(writer.isAlive()).as(Files.readString(dir.resolve("writer.out"))).isTrue();
  }
}
