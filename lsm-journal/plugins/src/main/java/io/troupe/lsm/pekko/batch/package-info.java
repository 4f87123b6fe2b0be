/**
 * Shared batches for the states of a {@link io.troupe.lsm.pekko.StateMapping}. This package is not
 * part of the public API.
 */
@NullMarked
package io.troupe.lsm.pekko.batch;

import org.jspecify.annotations.NullMarked;
