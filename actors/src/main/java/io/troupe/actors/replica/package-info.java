/**
 * The control protocol of the Replica entity, which owns one file's objects on one OSD: sync,
 * truncate, delete and describe. Data travels through {@link io.troupe.actors.stream}.
 */
@NullMarked
package io.troupe.actors.replica;

import org.jspecify.annotations.NullMarked;
