package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.testkit.TestConditionPoller;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A request with unusable memory must still complete, and must not affect other requests. */
final class InvalidCallerMemoryTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);
  private static final ObjectStreamSettings SETTINGS =
      ObjectStreamSettingsFixture.of("window = 2MiB");

  /** How the OSD is reached. */
  enum Transport {
    STREAM,
    IN_PROCESS
  }

  private final ExecutorService disk = Executors.newFixedThreadPool(2);
  private final ObjectStreamServer server =
      ObjectStreamServer.start(
          SETTINGS,
          "127.0.0.1",
          (request, payload, responder) ->
              disk.execute(
                  () ->
                      responder.ok(
                          request.kind() == ObjectRequest.Kind.READ
                              ? MemorySegment.ofArray(new byte[request.lengthBytes()])
                              : MemorySegment.NULL,
                          1)));

  @AfterEach
  void stop() {
    server.close();
    disk.shutdownNow();
  }

  private CompletionStage<Result<ObjectIoResult>> send(
      ObjectStreamClient client, ObjectRequest.Kind kind, MemorySegment memory) {
    return client.transfer(
        server.endpoint(),
        ObjectRequest.of(
            kind, ObjectTarget.live(FILE, 0, 1), new ObjectExtent(1, 0, (int) memory.byteSize())),
        memory);
  }

  @ParameterizedTest
  @EnumSource
  void aRequestWithMemoryThatCannotBeUsedFailsAlone(Transport transport) throws Exception {
    try (ObjectStreamClient client =
        transport == Transport.STREAM
            ? ObjectStreamClient.start(SETTINGS)
            : ObjectStreamClient.startWithInProcessLinks(SETTINGS)) {
      List<CompletionStage<Result<ObjectIoResult>>> all = new ArrayList<>();
      Arena shared = Arena.ofShared();
      try (Arena confined = Arena.ofConfined()) {
        // Exceed the window, so that most requests are sent by other threads or after the arena is
        // closed.
        for (int i = 0; i < 8; i++) {
          for (ObjectRequest.Kind kind : ObjectRequest.Kind.values()) {
            all.add(send(client, kind, confined.allocate(1 << 20)));
            all.add(send(client, kind, shared.allocate(1 << 20)));
          }
        }
      }
      // The JDK refuses to close an arena while another thread computes a checksum of its memory.
      TestConditionPoller.holds(
          "the shared arena is closed",
          Duration.ofSeconds(20),
          () -> {
            shared.close();
            return true;
          });
      int failed = 0;
      for (CompletionStage<Result<ObjectIoResult>> s : all) {
        failed +=
            s.toCompletableFuture().get(20, TimeUnit.SECONDS)
                    instanceof Result.Failed<ObjectIoResult>
                ? 1
                : 0;
      }
      assertThat(failed).isPositive();

      assertThat(
              send(client, ObjectRequest.Kind.WRITE, MemorySegment.ofArray(new byte[100]))
                  .toCompletableFuture()
                  .get(20, TimeUnit.SECONDS))
          .isInstanceOf(Result.Ok.class);
    }
  }
}
