package io.troupe.lsm.pekko;

import com.typesafe.config.Config;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.follow.Signals;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * A store and the components built on it. All plugins that use the store share them, because
 * separate instances would not see each other's writes.
 */
record PersistencePluginSharedStore(
    Store store,
    JournalEventStorage journalEventStorage,
    EventLog eventLog,
    DurableStateStorage durableStateStorage,
    DurableStateQueryReader durableStateQueryReader,
    EntitySnapshotStorage entitySnapshotStorage) {

  static PersistencePluginSharedStore on(
      Store store,
      ExtendedActorSystem system,
      Config settings,
      EntityCommitRouteRegistry commitRouteRegistry) {
    Executor blocking = system.dispatchers().lookup(settings.getString("read-dispatcher"));
    boolean indexed = settings.getBoolean("query-index");
    PersistencePayloadSerializer payload = new PersistencePayloadSerializer(system);
    EventJournalIndexLayout events = EventJournalIndexLayout.of(store);
    QueryOffsetSequencer order =
        new QueryOffsetSequencer(
            store, events.log(), events.ids(), DurableStateIndexLayout.of(store).log());
    JournalEventFormat eventFormat = new JournalEventFormat(payload);
    DurableStateFormat stateFormat = new DurableStateFormat(payload);
    Signals eventSignals = new Signals();
    Signals stateSignals = new Signals();
    return new PersistencePluginSharedStore(
        store,
        new JournalEventStorage(
            store, eventFormat, order, eventSignals, commitRouteRegistry, blocking, indexed),
        new EventLog(store, eventFormat, order, eventSignals, indexed),
        new DurableStateStorage(
            store, stateFormat, order, stateSignals, commitRouteRegistry, blocking, indexed),
        new DurableStateQueryReader(store, stateFormat, order, stateSignals, indexed),
        new EntitySnapshotStorage(store, payload, blocking));
  }
}
