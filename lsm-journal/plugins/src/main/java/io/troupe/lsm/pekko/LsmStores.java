package io.troupe.lsm.pekko;

import com.typesafe.config.Config;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionIdProvider;

/**
 * The extension that owns an ActorSystem's stores, one per directory. Each opens on first use and
 * closes after the last actor has stopped.
 */
public final class LsmStores implements Extension {
  private static final Id ID = new Id();

  private final ExtendedActorSystem system;
  private final Config settings;
  private final EntityCommitRouteRegistry commitRouteRegistry;
  private final Map<Path, PersistencePluginSharedStore> open = new HashMap<>();

  private LsmStores(ExtendedActorSystem system) {
    this.system = system;
    this.settings = system.settings().config().getConfig("lsm-journal");
    this.commitRouteRegistry = new EntityCommitRouteRegistry(settings.getBoolean("query-index"));
    // Runs after all actors have stopped but before termination completes, so that a caller that
    // awaits termination can reopen the directory.
    system.registerOnTermination(this::close);
  }

  /** Returns the extension of an ActorSystem. */
  public static LsmStores get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /**
   * The store in {@code lsm-journal.directory}.
   *
   * @throws IllegalArgumentException when that is not set
   * @throws UncheckedIOException when the store cannot be opened
   */
  public Store store() {
    return shared(settings.getString("directory")).store();
  }

  /**
   * Returns the read side of a journal.
   *
   * @param plugin the journal's configuration
   * @throws IllegalArgumentException if no directory is set
   * @throws UncheckedIOException if the store cannot be opened
   */
  public EventLog eventLog(Config plugin) {
    return shared(plugin).eventLog();
  }

  /**
   * Sets the commit routes for later events, event deletions and durable states; snapshots are
   * never routed. Routed ids bypass the revision cache, because other nodes may write them. An id
   * that has had a route must therefore keep one while this ActorSystem runs.
   *
   * @param byPersistenceId returns an id's route, or empty to commit locally. Called for each write
   *     on any thread, so it must be fast and thread-safe. An exception fails the write
   */
  public void route(Function<String, Optional<CommitRoute>> byPersistenceId) {
    commitRouteRegistry.set(byPersistenceId);
  }

  /**
   * Like {@link #route}, but only for ids that the existing functions do not route. This lets
   * independent components route their own ids.
   */
  public void addRoute(Function<String, Optional<CommitRoute>> byPersistenceId) {
    commitRouteRegistry.add(byPersistenceId);
  }

  /**
   * Maps the durable states with the ids {@code entityType} and {@code entityType|...} onto records
   * of {@link #store}. Call it before such an entity starts. It replaces an earlier mapping of that
   * type.
   */
  public void mapStates(String entityType, StateMapping mapping) {
    shared(settings.getString("directory")).durableStateStorage().map(entityType, mapping);
  }

  /**
   * Completes when the writes that looked up their route before this call have finished. From then
   * on, a newly routed id is written only through its route.
   */
  public CompletionStage<Void> settled() {
    return commitRouteRegistry.drainInFlightWrites();
  }

  /** Returns the store in a plugin's own directory, or else in the default directory. */
  PersistencePluginSharedStore shared(Config plugin) {
    String own = plugin.hasPath("directory") ? plugin.getString("directory") : "";
    return shared(own.isEmpty() ? settings.getString("directory") : own);
  }

  private synchronized PersistencePluginSharedStore shared(String directory) {
    if (directory.isEmpty()) {
      throw new IllegalArgumentException(
          "lsm-journal.directory is not set: name the directory in which this ActorSystem, and no"
              + " other, keeps its journal");
    }
    return open.computeIfAbsent(Path.of(directory).toAbsolutePath().normalize(), this::open);
  }

  private PersistencePluginSharedStore open(Path directory) {
    Store store;
    try {
      store = Store.open(directory, options(settings.getConfig("store")));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot open the store in " + directory, e);
    }
    try {
      return PersistencePluginSharedStore.on(store, system, settings, commitRouteRegistry);
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  private synchronized void close() {
    open.values().forEach(shared -> shared.store().close());
  }

  private static StoreOptions options(Config c) {
    return new StoreOptions(
            Math.toIntExact(c.getBytes("wal-segment-size")),
            c.getBytes("memtable-size"),
            c.getBytes("commit-queue-size"),
            c.getBytes("block-cache-size"),
            c.getInt("max-open-tables"),
            c.getBytes("table-size"),
            c.getBytes("reserve"))
        .withSyncIntervalNanos(c.getDuration("sync-interval").toNanos());
  }

  private static final class Id extends AbstractExtensionId<LsmStores>
      implements ExtensionIdProvider {
    @Override
    public LsmStores createExtension(ExtendedActorSystem system) {
      return new LsmStores(system);
    }

    @Override
    public Id lookup() {
      return ID;
    }
  }
}
