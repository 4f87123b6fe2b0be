package io.troupe.gateway.journal;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * The end of the file name of a write journal or a write-back queue, which identifies its
 * delegation holder. It is a hash, because other users can list the directory, and a client that
 * knows a holder's id can make the MRC skip that holder's buffered changes.
 */
public final class HolderFileTag {
  private HolderFileTag() {}

  public static String of(long holder) {
    byte[] id = ByteBuffer.allocate(Long.BYTES).putLong(holder).array();
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(id), 0, Long.BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime lacks SHA-256", e);
    }
  }

  /** Whether the file belongs to that holder. Releases up to 0.3 put the id itself in the name. */
  public static boolean matches(String fileName, long holder) {
    return fileName.endsWith("-" + of(holder)) || fileName.endsWith("-" + Long.toHexString(holder));
  }
}
