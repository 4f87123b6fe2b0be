package io.troupe.backup.repository;

import io.troupe.backup.BackupException;
import io.troupe.backup.destination.ArchivedFileException;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.UnreadableFileException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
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
  private final String configFile;
  private final BlobCodec codec;

  private Repository(
      Destination destination,
      RepositoryConfig config,
      String configFile,
      Optional<byte[]> masterKey) {
    this.configFile = configFile;
    this.destination = destination;
    this.config = config;
    this.codec = new BlobCodec(masterKey.map(AesGcm::new));
  }

  /**
   * Opens an existing repository, if necessary with the copy of its config. The caller remains the
   * owner of the destination.
   */
  public static Repository open(Destination destination, Optional<String> password) {
    for (String file : ConfigStore.FILES) {
      Optional<RepositoryConfig> config = new ConfigStore(destination).readIfIntact(file);
      if (config.isPresent()) {
        return new Repository(
            destination, config.get(), file, masterKey(destination, config.get(), password));
      }
    }
    return openWithoutCopy(destination, password);
  }

  private static Repository openWithoutCopy(Destination destination, Optional<String> password) {
    RepositoryConfig config = readConfig(destination);
    return new Repository(
        destination, config, RepositoryConfig.FILE, masterKey(destination, config, password));
  }

  private static RepositoryConfig readConfig(Destination destination) {
    return new ConfigStore(destination).read();
  }

  private static Optional<byte[]> masterKey(
      Destination destination, RepositoryConfig config, Optional<String> password) {
    if (config.key().isPresent() != password.isPresent()) {
      throw new BackupException(
          destination
              + (password.isEmpty()
                  ? " is encrypted; give its password with --password-file"
                  : " is not encrypted; omit --password-file, or use a new destination for encrypted backups"));
    }
    return config
        .key()
        .map(
            key ->
                key.unwrap(password.orElseThrow())
                    .orElseThrow(
                        () ->
                            new BackupException(
                                "wrong password for "
                                    + destination
                                    + "; check the file given with --password-file")));
  }

  /**
   * Encrypts the master key with another password. After a crash, one of the two passwords works.
   * Of two simultaneous changes, at most one succeeds.
   */
  public static void changePassword(
      Destination destination, Optional<String> current, String next, InstantSource clock) {
    RepositoryConfig config = readConfig(destination);
    if (config.key().isEmpty()) {
      throw new BackupException(
          destination + " is not encrypted; use a new destination for encrypted backups");
    }
    byte[] masterKey = masterKey(destination, config, current).orElseThrow();
    RepositoryConfig changed =
        new RepositoryConfig(
            config.id(),
            config.volumeId(),
            Optional.of(RepositoryConfig.WrappedKey.of(masterKey, next)));
    // A prune would delete the temporary file.
    try (var _ = RepositoryLock.acquire(destination, RepositoryLock.Operation.PASSWORD, clock)) {
      if (!Arrays.equals(readConfig(destination).encode(), config.encode())) {
        throw new BackupException(
            "another command has just changed the password of %s; run this one again with that password"
                .formatted(destination));
      }
      try {
        new ConfigStore(destination).replace(changed);
      } catch (BackupException e) {
        throw new BackupException(
            e.getMessage() + "; keep both passwords, because either may be in effect", e);
      }
    }
  }

  /** Whether the destination has a repository, or the remains of one. */
  public static boolean existsIn(Destination destination) {
    return destination.read(RepositoryConfig.FILE).isPresent()
        || !destination.list(PackId.FOLDER).isEmpty();
  }

  /** Opens the repository of a volume, and creates it if the destination has none. */
  public static Repository openOrCreate(
      Destination destination, Optional<String> password, String volumeId) {
    if (!existsIn(destination)) {
      Optional<byte[]> masterKey =
          password.map(_ -> RepositoryConfig.randomBytes(AesGcm.KEY_BYTES));
      RepositoryConfig config =
          new RepositoryConfig(
              HexFormat.of().formatHex(RepositoryConfig.randomBytes(8)),
              volumeId,
              masterKey.map(key -> RepositoryConfig.WrappedKey.of(key, password.orElseThrow())));
      if (destination.create(RepositoryConfig.FILE, config.encode())) {
        new ConfigStore(destination).ensureCopy(config);
        return new Repository(destination, config, RepositoryConfig.FILE, masterKey);
      }
    }
    Repository existing = openWithoutCopy(destination, password);
    if (!existing.config.volumeId().equals(volumeId)) {
      throw new BackupException(
          destination
              + " holds the backups of another volume; give each volume its own directory or prefix, even a volume that was restored from there");
    }
    new ConfigStore(destination).ensureCopy(existing.config);
    return existing;
  }

  /** Checks the config and its copy. */
  public List<DamagedFileException> configFaults() {
    ConfigStore store = new ConfigStore(destination);
    return ConfigStore.FILES.stream().flatMap(file -> store.faultOf(file).stream()).toList();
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

  /**
   * Reads a range of a pack, which is cut short at the end of the pack. If the range has a bad
   * sector, the result reads each blob on its own, so that only the blobs in that sector are lost.
   */
  public PackRange readRange(PackId pack, int offset, int length) {
    try {
      return new PackRange(this, pack, offset, Optional.of(readPack(pack, offset, length)));
    } catch (ArchivedFileException e) {
      throw unreadable(pack.file(), e);
    } catch (UnreadableFileException e) {
      checkAvailable();
      return new PackRange(this, pack, offset, Optional.empty());
    }
  }

  /** Reads the range of exactly one blob, for which a bad sector means damage. */
  PackRange readAlone(BlobRef blob) {
    try {
      return new PackRange(
          this,
          blob.pack(),
          blob.offset(),
          Optional.of(readPack(blob.pack(), blob.offset(), blob.storedBytes())));
    } catch (UnreadableFileException e) {
      throw unreadable(blob.pack().file(), e);
    }
  }

  private byte[] readPack(PackId pack, int offset, int length) {
    Optional<byte[]> bytes = destination.read(pack.file(), offset, length);
    if (bytes.isEmpty()) {
      checkAvailable();
      throw new DamagedFileException(destination, pack.file(), FileFault.MISSING);
    }
    return bytes.get();
  }

  private DamagedFileException unreadable(String file, UnreadableFileException e) {
    checkAvailable();
    return DamagedFileException.ofFailedRead(destination, file, e);
  }

  /** A disk that was unplugged must fail the operation, and not count as damage of every file. */
  private void checkAvailable() {
    try {
      if (destination.read(configFile).isEmpty()) {
        throw new BackupException(
            destination + " has disappeared; connect it, and run the command again");
      }
    } catch (UnreadableFileException e) {
      // Callers would take this type for a fault of the file that they are reading.
      throw new BackupException(String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Throws unless the destination still has this repository's config, without which no backup can
   * be restored. The mount point of a disk that was unmounted accepts writes, but lacks that file.
   */
  public void requireConfig() {
    checkAvailable();
    if (!readConfig(destination).id().equals(id())) {
      throw new BackupException(
          destination + " now holds another repository; check the disk, and run the command again");
    }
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
    try {
      return destination
          .read(name)
          .map(file -> decodeDocument(file).orElseThrow(() -> damaged(name)));
    } catch (UnreadableFileException e) {
      throw unreadable(name, e);
    }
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
    return new DamagedFileException(destination, file, FileFault.DAMAGED);
  }

  @Override
  public String toString() {
    return destination.toString();
  }
}
