/**
 * Persists the state of Replica entities through the Pekko Persistence plugin. Each object store
 * has one durable state. Each revision of that state carries the index records of one or more
 * replicas, and the plugin commits both in one atomic batch. Recovery replays nothing, because a
 * replica reads its records when it starts. Start with {@link
 * io.troupe.osd.persistence.ObjectIndexPersistenceAdapter}.
 */
@NullMarked
package io.troupe.osd.persistence;

import org.jspecify.annotations.NullMarked;
