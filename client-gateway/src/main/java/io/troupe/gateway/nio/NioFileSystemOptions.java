package io.troupe.gateway.nio;

import com.typesafe.config.Config;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Caller;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.fs.VolumeFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The parsed options of {@code newFileSystem}; see {@link TroupeFileSystemProvider}. */
record NioFileSystemOptions(
    Optional<TroupeClient> client,
    Optional<Config> config,
    FileCreationDefaults fileCreationDefaults) {
  private static final int DEFAULT_UMASK = 022;

  private static final Set<String> KEYS =
      Set.of(
          TroupeFileSystemProvider.CONFIG,
          TroupeFileSystemProvider.CLIENT,
          TroupeFileSystemProvider.UID,
          TroupeFileSystemProvider.GID,
          TroupeFileSystemProvider.UMASK);

  static NioFileSystemOptions of(Map<String, ?> env) {
    for (String key : env.keySet()) {
      if (!KEYS.contains(key)) {
        throw new IllegalArgumentException(
            "unknown file system option '" + key + "'; use one of " + KEYS);
      }
    }
    return new NioFileSystemOptions(
        value(env, TroupeFileSystemProvider.CLIENT, TroupeClient.class),
        value(env, TroupeFileSystemProvider.CONFIG, Config.class),
        new FileCreationDefaults(
            new Caller(
                value(env, TroupeFileSystemProvider.UID, Integer.class).orElse(0),
                value(env, TroupeFileSystemProvider.GID, Integer.class).orElse(0)),
            value(env, TroupeFileSystemProvider.UMASK, Integer.class).orElse(DEFAULT_UMASK)));
  }

  private static <T> Optional<T> value(Map<String, ?> env, String key, Class<T> type) {
    Object value = env.get(key);
    if (value != null && !type.isInstance(value)) {
      throw new IllegalArgumentException(
          "file system option '%s' must be a %s, not a %s"
              .formatted(key, type.getSimpleName(), value.getClass().getSimpleName()));
    }
    return Optional.ofNullable(type.cast(value));
  }

  /**
   * Opens a volume.
   *
   * @param onClose runs when the file system is closed
   */
  TroupeFileSystem open(TroupeFileSystemProvider provider, VolumeUri volumeUri, Runnable onClose)
      throws IOException {
    TroupeClient used = client.isPresent() ? client.get() : connect(volumeUri);
    TroupeFileSystem created = null;
    try {
      VolumeFileSystem fs =
          NioErrorMapper.join(used.openFileSystem(volumeUri.volume()), Path.of(volumeUri.volume()));
      created =
          new TroupeFileSystem(
              provider,
              volumeUri,
              fs,
              fileCreationDefaults,
              () -> close(fs, used, volumeUri, onClose));
      return created;
    } finally {
      if (created == null && client.isEmpty()) {
        used.close();
      }
    }
  }

  private TroupeClient connect(VolumeUri volumeUri) throws IOException {
    try {
      return config.isPresent()
          ? TroupeClient.connect(volumeUri.address(), config.get())
          : TroupeClient.connect(volumeUri.address());
    } catch (FsException e) {
      throw new IOException(e.detail(), e);
    }
  }

  /** Syncs all changes first, because nothing retries them once the client is closed. */
  private void close(VolumeFileSystem fs, TroupeClient used, VolumeUri volumeUri, Runnable onClose)
      throws IOException {
    try {
      NioErrorMapper.value(fs.sync(), Path.of(volumeUri.volume()));
    } finally {
      fs.close();
      if (client.isEmpty()) {
        used.close();
      }
      onClose.run();
    }
  }
}
