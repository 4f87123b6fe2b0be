package io.troupe.s3.auth;

import com.typesafe.config.ConfigException;
import io.troupe.s3.protocol.S3Error;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory of a gateway's keys. Each has two files: {@code ID.json} with the {@link
 * AccessKey}, and {@code ID.pem} with its Troupe key. Thread-safe.
 */
public final class AccessKeyDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(AccessKeyDirectory.class);
  private static final String SUFFIX = ".json";

  /** A removed key works for this long. */
  private static final Duration VALIDITY = Duration.ofSeconds(1);

  private record Cached(Optional<AccessKey> key, long readNanos) {}

  private final Path directory;

  /** Has only ids whose file has existed, so requests cannot fill it. */
  private final Map<String, Cached> cache = new ConcurrentHashMap<>();

  private final Set<String> reportedUnreadable = ConcurrentHashMap.newKeySet();

  public AccessKeyDirectory(Path directory) {
    this.directory = directory.toAbsolutePath();
  }

  public Path path() {
    return directory;
  }

  public Path secretFile(String id) {
    return directory.resolve(id + SUFFIX);
  }

  public Path troupeKeyFile(String id) {
    return directory.resolve(id + ".pem");
  }

  /**
   * Returns the key with an id that a client has sent. A read error may pass, so clients may retry
   * it.
   */
  public Optional<AccessKey> find(String id) {
    try {
      return read(id);
    } catch (IOException e) {
      throw S3Error.SERVICE_UNAVAILABLE.because(
          "the gateway cannot read this key's file; check its owner");
    }
  }

  private Optional<AccessKey> read(String id) throws IOException {
    if (!AccessKey.ID.matcher(id).matches()) {
      return Optional.empty();
    }
    Cached cached = cache.get(id);
    long now = System.nanoTime();
    if (cached != null && now - cached.readNanos() < VALIDITY.toNanos()) {
      return cached.key();
    }
    Optional<AccessKey> key = Optional.empty();
    try {
      key = Optional.of(AccessKey.parse(id, Files.readString(secretFile(id))));
    } catch (NoSuchFileException e) {
      cache.remove(id);
      return key;
    } catch (CharacterCodingException | ConfigException e) {
      // The text of a parser's exception may quote the secret.
      warn(id, "it is damaged; create another key");
    }
    cache.put(id, new Cached(key, now));
    return key;
  }

  private void warn(String id, String cause) {
    LOG.warn("file={} event=s3-key-unusable cause=\"{}\"", secretFile(id), cause);
  }

  private Optional<AccessKey> readOrWarn(String id) {
    try {
      Optional<AccessKey> key = read(id);
      reportedUnreadable.remove(id);
      return key;
    } catch (IOException e) {
      if (reportedUnreadable.add(id)) {
        warn(id, "it cannot be read; check its owner");
      }
      return Optional.empty();
    }
  }

  /** Returns the usable keys by name. */
  public List<AccessKey> list() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(SUFFIX))
          .flatMap(name -> readOrWarn(name.substring(0, name.length() - SUFFIX.length())).stream())
          .sorted(Comparator.comparing(AccessKey::name))
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }
}
