/**
 * What a process needs of its client so that another one can go on where it has died: see {@link
 * io.troupe.gateway.succession.Succession} for open files and locks, and {@link
 * io.troupe.gateway.succession.Memo} for requests that must not be carried out twice.
 */
@NullMarked
package io.troupe.gateway.succession;

import org.jspecify.annotations.NullMarked;
