package io.troupe.sharding.security;

import io.troupe.actors.access.FileCapabilityToken;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The keys with which a node signs capabilities. They rotate every ten minutes and are never
 * stored. Thread-safe.
 */
final class CapabilitySigningKeys {
  static final Duration ROTATION_INTERVAL = Duration.ofMinutes(10);
  private static final int SECRET_BYTES = 32;

  /** One signing key. */
  record Secret(long number, byte[] bytes, long createdNanos) {}

  private final SecureRandom random = new SecureRandom();
  private final LongSupplier nanoClock;
  private Secret current;
  private Secret previous;

  CapabilitySigningKeys(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.current = generate();
    this.previous = current;
  }

  private Secret generate() {
    byte[] bytes = new byte[SECRET_BYTES];
    random.nextBytes(bytes);
    return new Secret(random.nextLong(), bytes, nanoClock.getAsLong());
  }

  synchronized Secret current() {
    if (nanoClock.getAsLong() - current.createdNanos() >= ROTATION_INTERVAL.toNanos()) {
      previous = current;
      current = generate();
    }
    return current;
  }

  /** Finds a key, for as long as a capability signed with it may be valid. */
  synchronized Optional<byte[]> find(long number) {
    long now = nanoClock.getAsLong();
    return Stream.of(current, previous)
        .filter(
            s ->
                s.number() == number
                    && now - s.createdNanos()
                        < ROTATION_INTERVAL.plus(FileCapabilityToken.VALIDITY).toNanos())
        .map(Secret::bytes)
        .findAny();
  }
}
