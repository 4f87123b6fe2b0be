/**
 * Pekko Persistence plugins. The journal, snapshot store and durable state store, with their
 * queries, share one {@link io.troupe.lsm.Store} per directory.
 *
 * <p>An event or state that implements {@link io.troupe.lsm.pekko.RecordedEvent} is committed in
 * one atomic batch with the records that it changes.
 *
 * <p>Start at {@code PersistencePluginSharedStore}, which assembles the components. {@code
 * JournalEventStorage}, {@code DurableStateStorage} and {@code EntitySnapshotStorage} implement the
 * plugins. The key layouts are in {@code EventJournalIndexLayout}, {@code DurableStateIndexLayout}
 * and {@code EntitySnapshotStorage}. {@code QueryOffsetSequencer} explains why no query misses an
 * event.
 */
@NullMarked
package io.troupe.lsm.pekko;

import org.jspecify.annotations.NullMarked;
