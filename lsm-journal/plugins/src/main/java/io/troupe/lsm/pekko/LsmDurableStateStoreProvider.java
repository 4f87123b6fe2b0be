package io.troupe.lsm.pekko;

import com.typesafe.config.Config;
import io.troupe.lsm.pekko.follow.QueryStreamSettings;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;

/** Provides the durable state store for the plugin id {@code lsm-journal.durable-state}. */
public final class LsmDurableStateStoreProvider implements DurableStateStoreProvider {
  private final LsmDurableStateStore store;

  /** Called by Pekko with the plugin's configuration. */
  public LsmDurableStateStoreProvider(ExtendedActorSystem system, Config config) {
    PersistencePluginSharedStore shared = LsmStores.get(system).shared(config);
    Config common = system.settings().config().getConfig("lsm-journal");
    this.store =
        new LsmDurableStateStore(
            system,
            shared,
            QueryStreamSettings.of(common.getConfig("query"), common.getString("read-dispatcher")));
  }

  @Override
  public LsmScalaDurableStateStore scaladslDurableStateStore() {
    return new LsmScalaDurableStateStore(store);
  }

  @Override
  public LsmDurableStateStore javadslDurableStateStore() {
    return store;
  }
}
