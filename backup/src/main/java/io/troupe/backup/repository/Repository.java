package io.troupe.backup.repository;

import io.troupe.backup.BackupException;
import io.troupe.backup.destination.Destination;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;

/**
 * An opened destination, which reads blobs and reads and writes documents. A document is a file
 * that holds a single blob, such as a manifest. Thread-safe.
 *
 * <pre>
 *   document: | content length (u32, big-endian) | blob | SHA-256 of everything before it |
 * </pre>
 */
public final class Repository {
  private final Destination destination;
  private final RepositoryConfig config;
  private final BlobCodec codec;

  private Repository(Destination destination, RepositoryConfig config, Optional<byte[]> masterKey) {
    this.destination = destination;
    this.config = config;
    this.codec = new BlobCodec(masterKey.map(AesGcm::new));
  }

  /** Opens an existing repository. The caller remains the owner of the destination. */
  public static Repository open(Destination destination, Optional<String> password) {
    RepositoryConfig config =
        RepositoryConfig.decode(
            destination
                .read(RepositoryConfig.FILE)
                .orElseThrow(
                    () ->
                        new BackupException(
                            destination
                                + " holds no backups: it has no file named config; check the location")),
            destination);
    if (config.key().isPresent() != password.isPresent()) {
      throw new BackupException(
          destination
              + (password.isEmpty()
                  ? " is encrypted; give its password with --password-file"
                  : " is not encrypted; omit --password-file, or use a new destination for encrypted backups"));
    }
    return new Repository(
        destination,
        config,
        config
            .key()
            .map(
                key ->
                    key.unwrap(password.orElseThrow())
                        .orElseThrow(
                            () ->
                                new BackupException(
                                    "wrong password for "
                                        + destination
                                        + "; check the file given with --password-file"))));
  }

  /** Opens the repository of a volume, and creates it if the destination has none. */
  public static Repository openOrCreate(
      Destination destination, Optional<String> password, String volumeId) {
    if (destination.read(RepositoryConfig.FILE).isEmpty()
        && destination.list(PackId.FOLDER).isEmpty()) {
      Optional<byte[]> masterKey =
          password.map(_ -> RepositoryConfig.randomBytes(AesGcm.KEY_BYTES));
      RepositoryConfig config =
          new RepositoryConfig(
              HexFormat.of().formatHex(RepositoryConfig.randomBytes(8)),
              volumeId,
              masterKey.map(key -> RepositoryConfig.WrappedKey.of(key, password.orElseThrow())));
      if (destination.create(RepositoryConfig.FILE, config.encode())) {
        return new Repository(destination, config, masterKey);
      }
    }
    Repository existing = open(destination, password);
    if (!existing.config.volumeId().equals(volumeId)) {
      throw new BackupException(
          destination
              + " holds the backups of another volume; give each volume its own directory or prefix, even a volume that was restored from there");
    }
    return existing;
  }

  public String id() {
    return config.id();
  }

  public Destination destination() {
    return destination;
  }

  public BlobCodec codec() {
    return codec;
  }

  /** Reads a range of a pack, which is cut short at the end of the pack. */
  public PackRange readRange(PackId pack, int offset, int length) {
    return new PackRange(
        this,
        pack,
        offset,
        destination
            .read(pack.file(), offset, length)
            .orElseThrow(() -> new DamagedFileException(destination, pack.file(), true)));
  }

  /** Reads and checks one blob. */
  public byte[] read(BlobRef blob) {
    return readRange(blob.pack(), blob.offset(), blob.storedBytes()).content(blob);
  }

  /** Writes a document, and returns false if it already exists. */
  public boolean writeDocument(String name, byte[] content) {
    byte[] blob = codec.encode(content);
    byte[] body =
        ByteBuffer.allocate(Integer.BYTES + blob.length).putInt(content.length).put(blob).array();
    return destination.create(
        name,
        ByteBuffer.allocate(body.length + ContentHash.BYTES)
            .put(body)
            .put(ContentHash.of(body).toBytes())
            .array());
  }

  /** Reads and checks a document; empty if it does not exist. */
  public Optional<byte[]> readDocument(String name) {
    return destination
        .read(name)
        .map(file -> decodeDocument(file).orElseThrow(() -> damaged(name)));
  }

  private Optional<byte[]> decodeDocument(byte[] file) {
    int end = file.length - ContentHash.BYTES;
    return end > Integer.BYTES
            && ContentHash.of(Arrays.copyOf(file, end))
                .equals(ContentHash.fromBytes(Arrays.copyOfRange(file, end, file.length)))
        ? codec.decode(file, Integer.BYTES, end - Integer.BYTES, ByteBuffer.wrap(file).getInt())
        : Optional.empty();
  }

  /** Returns the failure to throw for a file whose content is wrong. */
  public DamagedFileException damaged(String file) {
    return new DamagedFileException(destination, file, false);
  }

  @Override
  public String toString() {
    return destination.toString();
  }
}
