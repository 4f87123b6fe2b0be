package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class LostLockIoGuardTest {
  private static final long LEASE_NANOS = 100;

  private long now = 1_000;

  private Result<String> readTaking(long nanos) {
    CompletableFuture<Result<String>> reply = new CompletableFuture<>();
    var read = LostLockIoGuard.readWithin(LEASE_NANOS, () -> now, () -> reply);
    now += nanos;
    reply.complete(Result.ok("data"));
    return read.toCompletableFuture().join();
  }

  @Test
  void aReadWithinTheLeaseSucceeds() {
    assertThat(readTaking(LEASE_NANOS)).isEqualTo(Result.ok("data"));
  }

  @Test
  void aReadThatOutlastsTheLeaseMustBeRetried() {
    assertThat(readTaking(LEASE_NANOS + 1))
        .matches(r -> r instanceof Result.Failed<String> f && f.errno() == Errno.EBUSY);
  }
}
