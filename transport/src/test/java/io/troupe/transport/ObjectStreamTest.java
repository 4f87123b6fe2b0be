package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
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
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Isolated("it counts what the process has open")
final class ObjectStreamTest {
  private static final ObjectStreamSettings SETTINGS =
      ObjectStreamSettingsFixture.of("request-timeout = 3s");
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);

  private final ExecutorService disk = Executors.newFixedThreadPool(4);
  private final Map<Long, byte[]> stored = new ConcurrentHashMap<>();
  private final ObjectStreamClient client = ObjectStreamClient.start(SETTINGS);
  private ObjectStreamServer server = start();

  private ObjectStreamServer start() {
    return ObjectStreamServer.start(SETTINGS, "127.0.0.1", this::serve);
  }

  /** Keeps whole objects; object 13 fails, object 14 is never answered. */
  private void serve(ObjectRequest r, MemorySegment payload, ObjectResponder responder) {
    disk.execute(
        () -> {
          if (r.object() == 14 || !responder.begin()) {
            return;
          }
          if (r.object() == 13) {
            responder.failed(Errno.ENOSPC, "object thirteen");
          } else if (r.kind() == ObjectRequest.Kind.WRITE) {
            stored.put(r.object(), payload.toArray(ValueLayout.JAVA_BYTE));
            responder.ok(MemorySegment.NULL, 0x1234_5678_9abc_def0L);
          } else {
            MemorySegment all = MemorySegment.ofArray(stored.get(r.object()));
            responder.ok(all.asSlice(r.offsetInObject(), r.lengthBytes()), 0x1234_5678_9abc_def0L);
          }
        });
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
    disk.shutdownNow();
  }

  private StreamEndpoint endpoint(boolean sameHost) {
    StreamEndpoint e = server.endpoint();
    return sameHost ? e : e.withHostId("elsewhere");
  }

  private static ObjectRequest request(ObjectRequest.Kind kind, long object, int at, int length) {
    return ObjectRequest.of(
        kind, ObjectTarget.live(FILE, 0, 1), new ObjectExtent(object, at, length));
  }

  private static MemorySegment pattern(Arena arena, int length, int seed) {
    MemorySegment s = arena.allocate(length, 8);
    for (int i = 0; i < length; i++) {
      s.set(ValueLayout.JAVA_BYTE, i, (byte) (i * 31 + seed));
    }
    return s;
  }

  private static Result<ObjectIoResult> get(
      java.util.concurrent.CompletionStage<Result<ObjectIoResult>> s) throws Exception {
    return s.toCompletableFuture().get(20, TimeUnit.SECONDS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void writesAndReadsObjects(boolean sameHost) throws Exception {
    StreamEndpoint osd = endpoint(sameHost);
    try (Arena arena = Arena.ofShared()) {
      for (int length : new int[] {1, 4096, 65_536, 1 << 20}) {
        MemorySegment data = pattern(arena, length, length);
        assertThat(
                get(
                    client.transfer(
                        osd, request(ObjectRequest.Kind.WRITE, length, 0, length), data)))
            .isEqualTo(Result.ok(new ObjectIoResult.Transferred(length, 0x1234_5678_9abc_def0L)));

        MemorySegment back = arena.allocate(length);
        assertThat(
                get(
                    client.transfer(
                        osd, request(ObjectRequest.Kind.READ, length, 0, length), back)))
            .isEqualTo(Result.ok(new ObjectIoResult.Transferred(length, 0x1234_5678_9abc_def0L)));

        assertThat(data.mismatch(back)).isEqualTo(-1);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void closesIdleConnectionAndReconnects(boolean sameHost) throws Exception {
    MemorySegment data = MemorySegment.ofArray(new byte[100]);
    ObjectRequest write = request(ObjectRequest.Kind.WRITE, 1, 0, 100);
    try (ObjectStreamClient hasty =
        ObjectStreamClient.start(
            ObjectStreamSettingsFixture.of("keep-idle = 1ms, request-timeout = 20s"))) {
      for (int i = 0; i < 5; i++) {
        assertThat(get(hasty.transfer(endpoint(sameHost), write, data)))
            .isInstanceOf(Result.Ok.class);
        for (int waited = 0; hasty.connections() > 0; waited++) {
          assertThat(waited).isLessThan(20_000);
          TimeUnit.MILLISECONDS.sleep(1);
        }
      }
    }
  }

  @Test
  void readsIntoHeapMemoryToo() throws Exception {
    byte[] data = new byte[100_000];
    data[99_999] = 7;
    get(
        client.transfer(
            endpoint(true),
            request(ObjectRequest.Kind.WRITE, 1, 0, data.length),
            MemorySegment.ofArray(data)));
    byte[] back = new byte[5];

    get(
        client.transfer(
            endpoint(true),
            request(ObjectRequest.Kind.READ, 1, 99_995, 5),
            MemorySegment.ofArray(back)));

    assertThat(back).containsExactly(0, 0, 0, 0, 7);
  }

  @RepeatedTest(5)
  void completesMoreRequestsThanFitInWindow() throws Exception {
    Queue<Result<ObjectIoResult>> failed = new ConcurrentLinkedQueue<>();
    List<CompletableFuture<Void>> all = new ArrayList<>();
    try (Arena arena = Arena.ofShared()) {
      MemorySegment data = pattern(arena, 200_000, 3);
      for (int i = 0; i < 1_000; i++) {
        all.add(
            client
                .transfer(
                    endpoint(true),
                    request(ObjectRequest.Kind.WRITE, 100 + i % 10, 0, 200_000),
                    data,
                    Duration.ofSeconds(25))
                .thenAccept(r -> addFailure(failed, r))
                .toCompletableFuture());
      }
      CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new)).get(30, TimeUnit.SECONDS);
    }
    assertThat(failed).isEmpty();
  }

  private static void addFailure(Queue<Result<ObjectIoResult>> failed, Result<ObjectIoResult> r) {
    if (r instanceof Result.Failed<ObjectIoResult>) {
      failed.add(r);
    }
  }

  @Test
  void returnsErrorsAsResults() throws Exception {
    Result<ObjectIoResult> r =
        get(
            client.transfer(
                endpoint(true),
                request(ObjectRequest.Kind.READ, 13, 0, 10),
                MemorySegment.ofArray(new byte[10])));

    assertThat(r).isEqualTo(Result.failed(Errno.ENOSPC, "object thirteen"));
  }

  @Test
  void anUnansweredRequestFailsInTime() throws Exception {
    Result<ObjectIoResult> r =
        get(
            client.transfer(
                endpoint(true),
                request(ObjectRequest.Kind.READ, 14, 0, 10),
                MemorySegment.ofArray(new byte[10])));

    assertThat(r)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ETIMEDOUT));
  }

  @Test
  void aServerThatIsGoneFailsRequestsAndAnotherServes() throws Exception {
    byte[] data = {1, 2, 3};
    MemorySegment m = MemorySegment.ofArray(data);
    get(client.transfer(endpoint(true), request(ObjectRequest.Kind.WRITE, 1, 0, 3), m));
    StreamEndpoint old = endpoint(true);

    server.close();
    Result<ObjectIoResult> lost =
        get(client.transfer(old, request(ObjectRequest.Kind.WRITE, 1, 0, 3), m));
    server = start();
    Result<ObjectIoResult> again =
        get(client.transfer(endpoint(true), request(ObjectRequest.Kind.WRITE, 1, 0, 3), m));

    assertThat(lost).isInstanceOf(Result.Failed.class);
    assertThat(again)
        .isEqualTo(Result.ok(new ObjectIoResult.Transferred(3, 0x1234_5678_9abc_def0L)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void serverRecoversAfterProcessPause(boolean sameHost) throws Exception {
    MemorySegment m = MemorySegment.ofArray(new byte[] {1, 2, 3});
    ObjectRequest write = request(ObjectRequest.Kind.WRITE, 1, 0, 3);
    StreamEndpoint osd = endpoint(sameHost);
    assertThat(get(client.transfer(osd, write, m))).isInstanceOf(Result.Ok.class);

    server.closeAeronClient();

    TestConditionPoller.holds(
        "a write after the streams were reopened",
        Duration.ofSeconds(20),
        () -> get(client.transfer(osd, write, m)) instanceof Result.Ok<ObjectIoResult>);
  }

  @Test
  void anOsdOfAnotherUserIsReachedByTheNetwork() throws Exception {
    Path cnc = Path.of(server.endpoint().driverDirectory(), "cnc.dat");
    assertThat(OsdStreamRoute.isDriverAccessible(endpoint(true))).isTrue();

    assumeThat(cnc.toFile().setReadOnly() && !Files.isWritable(cnc))
        .as("root may write to everything")
        .isTrue();

    MemorySegment m = MemorySegment.ofArray(new byte[] {1, 2, 3});
    assertThat(get(client.transfer(endpoint(true), request(ObjectRequest.Kind.WRITE, 1, 0, 3), m)))
        .isInstanceOf(Result.Ok.class);
  }

  @Test
  void requestToAbsentOsdTimesOut() throws Exception {
    StreamEndpoint nobody =
        new StreamEndpoint("elsewhere", "/nowhere", UdpAddresses.freePort("127.0.0.1"));
    MemorySegment m = MemorySegment.ofArray(new byte[] {1, 2, 3});
    ObjectRequest write = request(ObjectRequest.Kind.WRITE, 1, 0, 3);
    long begin = System.nanoTime();

    Result<ObjectIoResult> r = get(client.transfer(nobody, write, m, Duration.ofSeconds(15)));
    Duration took = Duration.ofNanos(System.nanoTime() - begin);

    assertThat(r)
        .isInstanceOfSatisfying(
            Result.Failed.class,
            f -> assertThat(f.detail()).startsWith("cannot connect to the OSD at 127.0.0.1:"));
    assertThat(took).isLessThan(SETTINGS.connectTimeout().plusSeconds(5));
  }

  @Test
  void sharesOneAeronClientPerDriver() throws Exception {
    int before = SharedAeronClient.count();
    MemorySegment m = MemorySegment.ofArray(new byte[] {1, 2, 3});

    get(client.transfer(endpoint(true), request(ObjectRequest.Kind.WRITE, 1, 0, 3), m));
    assertThat(SharedAeronClient.count()).isEqualTo(before);
    get(client.transfer(endpoint(false), request(ObjectRequest.Kind.WRITE, 1, 0, 3), m));
    assertThat(SharedAeronClient.count()).isEqualTo(before + 1);

    client.close();
    server.close();
    assertThat(SharedAeronClient.count()).isEqualTo(before - 1);
  }

  @Test
  void clientRejectsInvalidRange() {
    MemorySegment m = MemorySegment.ofArray(new byte[3]);

    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> client.transfer(endpoint(true), request(ObjectRequest.Kind.WRITE, -1, 0, 3), m));
  }

  @Test
  void removesDriverDirectoryOnClose() {
    Path directory = Path.of(server.endpoint().driverDirectory());
    assertThat(directory).exists();

    server.close();

    assertThat(directory).doesNotExist();
  }
}
