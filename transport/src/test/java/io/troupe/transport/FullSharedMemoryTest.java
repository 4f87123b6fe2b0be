package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a driver on a tmpfs that another program fills. */
@Timeout(120)
final class FullSharedMemoryTest {
  private static final int TERM = 4 << 20;

  @TempDir Path directory;
  private MediaDriverLauncher.EmbeddedDriver driver;
  private SharedAeronClient client;

  private int run(String command) throws Exception {
    return new ProcessBuilder("sh", "-c", command + " \"$0\"", directory.toString())
        .start()
        .waitFor();
  }

  @BeforeEach
  void start() throws Exception {
    assumeTrue(run("mount -n -t tmpfs -o size=32m streams") == 0, "needs to mount a tmpfs");
    driver =
        MediaDriverLauncher.launch(
            ObjectStreamSettingsFixture.of("directory = \"" + directory + "\""), 1);
    client = SharedAeronClient.of(driver.directory());
  }

  @AfterEach
  void stop() throws Exception {
    CloseHelper.quietCloseAll(client, driver);
    run("umount -n -l");
  }

  private void fill() throws IOException {
    try (OutputStream out = Files.newOutputStream(directory.resolve("filler"))) {
      assertThatIOException()
          .isThrownBy(
              () -> {
                for (int i = 0; i < 512; i++) {
                  out.write(new byte[64 << 10]);
                }
              });
    }
  }

  private ExclusivePublication publication(int term) {
    return client.aeron().addExclusivePublication("aeron:ipc?term-length=" + term, 1);
  }

  private void allocate(ExclusivePublication publication) {
    while (!driver.logBuffers.isAllocated(publication.registrationId())) {
      Thread.onSpinWait();
    }
  }

  @Test
  void anAllocatedStreamUsesAllItsTerms() throws IOException {
    Subscription in = client.aeron().addSubscription("aeron:ipc", 1);
    ExclusivePublication out = publication(TERM);
    allocate(out);
    fill();

    UnsafeBuffer message = new UnsafeBuffer(new byte[32 << 10]);
    while (out.offer(message) < 4L * TERM) {
      assertThat(out.isClosed()).isFalse();
      in.poll((_, _, _, _) -> {}, 64);
      driver.updateWindows();
    }
  }

  @Test
  void otherStreamsFailWithTheRemedy() throws IOException {
    ExclusivePublication unallocated = publication(TERM);
    fill();

    assertThatThrownBy(() -> allocate(unallocated)).hasMessageContaining("--shm-size");
    assertThatThrownBy(() -> publication(TERM)).hasMessageContaining("--shm-size");
  }
}
