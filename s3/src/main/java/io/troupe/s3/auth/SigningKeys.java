package io.troupe.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Caches the keys of Signature Version 4, each of which takes four HMAC rounds to derive and
 * changes once a day. Thread-safe.
 */
final class SigningKeys {
  private static final int SLOTS = 256;

  private record Derived(AccessKey owner, String scope, byte[] key) {}

  private final AtomicReferenceArray<Derived> slots = new AtomicReferenceArray<>(SLOTS);

  /** Returns a key that the caller must not modify. */
  byte[] of(AccessKey owner, String scope) {
    int slot = Math.floorMod(owner.id().hashCode(), SLOTS);
    Derived derived = slots.get(slot);
    if (derived == null || !derived.owner().equals(owner) || !derived.scope().equals(scope)) {
      byte[] secret = ("AWS4" + owner.secret()).getBytes(UTF_8);
      derived = new Derived(owner, scope, Hmac.chain("HmacSHA256", secret, scope.split("/", -1)));
      slots.set(slot, derived);
    }
    return derived.key();
  }
}
