package io.troupe.backup.repository;

import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Authenticated encryption with AES-256-GCM: {@code nonce (12) | ciphertext | tag (16)}.
 * Thread-safe.
 */
final class AesGcm {
  static final int KEY_BYTES = 32;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final int LARGE_BYTES = 64 << 10;
  private static final int WARM_UP_BYTES = 1025;
  private static final int WARM_UP_ROUNDS = 20_000;

  private final SecretKeySpec key;
  private final AtomicBoolean isWarmUpStarted = new AtomicBoolean();
  private final SecureRandom random = new SecureRandom();

  /** A new cipher costs more than a small blob does. */
  private final Queue<Cipher> idle = new ConcurrentLinkedQueue<>();

  AesGcm(byte[] key) {
    this.key = new SecretKeySpec(key, "AES");
  }

  byte[] encrypt(byte[] plain, int length) {
    warmUpIfLarge(length);
    byte[] nonce = new byte[NONCE_BYTES];
    random.nextBytes(nonce);
    byte[] sealed = Arrays.copyOf(nonce, NONCE_BYTES + length + TAG_BYTES);
    try {
      Cipher cipher = borrow(Cipher.ENCRYPT_MODE, nonce, 0);
      cipher.doFinal(plain, 0, length, sealed, NONCE_BYTES);
      idle.add(cipher);
      return sealed;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns empty if the bytes were changed, or encrypted with another key. */
  Optional<byte[]> decrypt(byte[] sealed, int offset, int length) {
    warmUpIfLarge(length);
    if (length < NONCE_BYTES + TAG_BYTES) {
      return Optional.empty();
    }
    try {
      Cipher cipher = borrow(Cipher.DECRYPT_MODE, sealed, offset);
      byte[] plain = cipher.doFinal(sealed, offset + NONCE_BYTES, length - NONCE_BYTES);
      idle.add(cipher);
      return Optional.of(plain);
    } catch (AEADBadTagException e) {
      return Optional.empty();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * The JVM uses the processor's AES instructions only after thousands of calls, which with large
   * blobs takes gigabytes. This warm-up takes 0.35 s, and raises the speed from 55 MB/s to 2 GB/s.
   */
  private void warmUpIfLarge(int length) {
    if (length >= LARGE_BYTES && isWarmUpStarted.compareAndSet(false, true)) {
      Thread.ofPlatform()
          .daemon()
          .name("aes-warm-up")
          .start(
              () -> {
                AesGcm scratch = new AesGcm(new byte[KEY_BYTES]);
                byte[] plain = new byte[WARM_UP_BYTES];
                for (int i = 0; i < WARM_UP_ROUNDS; i++) {
                  byte[] sealed = scratch.encrypt(plain, plain.length);
                  var unused = scratch.decrypt(sealed, 0, sealed.length);
                }
              });
    }
  }

  private Cipher borrow(int mode, byte[] nonce, int offset) throws GeneralSecurityException {
    Cipher cipher = idle.poll();
    if (cipher == null) {
      cipher = Cipher.getInstance("AES/GCM/NoPadding");
    }
    cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce, offset, NONCE_BYTES));
    return cipher;
  }
}
