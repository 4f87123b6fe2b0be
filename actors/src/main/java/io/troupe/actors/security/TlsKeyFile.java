package io.troupe.actors.security;

import com.typesafe.config.Config;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A key file, in {@link PemCodec} or PKCS#12 format.
 *
 * @param authorities a PEM file of trusted CAs; by default, the last certificate of the key's chain
 * @param password a file whose first line is the PKCS#12 password
 */
public record TlsKeyFile(Path path, Optional<Path> authorities, Optional<Path> password) {
  public static final String KEY = "troupe.tls.key";
  public static final String AUTHORITIES = "troupe.tls.authorities";
  public static final String PASSWORD = "troupe.tls.password-file";

  private static final Logger LOG = LoggerFactory.getLogger(TlsKeyFile.class);
  private static final int MAX_BYTES = 1 << 20;

  public TlsKeyFile(Path path) {
    this(path, Optional.empty(), Optional.empty());
  }

  /** Returns the configured key file, if any. */
  public static Optional<TlsKeyFile> of(Config config) {
    return path(config, KEY)
        .map(p -> new TlsKeyFile(p, path(config, AUTHORITIES), path(config, PASSWORD)));
  }

  private static Optional<Path> path(Config config, String key) {
    return Optional.of(config.getString(key))
        .filter(p -> !p.isEmpty())
        .map(p -> Path.of(p).toAbsolutePath());
  }

  /** Reads the key. An exception's message names the file and the problem. */
  public TlsCredentials read() throws IOException {
    byte[] bytes = bytes(path);
    String text = new String(bytes, StandardCharsets.ISO_8859_1);
    TlsCredentials key;
    try {
      key = text.contains("-----BEGIN ") ? parsePem(text) : parsePkcs12(bytes, readPassword());
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the key " + path + ": " + e.getMessage(), e);
    }
    if (authorities.isPresent()) {
      return new TlsCredentials(key.privateKey(), key.chain(), certificates(authorities.get()));
    }
    X509Certificate last = key.chain().getLast();
    if (!last.getIssuerX500Principal().equals(last.getSubjectX500Principal())
        && last.getBasicConstraints() < 0) {
      throw new IOException(
          "the key %s lacks the certificate of its CA: append it, or set %s"
              .formatted(path, AUTHORITIES));
    }
    return key;
  }

  private static byte[] bytes(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes(MAX_BYTES);
    } catch (NoSuchFileException e) {
      throw new IOException("the file " + file + " does not exist", e);
    } catch (AccessDeniedException e) {
      throw new IOException("no permission to read " + file, e);
    } catch (IOException e) {
      throw new IOException("cannot read " + file + ": " + e.getMessage(), e);
    }
  }

  private static List<X509Certificate> certificates(Path file) throws IOException {
    try {
      return PemCodec.certificates(new String(bytes(file), StandardCharsets.ISO_8859_1));
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the CA file " + file + ": " + e.getMessage(), e);
    }
  }

  /** The first line of the password file, or an empty string if none is configured. */
  public String readPassword() throws IOException {
    String text =
        password.isEmpty() ? "" : new String(bytes(password.get()), StandardCharsets.UTF_8);
    return text.replaceFirst("^\uFEFF", "").lines().findFirst().orElse("");
  }

  /** Parses an unencrypted private key and its certificates, which need not include the CA. */
  public static TlsCredentials parsePem(String text) throws GeneralSecurityException {
    TlsCredentials key = PemCodec.key(text);
    requireMatchingKeyPair(key);
    return key;
  }

  /**
   * Parses a private key and its certificates, which need not include the CA.
   *
   * @throws UnrecoverableKeyException if the password is wrong
   */
  public static TlsCredentials parsePkcs12(byte[] bytes, String passphrase)
      throws GeneralSecurityException {
    char[] passwordChars = passphrase.toCharArray();
    KeyStore store = KeyStore.getInstance("PKCS12");
    try {
      store.load(new ByteArrayInputStream(bytes), passwordChars);
    } catch (IOException e) {
      if (e.getCause() instanceof GeneralSecurityException) {
        throw new UnrecoverableKeyException(
            "wrong password; check the file that " + PASSWORD + " names");
      }
      throw new GeneralSecurityException("it is neither PEM nor PKCS#12", e);
    }
    for (String alias : Collections.list(store.aliases())) {
      Certificate[] chain = store.getCertificateChain(alias);
      if (chain != null && store.getKey(alias, passwordChars) instanceof PrivateKey secret) {
        TlsCredentials key =
            new TlsCredentials(
                secret, Arrays.stream(chain).map(X509Certificate.class::cast).toList());
        requireMatchingKeyPair(key);
        return key;
      }
    }
    throw new GeneralSecurityException("there is no private key with a certificate in it");
  }

  /**
   * Checks that key and certificate match. Otherwise every handshake would fail at the peer, with
   * no hint of the cause.
   */
  private static void requireMatchingKeyPair(TlsCredentials key) throws GeneralSecurityException {
    String algorithm =
        switch (key.privateKey().getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA", "RSASSA-PSS" -> "SHA256withRSA";
          default -> key.privateKey().getAlgorithm();
        };
    Signature signature = Signature.getInstance(algorithm);
    signature.initSign(key.privateKey());
    byte[] signed = signature.sign();
    signature.initVerify(key.certificate().getPublicKey());
    if (!signature.verify(signed)) {
      throw new GeneralSecurityException("its first certificate does not match the private key");
    }
  }

  /** Whether the key and CA files belong to the given user or to root. */
  public boolean isOwnedByUserOrRoot(UserPrincipal user) throws IOException {
    for (Path file : Stream.concat(Stream.of(path), authorities.stream()).toList()) {
      if (!Files.getOwner(file, LinkOption.NOFOLLOW_LINKS).equals(user)
          && !Files.getAttribute(file, "unix:uid", LinkOption.NOFOLLOW_LINKS).equals(0)) {
        return false;
      }
    }
    return true;
  }

  /** Returns the modification times of the key and CA files, to detect changes. */
  public List<Long> modificationTimes() {
    return Stream.concat(Stream.of(path), authorities.stream())
        .map(file -> file.toFile().lastModified())
        .toList();
  }

  /**
   * Writes the key atomically and durably. A new file is accessible only to its owner. An existing
   * file keeps its owner, group and mode, as far as this user can set them.
   */
  public void write(TlsCredentials key) throws IOException {
    boolean exists = Files.exists(path);
    Path file = exists ? path.toRealPath() : path.toAbsolutePath();
    Path directory = file.resolveSibling(".");
    Path temporary = Files.createTempFile(directory, ".key-", ".new");
    try {
      Files.writeString(
          temporary, PemCodec.of(key), StandardOpenOption.WRITE, StandardOpenOption.SYNC);
      if (exists) {
        copyOwnerAndMode(Files.readAttributes(file, PosixFileAttributes.class), temporary);
      }
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    try (FileChannel names = FileChannel.open(directory)) {
      names.force(true);
    }
  }

  /**
   * Copies group, mode and owner as far as permitted. If the group cannot be set, the file stays
   * private.
   */
  private static void copyOwnerAndMode(PosixFileAttributes previous, Path file) throws IOException {
    PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
    try {
      view.setGroup(previous.group());
      view.setPermissions(previous.permissions());
      view.setOwner(previous.owner());
    } catch (FileSystemException e) {
      LOG.warn(
          "directory={} event=renewed-key-has-another-owner was={}:{}",
          file.getParent(),
          previous.owner(),
          previous.group());
    }
  }
}
