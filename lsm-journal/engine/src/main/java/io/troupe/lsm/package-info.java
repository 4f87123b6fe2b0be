/**
 * An embeddable, ordered, durable key-value store: a log-structured merge tree with atomic batches
 * over several indices, snapshots and group commit. Start at {@link io.troupe.lsm.Store}.
 *
 * <pre>{@code
 * try (Store store = Store.open(directory, StoreOptions.defaults())) {
 *   Index users = store.index("users");
 *   store.commitAndWait(new WriteBatch().put(users, key, value), Durability.SYNC);
 *   Optional<byte[]> found = store.get(users, key);
 * }
 * }</pre>
 *
 * <p>A commit acknowledged with {@link io.troupe.lsm.Durability#SYNC} survives power loss. Batches
 * are atomic. Corrupt data is reported, never returned. A {@link io.troupe.lsm.WriteBatch} puts
 * keys, deletes keys and ranges, and increments counters, provided that its preconditions hold. A
 * {@link io.troupe.lsm.Snapshot} is a point-in-time view; {@link io.troupe.lsm.Store#checkpoint}
 * copies the store to another directory.
 *
 * <p>This package and the maintenance tools in {@code tool} are the engine's supported API. Its
 * other subpackages are internal.
 */
@NullMarked
package io.troupe.lsm;

import org.jspecify.annotations.NullMarked;
