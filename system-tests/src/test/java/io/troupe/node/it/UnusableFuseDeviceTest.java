package io.troupe.node.it;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the subcommands that mount in a private mount namespace without access to the device. */
@RequiresMount
final class UnusableFuseDeviceTest {
  private static final String WITHOUT_DEVICE =
      "unshare -m sh -c '"
          + PrivateMountNamespace.DETACH_OTHER_TESTS
          + "mount -o bind,nodev /dev/fuse /dev/fuse && exec \"$@\"' sh ";

  @TempDir Path dir;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "up --data data --port 0 --mount mnt",
        "node --data data --port 0 --roles gateway --seed NODE --mount home=mnt",
        "mount home mnt --node NODE"
      })
  void failsBeforeItStartsOrConnects(String arguments) throws IOException {
    assumeTrue(
        ShellRunner.attempt(dir, WITHOUT_DEVICE + "true").status() == 0, "needs mount namespaces");
    Files.createDirectory(dir.resolve("mnt"));

    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String line = arguments.replace("NODE", "127.0.0.1:" + silent.getLocalPort());
      List<String> command = TroupeProcess.command(List.of(line.split(" ", -1)));
      ShellRunner.Outcome outcome =
          ShellRunner.attempt(
              dir, WITHOUT_DEVICE + command.stream().collect(joining("' '", "'", "'")));

      assertThat(outcome.output()).contains("cannot open /dev/fuse: permission denied");
      assertThat(outcome.status()).isEqualTo(1);
      assertThat(dir.resolve("data")).doesNotExist();
    }
  }
}
