package io.troupe.sharding.security;

import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.TlsCredentials;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * The format of certificate authority requests and replies: the number of fields as an int, then
 * each field as by {@code writeUTF}.
 */
public final class CaMessageCodec {
  /** The first field of a successful reply. A failure has {@link #NO}, followed by the reason. */
  public static final String YES = "yes";

  public static final String NO = "no";

  /** Requests a certificate for the caller, with the public key in the next field. */
  public static final String RENEW = "renew";

  private CaMessageCodec() {}

  public static void write(List<String> fields, OutputStream to) throws IOException {
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(to));
    out.writeInt(fields.size());
    for (String field : fields) {
      out.writeUTF(field);
    }
    out.flush();
  }

  /** Reads a message, which must have at least one field. */
  public static List<String> read(InputStream from, int maxFields) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(from));
    int count = in.readInt();
    if (count < 1 || count > maxFields) {
      throw new IOException(
          count + " is not a valid number of fields in a certificate authority message");
    }
    List<String> fields = new ArrayList<>();
    while (fields.size() < count) {
      fields.add(in.readUTF());
    }
    return fields;
  }

  public static String encodePublicKey(PublicKey key) {
    return Base64.getEncoder().encodeToString(key.getEncoded());
  }

  public static PublicKey publicKey(String field) throws GeneralSecurityException {
    return KeyFactory.getInstance("EC")
        .generatePublic(new X509EncodedKeySpec(Base64.getDecoder().decode(field)));
  }

  /** Combines a key pair with the certificate chain issued for it. */
  public static TlsCredentials key(KeyPair pair, String chain) throws IOException {
    try {
      return new TlsCredentials(pair.getPrivate(), PemCodec.certificates(chain));
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot parse the issued certificate: " + e.getMessage(), e);
    }
  }
}
