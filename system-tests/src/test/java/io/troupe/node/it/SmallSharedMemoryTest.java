package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A mount with the 64 MiB of {@code /dev/shm} that a container has by default. */
@LongTest
@RequiresMount
final class SmallSharedMemoryTest {
  private static final String UNSHARE = "unshare --pid --mount-proc --kill-child";
  private static final int OSDS = 4;
  private static final long LIMIT_SECONDS = 400;

  /** The arguments are the command that mounts. The file is larger than the shared memory. */
  private static final String CONTAINER =
      """
      set -eu
      mount -n -t tmpfs -o size=64m container /dev/shm
      trap 'cat mount.log' EXIT
      "$@" >mount.log 2>&1 &
      until grep -qs '^Stop with' mount.log; do kill -0 $!; sleep 0.1; done
      head -c 96M /dev/urandom >large
      dd if=large of=mnt/large bs=1M conv=fsync
      dd if=mnt/large iflag=nocache count=0
      cmp large mnt/large
      echo "the copy is equal"
      kill $!
      wait $! || :
      """;

  @TempDir Path dir;

  @Test
  void streamsAFileThatIsStripedOverSeveralOsds() throws IOException {
    assumeTrue(ShellRunner.attempt(dir, UNSHARE + " true").status() == 0, "needs namespaces");
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      for (int i = 0; i < OSDS; i++) {
        cluster.osd(NodeLaunchMode.TEST_JVM, i);
      }
      cluster.runCommand("volume wide", "mkvol", "wide", "--replicas", "1", "--width", "" + OSDS);
      Path mountPoint = Files.createDirectory(dir.resolve("mnt"));
      List<String> mount =
          TroupeProcess.command(
              List.of("mount", "wide", mountPoint.toString(), "--node", cluster.address()));
      Files.writeString(
          dir.resolve("container.sh"), PrivateMountNamespace.DETACH_OTHER_TESTS + CONTAINER);

      String output =
          ShellRunner.run(
              dir,
              "exec %s sh container.sh '%s'".formatted(UNSHARE, String.join("' '", mount)),
              LIMIT_SECONDS);

      assertThat(output).contains("the copy is equal").doesNotContain("--shm-size");
    }
  }
}
