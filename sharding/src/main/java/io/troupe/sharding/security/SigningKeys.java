package io.troupe.sharding.security;

import io.troupe.actors.access.Capability;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The keys with which a node signs capabilities. They rotate every ten minutes and are never
 * stored. Thread-safe.
 */
final class SigningKeys {
  static final Duration USED = Duration.ofMinutes(10);
  private static final int SECRET_BYTES = 32;

  /** One signing key. */
  record Secret(long number, byte[] bytes, long drawnNanos) {}

  private final SecureRandom random = new SecureRandom();
  private final LongSupplier nanoClock;
  private Secret current;
  private Secret former;

  SigningKeys(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.current = draw();
    this.former = current;
  }

  private Secret draw() {
    byte[] bytes = new byte[SECRET_BYTES];
    random.nextBytes(bytes);
    return new Secret(random.nextLong(), bytes, nanoClock.getAsLong());
  }

  synchronized Secret current() {
    if (nanoClock.getAsLong() - current.drawnNanos() >= USED.toNanos()) {
      former = current;
      current = draw();
    }
    return current;
  }

  /** Finds a key, for as long as a capability signed with it may be valid. */
  synchronized Optional<byte[]> find(long number) {
    long now = nanoClock.getAsLong();
    return Stream.of(current, former)
        .filter(
            s ->
                s.number() == number
                    && now - s.drawnNanos() < USED.plus(Capability.VALIDITY).toNanos())
        .map(Secret::bytes)
        .findAny();
  }
}
