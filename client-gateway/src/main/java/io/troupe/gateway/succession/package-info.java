/**
 * The interfaces that let a new process take over from a dead one: see {@link
 * io.troupe.gateway.succession.Succession} for open files and locks, and {@link
 * io.troupe.gateway.succession.IdempotencyRecord} for requests that must not be executed twice.
 */
@NullMarked
package io.troupe.gateway.succession;

import org.jspecify.annotations.NullMarked;
