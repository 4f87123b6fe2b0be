package io.troupe.s3.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.troupe.s3.checksum.ChecksumAlgorithm;
import java.util.HexFormat;

/** Verifies the chain of signatures in a chunked body, which starts at the request's signature. */
final class ChunkSigner {
  private static final String EMPTY_HASH = sha256("");

  private final byte[] key;
  private final String timeAndScope;
  private String previous;

  ChunkSigner(byte[] key, String timeAndScope, String requestSignature) {
    this.key = key.clone();
    this.timeAndScope = timeAndScope;
    this.previous = requestSignature;
  }

  static String sha256(String bytes) {
    return HexFormat.of().formatHex(ChecksumAlgorithm.SHA256.hash(bytes.getBytes(ISO_8859_1)));
  }

  String sign(String kind, String text) {
    return HexFormat.of()
        .formatHex(Hmac.of("HmacSHA256", key, kind + "\n" + timeAndScope + "\n" + text));
  }

  void verifyChunk(byte[] sha256, String claimed) {
    verify("-PAYLOAD", EMPTY_HASH + "\n" + HexFormat.of().formatHex(sha256), claimed);
  }

  void verifyTrailer(String lines, String claimed) {
    verify("-TRAILER", sha256(lines), claimed);
  }

  private void verify(String kind, String hashes, String claimed) {
    if (!Hmac.areEqual(sign(SignatureV4.ALGORITHM + kind, previous + "\n" + hashes), claimed)) {
      throw Hmac.mismatch();
    }
    previous = claimed;
  }
}
