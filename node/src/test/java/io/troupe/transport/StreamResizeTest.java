package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.node.keys.CertificateAuthority;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests real streams whose size follows their traffic and the free shared memory. */
@Timeout(180)
final class StreamResizeTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);
  private static final int MIB = 1 << 20;
  private static final MemorySegment CONTENT = content();
  private static final String PATIENT =
      "request-timeout = 60s, connect-timeout = 60s, send-timeout = 60s, silence = 60s, ";

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final ExecutorService disk = Executors.newFixedThreadPool(3);
  private final List<Long> arrived = Collections.synchronizedList(new ArrayList<>());
  private final CompletableFuture<ObjectResponder> held = new CompletableFuture<>();
  private final Random random = new Random(1);
  private TlsContext tls = TlsContext.NONE;
  private long sent;

  @TempDir Path directory;

  private static MemorySegment content() {
    byte[] bytes = new byte[2 * MIB];
    new Random(2).nextBytes(bytes);
    return MemorySegment.ofArray(bytes);
  }

  private static MemorySegment contentOf(ObjectRequest r) {
    return CONTENT.asSlice(r.object() % MIB, r.lengthBytes());
  }

  @AfterEach
  void stop() {
    CloseHelper.closeAll(opened.reversed());
    disk.shutdownNow();
  }

  private ObjectStreamSettings settings(String overrides) {
    return ObjectStreamSettings.of(
        ConfigFactory.parseString(PATIENT + overrides)
            .withFallback(ConfigFactory.load().getConfig("troupe.stream")),
        tls);
  }

  private StreamEndpoint server(String route, String overrides) {
    if (route.equals("tls")) {
      Instant now = Instant.now();
      tls =
          TlsContext.of(
              SecurityMode.TLS,
              CertificateAuthority.generate(now)
                  .issue(CertificateSubject.withNewId("test", Set.of()), now, Duration.ofDays(1)));
    }
    ObjectStreamServer server =
        ObjectStreamServer.start(settings(overrides), "127.0.0.1", this::serve);
    opened.add(server);
    return route.equals("ipc") ? server.endpoint() : server.endpoint().withHostId("elsewhere");
  }

  private ObjectStreamClient client(String overrides, int cores) {
    ObjectStreamClient client = new ObjectStreamClient(settings(overrides), false, cores);
    opened.add(client);
    return client;
  }

  /** Leaves a request of one byte to the test. */
  private void serve(ObjectRequest r, MemorySegment payload, ObjectResponder responder) {
    arrived.add(r.object());
    if (r.lengthBytes() == 1) {
      held.complete(responder);
      return;
    }
    disk.execute(
        () -> {
          if (r.kind() == ObjectRequest.Kind.READ) {
            responder.ok(contentOf(r), 1);
          } else if (payload.mismatch(contentOf(r)) < 0) {
            responder.ok(MemorySegment.NULL, 1);
          } else {
            responder.failed(Errno.EIO, "wrong data");
          }
        });
  }

  private CompletableFuture<Void> send(ObjectStreamClient client, StreamEndpoint osd, int bytes) {
    boolean reads = sent % 2 == 1;
    ObjectRequest r =
        ObjectRequest.of(
            reads ? ObjectRequest.Kind.READ : ObjectRequest.Kind.WRITE,
            ObjectTarget.live(FILE, 0, 1),
            new ObjectExtent(sent++, 0, bytes));
    MemorySegment memory = reads ? MemorySegment.ofArray(new byte[bytes]) : contentOf(r);
    return client
        .transfer(osd, r, memory)
        .thenApply(Result::orThrow)
        .thenRun(() -> assertThat(memory.mismatch(contentOf(r))).isEqualTo(-1))
        .toCompletableFuture();
  }

  private void burst(
      ObjectStreamClient client, List<StreamEndpoint> osds, int requests, int maxBytes) {
    List<CompletableFuture<Void>> all = new ArrayList<>();
    for (StreamEndpoint osd : osds) {
      for (int i = 0; i < requests; i++) {
        all.add(send(client, osd, i < 2 ? maxBytes : random.nextInt(2, maxBytes)));
      }
    }
    all.forEach(CompletableFuture::join);
  }

  private String inDirectory() {
    return "directory = \"" + directory + "\"";
  }

  /** A sparse file counts with its full size. */
  private void leaveFree(long bytes) throws IOException {
    long used;
    try (Stream<Path> files = Files.walk(directory)) {
      used = files.filter(Files::isRegularFile).mapToLong(f -> f.toFile().length()).sum();
    }
    try (RandomAccessFile filler =
        new RandomAccessFile(directory.resolve("filler").toFile(), "rw")) {
      filler.setLength(directory.toFile().getTotalSpace() - used - bytes);
    }
  }

  @ParameterizedTest
  @CsvSource({"ipc, 1408", "udp, 1408", "tls, 1408", "tls, 65504"})
  void deliversEachRequestOnceAndInOrderWhileGrowingAndShrinking(String route, int mtu) {
    StreamEndpoint osd = server(route, "mtu = " + mtu);
    ObjectStreamClient client = client("keep-idle = 2s, mtu = " + mtu, 1);
    CompletableFuture<Void> slow = send(client, osd, 1);

    while (!client.isEnlarged(osd)) {
      burst(client, List.of(osd), 20, MIB);
    }
    burst(client, List.of(osd), 20, MIB);
    while (client.isEnlarged(osd)) {
      burst(client, List.of(osd), 8, 2048);
    }
    burst(client, List.of(osd), 4, MIB);
    held.join().ok(MemorySegment.NULL, 1);

    slow.join();
    assertThat(arrived).isEqualTo(LongStream.range(0, sent).boxed().toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {"ipc", "udp", "tls"})
  void carriesTheLargestRequestsWithoutRoomToGrow(String route) throws IOException {
    StreamEndpoint osd = server(route, inDirectory());
    leaveFree(route.equals("ipc") ? 10 * MIB : 57 * MIB); // the client's driver takes 47 MiB
    ObjectStreamClient client = client(inDirectory(), 1);

    burst(client, List.of(osd), 20, MIB);

    assertThat(client.isEnlarged(osd)).isFalse();
    assertThat(arrived).hasSize(20).isSorted();
  }

  @Test
  void reachesMoreOsdsThanItHasMemoryFor() throws IOException {
    List<StreamEndpoint> osds = Stream.generate(() -> server("udp", "")).limit(4).toList();
    leaveFree(50 * MIB + MIB / 4); // for the driver, the margin and three connections

    burst(client(inDirectory(), 1), osds, 2, MIB);

    assertThat(arrived).hasSize(8).doesNotHaveDuplicates();
  }

  @Test
  void acceptsAnOlderClientThatJustFits() throws IOException {
    StreamEndpoint osd = server("udp", inDirectory());
    leaveFree(110 * MIB);

    assertThat(connectsWithLongestTerms(osd, "")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"udp", "tls"})
  void aRefusedConnectionTakesNoSpaceFromOthers(String route) throws IOException {
    StreamEndpoint osd = server(route, inDirectory());
    leaveFree(40 * MIB);
    assertThat(connectsWithLongestTerms(osd, "connect-timeout = 2s")).isFalse();

    burst(client("", 1), List.of(osd), 2, MIB);

    assertThat(arrived).hasSize(2);
  }

  /** Connects as release 0.3 does, and leaves the streams open. */
  private boolean connectsWithLongestTerms(StreamEndpoint osd, String overrides) {
    ObjectStreamSettings settings = settings(overrides);
    ClientReceiveLane lane =
        new ClientReceiveLane(
            settings,
            new OsdLinkPoller("closed", Runnable::run, () -> {}),
            new ClientStreamMemory(List.of(), settings),
            Runnable::run,
            1);
    ClientStreamPair streams = new ClientStreamPair(1, 1, osd, lane);
    opened.add(lane);
    opened.add(() -> streams.close("closed"));
    streams.connect(_ -> TermLengths.MAX);
    ObjectStreamClientProtocol protocol = streams.protocol();
    while (!protocol.isOpen() && !protocol.hasEnded()) {
      lane.idle().idle(streams.poll(System.nanoTime()), PollerIdleStrategy.Urgency.OPEN);
      protocol.tick(System.nanoTime());
    }
    return protocol.isOpen();
  }

  @Test
  void startsOneDriverPerFourCores() {
    List<StreamEndpoint> osds = Stream.generate(() -> server("udp", "")).limit(3).toList();

    burst(client(inDirectory(), 8), osds, 2, 4096);

    assertThat(directory.toFile().list()).hasSize(2);
  }
}
