package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class KilledServerTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);

  /**
   * Detection takes the silence timeout, or less on one host. That is far below the request
   * timeout.
   */
  private static final Duration BOUND =
      StreamServerProcess.SETTINGS.silenceTimeout().plusSeconds(5);

  private static CompletableFuture<Result<ObjectIoResult>> write(
      ObjectStreamClient client, StreamEndpoint osd, long object) {
    MemorySegment data = MemorySegment.ofArray(new byte[10_000]);
    ObjectRequest request =
        new ObjectRequest.Write(ObjectTarget.live(FILE, 0, 1), new ObjectExtent(object, 0, 10_000));
    return client.transfer(osd, request, data).toCompletableFuture();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void inFlightRequestsFailPromptlyAndOtherServerWorks(boolean sameHost) throws Exception {
    try (ObjectStreamClient client = ObjectStreamClient.start(StreamServerProcess.SETTINGS);
        StreamServerProcess server = StreamServerProcess.start();
        StreamServerProcess other = StreamServerProcess.start()) {
      StreamEndpoint osd = server.endpoint(sameHost);
      assertThat(write(client, osd, 1).get(5, TimeUnit.SECONDS))
          .isEqualTo(Result.ok(new ObjectIoResult.Transferred(10_000, 0x1234_5678_9abc_def0L)));
      List<CompletableFuture<Result<ObjectIoResult>>> underWay = new ArrayList<>();
      // More than the window, so that some are queued.
      for (int i = 0; i < 100; i++) {
        underWay.add(write(client, osd, StreamServerProcess.SILENT_OBJECT));
      }

      server.kill();
      long killed = System.nanoTime();
      for (CompletableFuture<Result<ObjectIoResult>> f : underWay) {
        assertThat(f.get(10, TimeUnit.SECONDS))
            .isInstanceOfSatisfying(
                Result.Failed.class, r -> assertThat(r.errno()).isEqualTo(Errno.ETIMEDOUT));
      }
      assertThat(Duration.ofNanos(System.nanoTime() - killed)).isLessThan(BOUND);

      // A connection to the dead server's leftovers fails within the connect timeout.
      assertThat(write(client, osd, 1).get(7, TimeUnit.SECONDS)).isInstanceOf(Result.Failed.class);
      assertThat(write(client, other.endpoint(sameHost), 1).get(5, TimeUnit.SECONDS))
          .isEqualTo(Result.ok(new ObjectIoResult.Transferred(10_000, 0x1234_5678_9abc_def0L)));
    }
  }

  /** Every timeout is longer than the test's wait, so only the closed port can end the requests. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void requestsToAKilledRemoteServerFailBeforeAnyTimeout(boolean isConnected) throws Exception {
    ObjectStreamSettings patient =
        ObjectStreamSettingsFixture.of(
            "request-timeout = 10m, silence = 10m, connect-timeout = 10m, send-timeout = 10m");
    try (ObjectStreamClient client = ObjectStreamClient.start(patient);
        StreamServerProcess server = StreamServerProcess.start()) {
      StreamEndpoint osd = server.endpoint(false);
      if (isConnected) {
        assertThat(write(client, osd, 1).get(20, TimeUnit.SECONDS)).isInstanceOf(Result.Ok.class);
      }

      server.kill();

      assertThat(write(client, osd, 1).get(20, TimeUnit.SECONDS))
          .isInstanceOfSatisfying(
              Result.Failed.class,
              f -> {
                assertThat(f.errno()).isEqualTo(Errno.ETIMEDOUT);
                assertThat(f.detail()).contains("its UDP port is closed");
              });
    }
  }

  @Test
  void theDirectoryOfADeadDriverIsRefusedAtOnce() throws Exception {
    try (ObjectStreamClient client = ObjectStreamClient.start(StreamServerProcess.SETTINGS);
        StreamServerProcess server = StreamServerProcess.start()) {
      server.kill();

      Result<ObjectIoResult> r = write(client, server.endpoint(true), 1).get(5, TimeUnit.SECONDS);

      assertThat(r)
          .isInstanceOfSatisfying(
              Result.Failed.class,
              f ->
                  assertThat(f.detail())
                      .startsWith("cannot connect to the OSD at 127.0.0.1:")
                      .contains("process has ended"));
    }
  }
}
