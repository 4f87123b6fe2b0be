package io.troupe.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The key and the certificate chain for HTTPS, from one PEM file that may be replaced. */
final class ServerCertificate {
  private static final Logger LOG = LoggerFactory.getLogger(ServerCertificate.class);

  /** Protects only the copy in memory. */
  private static final String PASSWORD = "unused";

  private final Path file;
  private final SslContextFactory.Server factory = new SslContextFactory.Server();
  private long modifiedMillis;

  ServerCertificate(Path file) throws IOException {
    this.file = file;
    factory.setKeyStorePassword(PASSWORD);
    factory.setKeyStore(read());
  }

  SslContextFactory.Server factory() {
    return factory;
  }

  private KeyStore read() throws IOException {
    long modified = file.toFile().lastModified();
    try {
      TlsCredentials key = TlsKeyFile.parsePem(Files.readString(file, ISO_8859_1));
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setKeyEntry(
          "s3",
          key.privateKey(),
          PASSWORD.toCharArray(),
          key.chain().toArray(X509Certificate[]::new));
      modifiedMillis = modified;
      return store;
    } catch (GeneralSecurityException e) {
      throw new IOException(
          "cannot use "
              + file
              + " for HTTPS: "
              + e.getMessage()
              + "; it must have the private key and its certificates",
          e);
    }
  }

  /** Keeps the present certificate if the new file is unusable. */
  void reloadIfChanged() {
    if (file.toFile().lastModified() != modifiedMillis) {
      try {
        KeyStore store = read();
        factory.reload(f -> f.setKeyStore(store));
      } catch (Exception e) { // all that Jetty declares
        LOG.warn("file={} event=s3-certificate-not-reloaded cause=\"{}\"", file, e.getMessage());
      }
    }
  }
}
