package io.troupe.node.cli.keys;

import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.UnrecoverableKeyException;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.bc.BcPEMDecryptorProvider;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8DecryptorProviderBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;

/**
 * Reads the file of {@code troupe login --certificate}. Unlike a {@link TlsKeyFile} it needs no CA
 * certificate, because the login string identifies the cluster, and its PEM may be encrypted.
 */
final class UserCertificateReader {
  private static final int MAX_BYTES = 1 << 20;
  private static final String PLAIN_KEY = "-----BEGIN PRIVATE KEY-----";
  private static final Pattern OTHER_KEY =
      Pattern.compile("-----BEGIN (ENCRYPTED|RSA|EC) PRIVATE KEY-----");

  /** Called only for an encrypted file. */
  interface PasswordSource {
    String read() throws IOException;
  }

  private UserCertificateReader() {}

  static TlsCredentials read(Path file, PasswordSource password) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES);
    }
    String text = new String(bytes, StandardCharsets.ISO_8859_1);
    try {
      return text.contains("-----BEGIN ") ? pem(text, password) : pkcs12(bytes, password);
    } catch (UnrecoverableKeyException e) {
      throw new CommandFailedException(
          "cannot decrypt " + file + ": the password is wrong, or the cipher is not supported", e);
    } catch (GeneralSecurityException e) {
      throw new CommandFailedException(
          "cannot use the certificate " + file + ": " + e.getMessage(), e);
    }
  }

  private static TlsCredentials pkcs12(byte[] bytes, PasswordSource password)
      throws IOException, GeneralSecurityException {
    try {
      return TlsKeyFile.parsePkcs12(bytes, "");
    } catch (UnrecoverableKeyException e) {
      return TlsKeyFile.parsePkcs12(bytes, password.read());
    }
  }

  private static TlsCredentials pem(String text, PasswordSource password)
      throws IOException, GeneralSecurityException {
    Matcher other = OTHER_KEY.matcher(text);
    if (text.contains(PLAIN_KEY) || !other.find()) {
      return TlsKeyFile.parsePem(text);
    }
    Object block;
    try (PEMParser parser = new PEMParser(new StringReader(text.substring(other.start())))) {
      block = parser.readObject();
    } catch (IOException | IllegalArgumentException | IllegalStateException e) {
      throw new GeneralSecurityException("its private key is damaged", e);
    }
    PrivateKeyInfo key =
        block instanceof PEMKeyPair pair
            ? pair.getPrivateKeyInfo()
            : decrypt(block, password.read().toCharArray());
    String encoded = Base64.getEncoder().encodeToString(key.getEncoded());
    return TlsKeyFile.parsePem(PLAIN_KEY + "\n" + encoded + "\n-----END PRIVATE KEY-----\n" + text);
  }

  private static PrivateKeyInfo decrypt(Object block, char[] password)
      throws GeneralSecurityException {
    try {
      if (block instanceof PEMEncryptedKeyPair traditional) {
        return traditional.decryptKeyPair(new BcPEMDecryptorProvider(password)).getPrivateKeyInfo();
      }
      if (block instanceof PKCS8EncryptedPrivateKeyInfo pkcs8) {
        // The JDK lacks PBES2 with Triple DES, which "openssl req" 3.0 writes.
        return pkcs8.decryptPrivateKeyInfo(
            new JceOpenSSLPKCS8DecryptorProviderBuilder()
                .setProvider(new BouncyCastleProvider())
                .build(password));
      }
    } catch (IOException | OperatorCreationException | PKCSException e) {
      throw new UnrecoverableKeyException(e.toString());
    }
    throw new GeneralSecurityException("its private key is damaged");
  }
}
