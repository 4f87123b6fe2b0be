/**
 * Replication groups on a store. Each node has one store, in which groups own key ranges and share
 * the write-ahead log and its syncs. {@link io.troupe.lsm.group.ReplicationGroupMember} is one
 * member of one group: it drives the {@link io.troupe.lsm.replicated.ReplicatedLog}, persists
 * entries and promises, applies committed entries, and sends and installs snapshots. The package
 * has no actors or network: the caller delivers messages, time and asynchronous results on one
 * thread.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The group's ranges hold the state at the applied position; both change in one batch.
 *   <li>Promises and entries are on disk before they are acknowledged.
 *   <li>Only committed entries are applied, in order and once.
 *   <li>During a snapshot installation the ranges are invalid, until the batch that sets their
 *       position.
 * </ul>
 */
@NullMarked
package io.troupe.lsm.group;

import org.jspecify.annotations.NullMarked;
