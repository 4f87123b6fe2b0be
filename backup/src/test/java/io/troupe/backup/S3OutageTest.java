package io.troupe.backup;

import static io.troupe.backup.FaultyS3Server.LISTING_START;
import static io.troupe.backup.FaultyS3Server.cutAfter;
import static io.troupe.backup.FaultyS3Server.error;
import static io.troupe.backup.FaultyS3Server.stallAfter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.backup.destination.S3Destination;
import io.troupe.backup.destination.S3RetryPolicy;
import io.troupe.backup.repository.RepositoryLock;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Requests and locks outlast five minutes of trouble, which pass on a simulated clock. */
@Timeout(300)
final class S3OutageTest {
  private static final Duration OUTAGE = Duration.ofMinutes(5);

  enum Trouble {
    SERVER_ERROR,
    PROXY_WITHOUT_SERVER,
    REFUSED_CONNECTION,
    CLOSED_CONNECTION,
    NO_REPLY,
    CUT_BODY,
    STALLED_BODY
  }

  @AutoClose private final FaultyS3Server server;
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong outageEnd = new AtomicLong();

  S3OutageTest() throws IOException {
    server = new FaultyS3Server();
  }

  /** The clock runs only during an outage, so a timeout on a busy machine just costs an attempt. */
  private S3Destination connect(Duration attemptTime) {
    return server.connect(
        new S3RetryPolicy(
            S3RetryPolicy.JOB_LIMIT,
            Duration.ofMillis(200),
            _ -> {},
            nanos::get,
            delay -> {
              if (nanos.get() < outageEnd.get()
                  && nanos.addAndGet(delay.plus(attemptTime).toNanos()) >= outageEnd.get()) {
                server.recover();
              }
            }));
  }

  /** Starts the trouble. A cut or stalled reply has the given status. */
  private void start(Trouble trouble, int status) {
    switch (trouble) {
      case SERVER_ERROR -> server.failAll(error(500, "InternalError"));
      case PROXY_WITHOUT_SERVER -> server.failAll(error(404, ""));
      case REFUSED_CONNECTION -> server.refuseConnections();
      case CLOSED_CONNECTION ->
          server.failAll(
              _ -> {
                throw new IOException("closed");
              });
      case NO_REPLY -> server.failAll(_ -> {});
      case CUT_BODY -> server.failAll(cutAfter(status, LISTING_START.length()));
      case STALLED_BODY -> server.failAll(stallAfter(status, LISTING_START.length()));
    }
    outageEnd.set(nanos.get() + OUTAGE.toNanos());
  }

  private void outlast(Trouble trouble, int status, Runnable request) {
    start(trouble, status);
    request.run();
    assertThat(nanos.get()).isGreaterThanOrEqualTo(outageEnd.get());
  }

  @ParameterizedTest
  @EnumSource
  void eachRequestOutlasts(Trouble trouble) {
    // The SDK waits for up to three stall timeouts of a minute before an attempt fails.
    try (S3Destination s3 = connect(Duration.ofMinutes(3))) {
      s3.create("a/old", new byte[] {1});

      outlast(trouble, 400, () -> s3.create("a/new", new byte[] {2, 3}));
      outlast(trouble, 200, () -> assertThat(s3.read("a/new").orElseThrow()).containsExactly(2, 3));
      outlast(
          trouble, 206, () -> assertThat(s3.read("a/new", 1, 1).orElseThrow()).containsExactly(3));
      outlast(trouble, 404, () -> assertThat(s3.read("a/absent")).isEmpty());
      outlast(trouble, 200, () -> assertThat(s3.list("a")).hasSize(2));
      outlast(trouble, 500, () -> s3.replace("a/new", new byte[] {4}));
      outlast(trouble, 500, () -> s3.delete("a/old"));

      assertThat(s3.read("a/new").orElseThrow()).containsExactly(4);
      assertThat(s3.read("a/old")).isEmpty();
    }
  }

  @Test
  void aRequestOutlastsManyImmediateFailures() {
    try (S3Destination s3 = connect(Duration.ZERO)) {
      s3.create("a/b", new byte[] {1});

      outlast(Trouble.PROXY_WITHOUT_SERVER, 404, () -> assertThat(s3.list("a")).hasSize(1));
    }
  }

  @ParameterizedTest
  @EnumSource
  void aLockOutlastsAnOutageAtEachRenewal(Trouble trouble) {
    try (S3Destination s3 = connect(Duration.ofMinutes(3));
        RepositoryLock lock =
            RepositoryLock.acquire(s3, RepositoryLock.Operation.CREATE, this::now)) {
      while (nanos.get() < RepositoryLock.LIFETIME.toNanos()) {
        nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        outlast(trouble, 500, lock::renew);
        lock.checkHeld();
      }

      assertThatThrownBy(
              () -> RepositoryLock.acquire(s3, RepositoryLock.Operation.PRUNE, this::now))
          .hasMessageContaining("is locked by troupe backup create");
    }
  }

  private Instant now() {
    return Instant.EPOCH.plusNanos(nanos.get());
  }
}
