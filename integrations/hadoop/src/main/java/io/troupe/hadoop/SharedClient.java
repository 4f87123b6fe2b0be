package io.troupe.hadoop;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.errors.FsException;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.fs.VolumeFileSystem;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/**
 * One client for all file systems of a JVM that have the same settings, because a client has
 * threads and buffers.
 */
final class SharedClient implements AutoCloseable {
  private static final String PREFIX = "fs.troupe.";
  private static final Map<Map<String, String>, SharedClient> OPEN = new HashMap<>();

  private final Map<String, String> settings;
  private final TroupeClient client;

  private final Map<String, VolumeFileSystem> volumes = new ConcurrentHashMap<>();

  /** Guarded by {@link #OPEN}. */
  private int users;

  private SharedClient(Map<String, String> settings) {
    this.settings = settings;
    Map<String, String> own = new HashMap<>();
    settings.forEach((key, value) -> own.put("troupe." + key, value));
    own.remove("troupe.nodes");
    // Hadoop closes file systems only when the JVM exits, which the client must neither delay nor
    // cause.
    own.put("pekko.daemonic", "on");
    own.put("pekko.jvm-exit-on-fatal-error", "off");
    own.put("pekko.coordinated-shutdown.run-by-jvm-shutdown-hook", "off");
    client =
        TroupeClient.connect(
            settings.getOrDefault("nodes", "127.0.0.1"),
            ConfigFactory.parseMap(own).withFallback(ConfigFactory.defaultOverrides()));
  }

  /**
   * {@code fs.troupe.nodes} names the cluster, and any other {@code fs.troupe.KEY} sets {@code
   * troupe.KEY}.
   */
  static SharedClient acquire(Configuration conf) throws IOException {
    Map<String, String> settings = new HashMap<>(conf.getPropsWithPrefix(PREFIX));
    settings.keySet().removeIf(key -> key.startsWith("impl"));
    synchronized (OPEN) {
      try {
        SharedClient shared = OPEN.computeIfAbsent(settings, SharedClient::new);
        shared.users++;
        return shared;
      } catch (FsException | IllegalStateException | IllegalArgumentException | ConfigException e) {
        throw new IOException("cannot connect to Troupe (fs.troupe.nodes): " + e.getMessage(), e);
      }
    }
  }

  /**
   * Opens each volume once, because Hadoop never closes the file system of a {@code FileContext}.
   */
  VolumeFileSystem volume(String name, Path root) throws IOException {
    VolumeFileSystem cached = volumes.get(name);
    if (cached != null) {
      if (!wasRemoved(name, cached)) {
        return cached;
      }
      if (volumes.remove(name, cached)) {
        cached.close();
      }
    }
    synchronized (this) {
      VolumeFileSystem fs = volumes.get(name);
      if (fs == null) {
        fs = HadoopErrors.await(root, client.openFileSystem(name));
        volumes.put(name, fs);
      }
      return fs;
    }
  }

  /** An open volume needs no DIR, so it stays in use if the DIR does not answer soon. */
  private boolean wasRemoved(String name, VolumeFileSystem fs) {
    return client
        .clusterView()
        .thenApply(view -> view.volume(name).filter(v -> v.id().equals(fs.volume())).isEmpty())
        .exceptionally(_ -> false)
        .toCompletableFuture()
        .completeOnTimeout(false, 2, TimeUnit.SECONDS)
        .join();
  }

  TroupeClient client() {
    return client;
  }

  @Override
  public void close() {
    synchronized (OPEN) {
      if (--users > 0) {
        return;
      }
      OPEN.remove(settings);
    }
    client.close();
  }
}
