package io.troupe.s3.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** The message authentication codes of both signature versions. */
final class Hmac {
  private Hmac() {}

  /** Derives a key from a secret, with one round for each part. */
  static byte[] chain(String algorithm, byte[] key, String... parts) {
    try {
      Mac mac = Mac.getInstance(algorithm);
      byte[] result = key;
      for (String part : parts) {
        mac.init(new SecretKeySpec(result, algorithm));
        result = mac.doFinal(part.getBytes(ISO_8859_1));
      }
      return result;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK lacks " + algorithm, e);
    }
  }

  /** Signs a string with one character for each byte. */
  static byte[] of(String algorithm, byte[] key, String bytes) {
    return chain(algorithm, key, bytes);
  }

  /** Compares in constant time. */
  static boolean areEqual(String computed, String claimed) {
    return MessageDigest.isEqual(computed.getBytes(UTF_8), claimed.getBytes(UTF_8));
  }

  static S3Exception mismatch() {
    return S3Error.SIGNATURE_DOES_NOT_MATCH.because("the signature is wrong; check the secret key");
  }
}
