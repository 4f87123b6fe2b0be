package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.aeron.Subscription;
import io.aeron.driver.Configuration;
import io.aeron.exceptions.ConfigurationException;
import io.troupe.testkit.FreePortFinder;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests that media drivers release their system resources. */
@Isolated("it sets what all drivers begin with, and counts what the process has open")
@Timeout(60)
final class MediaDriverLauncherTest {
  private static final int STREAM = 1;

  /** Counts this process's epoll descriptors. */
  private static int selectors() throws IOException {
    int n = 0;
    try (DirectoryStream<Path> all = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path fd : all) {
        try {
          n += Files.readSymbolicLink(fd).toString().contains("eventpoll") ? 1 : 0;
        } catch (NoSuchFileException e) {
          // The descriptor of the listing itself, or one that was just closed.
        }
      }
    }
    return n;
  }

  /** Leaks would add up, because each connection retries the launch. */
  @Test
  void failedLaunchLeaksNothing(@TempDir Path directory) throws IOException {
    ObjectStreamSettings settings =
        ObjectStreamSettingsFixture.of("directory = \"" + directory + "\"");
    int attempts = 10;
    int before = selectors();

    System.setProperty(Configuration.SOCKET_SNDBUF_LENGTH_PROP_NAME, "1k"); // less than a datagram
    try {
      for (int i = 0; i < attempts; i++) {
        assertThatThrownBy(() -> MediaDriverLauncher.launch(settings, 1))
            .isInstanceOf(ConfigurationException.class);
      }
    } finally {
      System.clearProperty(Configuration.SOCKET_SNDBUF_LENGTH_PROP_NAME);
    }

    assertThat(selectors()).isLessThan(before + attempts);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void closingSubscriptionFreesPort() {
    String channel = ClientReplyChannel.udp("127.0.0.1:" + FreePortFinder.find());
    try (MediaDriverLauncher.EmbeddedDriver driver =
            MediaDriverLauncher.launch(ObjectStreamSettingsFixture.of(""), 1);
        SharedAeronClient client = SharedAeronClient.of(driver.directory())) {
      for (int i = 0; i < 10; i++) {
        Subscription s = client.aeron().addSubscription(channel, STREAM);
        assertThat(s.isClosed()).isFalse();
        s.close();
      }
    }
  }
}
